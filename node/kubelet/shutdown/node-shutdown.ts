import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import type { Log } from '../../../base/log.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import type { Failure } from '../plan/pod-record.ts';
import { planShutdown, shutdownMs } from './plan-shutdown.ts';

export interface NodeShutdownOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: KubeletSettings;
  /** returns the pods that run here and have not ended */
  readonly pods: () => readonly Pod[];
  readonly end: (pod: Pod, failure: Required<Failure>) => void;
  /** returns true if the pod has ended and its volumes are unmounted, so that a later group may stop their drivers */
  readonly isUnmounted: (pod: Pod) => boolean;
  /** called when the node starts or stops refusing pods, so that the kubelet updates the node's status */
  readonly changed: () => void;
}

export const shutdownNotReady = 'node is shutting down';
const rejection = { reason: 'NodeShutdown', message: 'Pod was rejected as the node is shutting down.' };
const termination = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
};
const pollMs = 200;
/**
 * How long to wait after a priority group's grace period, so that the API server learns the final status of pods that
 * ignored SIGTERM and were killed.
 */
const reportMs = 2000;

/** Ends the pods before the machine shuts down: in groups by priority, lowest first, each with its grace period. */
export class NodeShutdown {
  readonly #options: NodeShutdownOptions;
  #running: Promise<void> | undefined;

  constructor(options: NodeShutdownOptions) {
    this.#options = options;
  }

  get isEnabled(): boolean {
    return shutdownMs(this.#options.settings) > 0;
  }

  /** The reason to refuse new pods. Undefined until a shutdown begins. */
  get refusal(): Failure | undefined {
    return this.#running && rejection;
  }

  /** Starts the shutdown. Resolves when all pods have ended or have run out of time. */
  begin(): Promise<void> {
    this.#running ??= this.#endPods();
    return this.#running;
  }

  /** Accepts pods again, because the machine keeps running. */
  cancel(): void {
    this.#running = undefined;
    this.#options.log.info({}, 'the shutdown was cancelled; accepting pods again');
    this.#options.changed();
  }

  async #endPods(): Promise<void> {
    const { clock, log, settings, pods, end, isUnmounted, changed } = this.#options;
    const steps = planShutdown(pods(), settings);
    log.info(
      { pods: steps.reduce((sum, step) => sum + step.pods.length, 0) },
      'the machine is shutting down; stopping pods',
    );
    clock.soon(changed);
    for (const { pods: group, graceMs } of steps) {
      for (const pod of group) end(pod, { ...termination, graceMs, isDisruption: true });
      await pollUntil(() => group.every(isUnmounted), graceMs + reportMs, pollMs, { clock });
    }
  }
}
