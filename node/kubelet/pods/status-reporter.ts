import type { Pod, PodStatus } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { asError } from '../../../base/message-of.ts';
import { isConflict, isNotFound } from '../../../client/api-errors.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';
import { atMost } from '../at-most.ts';
import type { KubeletActivity } from '../metrics/activity.ts';
import type { PodRecord } from '../plan/pod-record.ts';
import { recordBackoffEvents } from '../status/backoff-events.ts';
import { statusPatch } from '../status/status-patch.ts';

export interface StatusReporterOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly recorder: EventRecorder;
  readonly activity?: KubeletActivity;
}

/** 'pending' if this status, or an earlier one, is still on its way. */
export type ReportOutcome = 'written' | 'pending' | Error;

/** How long a pod's worker waits for a write. An API server that hangs must not delay restarts and evictions. */
const waitMs = 3000;

/** Writes the status of pods to the API server, at most one at a time for each pod. */
export class StatusReporter {
  readonly #options: StatusReporterOptions;
  readonly #onLateEnd: (uid: string) => void;
  /** by uid, because a restore can bring a pod back with a new record */
  readonly #pending = new Set<string>();

  /** Calls `onLateEnd` when a pending write has ended, so that the pod's newest status follows. */
  constructor(options: StatusReporterOptions, onLateEnd: (uid: string) => void) {
    this.#options = options;
    this.#onLateEnd = onLateEnd;
  }

  async report(record: PodRecord, pod: Pod, status: PodStatus): Promise<ReportOutcome> {
    if (this.#pending.has(record.uid)) return 'pending';
    const patch = statusPatch(pod.status, status);
    // skip a deleted pod: a restore may have recreated it with the same uid, and we would write an outdated status
    if (patch === undefined || record.deleted) return 'written';
    let outcome: ReportOutcome | undefined;
    const writing = this.#write(record, pod, status, patch).then(
      (): ReportOutcome => (outcome = 'written'),
      (error: unknown) => (outcome = asError(error)),
    );
    await atMost(waitMs, writing, this.#options.clock);
    if (outcome !== undefined) return outcome;
    void this.#finishLate(record, pod, writing);
    return 'pending';
  }

  async #finishLate(record: PodRecord, pod: Pod, writing: Promise<ReportOutcome>): Promise<void> {
    const { log } = this.#options;
    this.#pending.add(record.uid);
    const outcome = await writing;
    if (outcome instanceof Error)
      log.warn({ pod: keyOf(pod), error: outcome.message }, "could not write a pod's status");
    this.#pending.delete(record.uid);
    this.#onLateEnd(record.uid);
  }

  async #write(record: PodRecord, pod: Pod, status: PodStatus, patch: object): Promise<void> {
    recordBackoffEvents(this.#options.recorder, pod, status);
    if (status.phase === 'Running' && pod.status?.phase === 'Pending') {
      const { clock, activity } = this.#options;
      activity?.podStarts.observe(Math.max(0, clock.nowMs() - Date.parse(record.startTime ?? '')) || 0);
    }
    const { name = '', namespace = '' } = pod.metadata ?? {};
    const uid = record.reportedAs;
    if (uid === '') {
      record.pod = { ...pod, status };
      return;
    }
    try {
      const body = { metadata: { uid }, status: patch };
      const written = await this.#options.client.resource(pods).patch(name, 'strategic', body, namespace, 'status');
      this.#options.activity?.reported(pod.status, status);
      if (written.metadata?.uid !== uid || record.pod !== pod) return;
      record.pod = { ...pod, status: written.status }; // all other changes must pass through `set`
    } catch (error) {
      if (!isNotFound(error) && !isConflict(error)) throw error;
      // the pod is gone or replaced, and the watch will deliver that change
    }
  }
}
