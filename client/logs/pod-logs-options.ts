import type { Clock } from '../../base/clock.ts';
import type { KubeClient } from '../types.ts';
import type { PodScope } from './pod-scope.ts';
import type { ContainerChoice } from './sources-of-pod.ts';
import type { LogRange, LogSource } from './types.ts';

export const sourcesMaxDefault = 250;

export interface PodLogsOptions {
  readonly client: KubeClient;
  readonly scope: PodScope;
  readonly containers?: ContainerChoice;
  readonly range?: LogRange;
  /** continues with new lines and new pods until `signal` aborts */
  readonly follow?: boolean;
  /** reads each container's previous run */
  readonly previous?: boolean;
  readonly signal: AbortSignal;
  /** the maximum number of logs to read at the same time; default 250 */
  readonly sourcesMax?: number;
  readonly clock?: Clock;
  /** called when a log is `found` at the start, is read from a `deleted` pod, appears later (`joins`), or `ends` */
  readonly onSource?: (source: LogSource, change: 'found' | 'deleted' | 'joins' | 'ends') => void;
  /** called if `follow` is on and there is no log to follow yet */
  readonly onWaiting?: () => void;
  readonly onProblem?: (message: string, source?: LogSource) => void;
  /**
   * also reads the logs of pods that were deleted within the last hour. Default: true if `follow` is off and no
   * existing pod has a log
   */
  readonly deleted?: boolean;
}
