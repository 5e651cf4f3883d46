import { conditionOf } from '../../api/meta/conditions.ts';
import type { Pod, PodCondition } from '../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { isNotFound, messageOf } from '../../client/api-errors.ts';
import type { EventRecorder } from '../../client/events.ts';
import { pods } from '../../client/resources.ts';
import { keyOf, type KubeClient } from '../../client/types.ts';
import type { Nominations } from './nominations.ts';

export interface PodReportsOptions {
  readonly client: KubeClient;
  readonly nominations: Nominations;
  readonly recorderOf: (pod: Pod) => EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
}

/** Reports why a pod could not be scheduled, in an event and in the pod's status. */
export class PodReports {
  readonly #options: PodReportsOptions;

  constructor(options: PodReportsOptions) {
    this.#options = options;
  }

  async report(pod: Pod, reason: 'Unschedulable' | 'SchedulerError', message: string): Promise<void> {
    this.#options.recorderOf(pod).event(pods, pod, 'Warning', 'FailedScheduling', message);
    await this.#writeCondition(pod, reason, message);
  }

  /** Writes the reason, and the nominated node, into the pod's status. */
  async #writeCondition(pod: Pod, reason: string, message: string): Promise<void> {
    const { client, clock, log, nominations } = this.#options;
    const before = conditionOf(pod, 'PodScheduled');
    const nominatedNodeName = nominations.nodeOf(pod) ?? null;
    const observedGeneration = pod.metadata?.generation;
    const isKnown =
      before?.status === 'False' &&
      before.observedGeneration === observedGeneration &&
      before.reason === reason &&
      before.message === message;
    if (isKnown && (pod.status?.nominatedNodeName || null) === nominatedNodeName) return;
    const condition: PodCondition = {
      type: 'PodScheduled',
      status: 'False',
      reason,
      message,
      observedGeneration,
      lastProbeTime: undefined,
      lastTransitionTime: before?.status === 'False' ? before.lastTransitionTime : rfc3339(clock.nowMs()),
    };
    const { name = '', namespace } = pod.metadata ?? {};
    try {
      const body = { metadata: { uid: pod.metadata?.uid }, status: { conditions: [condition], nominatedNodeName } };
      await client.resource(pods).patch(name, 'strategic', body, namespace, 'status');
    } catch (error) {
      if (!isNotFound(error))
        log.warn({ pod: keyOf(pod), error: messageOf(error) }, 'could not update the PodScheduled condition');
    }
  }
}
