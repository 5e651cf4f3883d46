import type { ControllerSettings } from '../../../controllers/manager/controller-context.ts';
import type { TlsPaths } from '../../../wire/grpc/tls-files.ts';
import type { SchedulerFile } from '../../../controllers/scheduler/configuration/scheduler-file.ts';

/** The options of a control loop's thread. The thread uses only the Kubernetes API, with its own credentials. */
export interface ControlLoopTask {
  readonly loop: 'controllers' | 'scheduler';
  /** the component's name in each line of the log */
  readonly component: string;
  /** the URLs of API servers, the nearest first */
  readonly servers: readonly string[];
  readonly certificate: TlsPaths;
  readonly userAgent: string;
  /** milliseconds by which the replica's clock is ahead of the machine's */
  readonly clockAheadMs?: number;
  readonly settings?: Partial<ControllerSettings>;
  /** the controllers to run, in the format of `--controllers`; default all */
  readonly controllers?: readonly string[] | undefined;
  readonly schedulerName?: string | undefined;
  readonly schedulerFile?: SchedulerFile | undefined;
  /** absent if an external cloud controller manager runs the cloud controllers */
  readonly cloud?: CloudTask;
}

/** The settings of the cloud provider. The cloud controllers run in the same thread as the other controllers. */
export interface CloudTask {
  readonly clusterName: string;
  readonly clusterCidr: string;
  /** the path of the file that implements the provider; absent for the built-in local provider */
  readonly provider?: string;
  readonly apiPort: number;
  /**
   * the socket through which the provider asks the balancer to open ports on this machine; absent if the cluster
   * simulates all pods
   */
  readonly portsSocket?: string;
}

/**
 * Messages to the thread. `stop` ends its control loop and the thread. `metrics` asks for a ThreadMetrics reply.
 * `clock` makes it reread its wall clock's offset, which a chaos test has changed. `advanceMs` is `clock.advance()`.
 */
export type ThreadMessage = 'stop' | 'clock' | 'metrics' | { readonly advanceMs: number };

/** The thread's metrics in Prometheus' text format. */
export interface ThreadMetrics {
  readonly metrics: string;
}
