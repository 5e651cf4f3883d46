import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { elapsedMs, rfc3339 } from '../../../base/clock.ts';
import { asElapsed, StoredTimes, type CorrectTime } from '../../../base/time/stored-times.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import { WorkQueue } from '../../../client/work-queue.ts';
import { simulatedBecauseAnnotation } from '../../simulator/simulated-process.ts';
import { checkArrivedImages } from '../images/arrived-images.ts';
import type { ObservedPod } from '../plan/observed-pod.ts';
import type { Action, Plan } from '../plan/actions.ts';
import { graceMsOf, plan } from '../plan/plan.ts';
import { deadlineMsOf, planEnd } from '../plan/plan-end.ts';
import type { PodActions } from './pod-actions.ts';
import { PodObserver, type PodObserverOptions } from './pod-observer.ts';
import {
  deadlineExceeded,
  newRecord,
  noteEdits,
  type Failure,
  type PodRecord,
  type ResizePending,
} from '../plan/pod-record.ts';
import { heldBy, othersAfterEarlierResizes, type Holder } from '../plan/resize-order.ts';
import { allocatedPod, asksForResize, memoryInUse, requestsMore } from '../plan/resize.ts';
import { watchProbes } from '../probes/watch-probes.ts';
import { isStatic } from '../static/manifest.ts';
import { StatusReporter, type ReportOutcome, type StatusReporterOptions } from './status-reporter.ts';

export interface PodWorkersOptions extends StatusReporterOptions, PodObserverOptions {
  readonly actions: PodActions;
  /** fetches the Node again if the cached Node would reject the pod, because the cached labels may be outdated */
  readonly maybeRefetchNode: (pod: Pod) => Promise<void>;
  /** returns why a pod cannot run on this node alongside `others`, or undefined if it can */
  readonly admit: (pod: Pod, others: readonly Pod[]) => Failure | undefined;
  /** returns why an in-place resize of a pod must wait, or undefined if it can proceed */
  readonly resizePending: (pod: Pod, others: readonly Pod[]) => ResizePending | undefined;
}

/** At most one worker syncs a given pod. An image pull blocks its worker, so workers outnumber a node's pods. */
const workers = 256;
const orphanGraceMs = 2000;
/** How often to retry a pending resize, because other pods may have freed resources. */
const resizeRetryMs = 10_000;

/**
 * Brings each pod to its desired state step by step: it observes the runtime, reports the status, plans, and acts.
 * Long steps, such as a container's grace period, continue in the background and requeue the pod when they end.
 */
export class PodWorkers {
  readonly #options: PodWorkersOptions;
  readonly #records = new Map<string, PodRecord>();
  readonly #queue: WorkQueue;
  readonly #times: StoredTimes;
  readonly #reporter: StatusReporter;
  readonly #observer: PodObserver;

  constructor(options: PodWorkersOptions) {
    this.#options = options;
    const { clock, log, activity } = options;
    this.#times = new StoredTimes(clock);
    this.#reporter = new StatusReporter(options, (uid) => this.#queue.add(uid));
    this.#observer = new PodObserver(options, this.#reporter);
    const metrics = { finished: (_: string, tookMs: number) => activity?.podSteps.observe(tookMs) };
    this.#queue = new WorkQueue({ name: 'pods', workers, baseDelayMs: 100, maxDelayMs: 10_000, clock, log, metrics });
  }

  start(): void {
    this.#queue.start((uid) => this.#sync(uid));
  }

  async stop(): Promise<void> {
    for (const record of this.#records.values()) record.termination.abort(); // an image pull can take minutes
    await this.#queue.stop();
  }

  has(uid: string): boolean {
    return this.#records.has(uid);
  }

  /** Returns true if no process of the pod is left. */
  hasEnded(uid: string): boolean {
    return this.#records.get(uid)?.finished ?? true;
  }

  /** Returns true if the pod has ended, and needs no CSI driver any more. */
  isUnmounted(uid: string): boolean {
    return this.#records.get(uid)?.isUnmounted ?? true;
  }

  /** Returns the pod with its last computed status. Clients may see that status before the kubelet's informer does. */
  withLatestStatus(pod: Pod): Pod {
    return { ...pod, status: this.#records.get(pod.metadata?.uid ?? '')?.status ?? pod.status };
  }

  /** Sets the current version of a pod, from the API server or a file. */
  set(pod: Pod, reportedAs = pod.metadata?.uid ?? ''): void {
    const record = this.#record(pod.metadata?.uid ?? '');
    record.reportedAs = reportedAs;
    if (record.deleted) {
      record.returned = pod;
      return;
    }
    noteEdits(record, pod);
    // free the room at once: the scheduler may use it while an image pull blocks this pod's worker
    if (record.allocated && !requestsMore(pod, record.allocated)) record.allocated = pod;
    // a static pod without a mirror pod has no status in the API, so keep the one in memory
    record.pod = reportedAs === '' ? { ...pod, status: record.pod?.status ?? pod.status } : pod;
    if (pod.metadata?.deletionTimestamp !== undefined) record.termination.abort();
    this.#queue.add(record.uid);
  }

  /** Handles a pod that the API server no longer has. */
  gone(uid: string): void {
    const record = this.#record(uid);
    record.deleted = true;
    record.returned = undefined;
    record.termination.abort();
    this.#queue.add(uid);
  }

  /**
   * Fails a pod permanently, as in an eviction. Returns false if the pod is unknown, or has already ended or failed.
   */
  disrupt(uid: string, failure: Required<Failure>): boolean {
    const record = this.#records.get(uid);
    if (record === undefined || record.failure || record.finished || isPodFinished(record.pod ?? {})) return false;
    record.failure = failure;
    record.termination.abort();
    this.#queue.add(uid);
    return true;
  }

  wake(uid: string): void {
    if (this.#records.has(uid)) this.#queue.add(uid);
  }

  /** Returns the pods that are simulated because of missing images. */
  simulated(): Pod[] {
    return [...this.#records.values()]
      .filter(({ simulatedBecause, finished, deleted }) => simulatedBecause !== undefined && !finished && !deleted)
      .flatMap(({ pod }) => (pod && !isPodFinished(pod) ? [pod] : []));
  }

  /** Restarts a simulated pod with real containers. */
  startAnew(uid: string): void {
    const record = this.#records.get(uid);
    if (record?.simulatedBecause === undefined) return;
    record.startsAnew = true;
    this.#queue.add(uid);
  }

  /** Refreshes the volumes of all pods that still have processes, one pod at a time. */
  async refreshVolumes(): Promise<void> {
    for (const record of this.#records.values()) {
      const { pod, finished, deleted, refreshes } = record;
      if (pod && !finished && !deleted && refreshes.size === 0) await this.#options.actions.refreshVolumes(record, pod);
    }
  }

  #record(uid: string): PodRecord {
    const known = this.#records.get(uid);
    if (known) return known;
    const record = newRecord(uid);
    this.#records.set(uid, record);
    return record;
  }

  async #sync(uid: string): Promise<{ requeueAfterMs: number } | void> {
    const record = this.#records.get(uid);
    if (record === undefined) return;
    const { cri, clock } = this.#options;
    const correct = this.#times.of(uid);
    const observed = await this.#observe(record, correct);
    const deadlineMs = asElapsed(deadlineMsOf(record.pod, correct), clock);
    record.simulatedBecause = observed.sandboxes[0]?.annotations[simulatedBecauseAnnotation];
    watchProbes(this.#options, record, observed);
    const { pod } = record;
    if (pod === undefined || record.deleted) {
      // a static pod has no graceful deletion in the API, so its grace period begins here
      await this.#end(record, observed, pod && isStatic(pod) ? graceMsOf(pod) : orphanGraceMs);
      return;
    }
    if (!record.admitted) {
      await this.#options.maybeRefetchNode(pod);
      this.#admit(record, pod, observed);
    }
    if (elapsedMs(clock) >= deadlineMs) this.#failForDeadline(record, pod);
    await this.#checkResize(record, pod, observed);
    const isEnding =
      pod.metadata?.deletionTimestamp !== undefined || record.failure !== undefined || isPodFinished(pod);
    const status = await this.#observer.status({ record, pod, observed }, isEnding);
    record.status = status;
    // Keep managing containers even if the status cannot be reported. The error is thrown at the end, so that the queue
    // retries this sync.
    const report = await this.#reporter.report(record, pod, status);
    if (isEnding || isPodFinished({ status })) {
      const graceMs = Math.min(graceMsOf(pod), record.failure?.graceMs ?? Infinity);
      await this.#end(record, observed, graceMs, report);
      if (report instanceof Error) throw report;
      return;
    }
    if (record.isEdited) void this.#options.actions.refreshVolumes(record, pod);
    const imagesAtMs = await checkArrivedImages(record, cri, clock);
    const next = plan({
      pod,
      observed,
      record,
      probes: (id) => this.#options.probes.results(id),
      nowMs: elapsedMs(clock),
    });
    if (next.isOver) await this.#end(record, observed, graceMsOf(pod), report);
    else {
      await this.#act(record, observed, next, (start, name) =>
        this.#observer.reportDuring(start, name, { record, pod, observed }, correct),
      );
    }
    if (report instanceof Error) throw report;
    const resizeAtMs = record.resizePending ? elapsedMs(clock) + resizeRetryMs : Infinity;
    const wakeAtMs = Math.min(next.wakeAtMs, deadlineMs, resizeAtMs, imagesAtMs);
    if (wakeAtMs !== Infinity) return { requeueAfterMs: Math.max(1, wakeAtMs - elapsedMs(clock)) };
  }

  /** Reads the pod's state from the runtime. A simulated pod that was restored from a snapshot is resumed first. */
  async #observe(record: PodRecord, correct: CorrectTime): Promise<ObservedPod> {
    const observed = await this.#observer.observe(record.uid, correct);
    const { pod, admitted, deleted } = record;
    const isNew = pod !== undefined && !admitted && !deleted && observed.sandboxes.length === 0;
    if (!isNew || pod.metadata?.deletionTimestamp !== undefined) return observed;
    return (await this.#options.actions.resume(record, pod)) ? this.#observer.observe(record.uid, correct) : observed;
  }

  /** Returns the other pods that hold resources of the node. An evicted pod holds them until its phase is Failed. */
  #others(record: PodRecord): Holder[] {
    return [...this.#records.values()]
      .filter(({ admitted, pod }) => admitted || pod?.status?.startTime !== undefined) // or by an earlier kubelet
      .filter((other) => other !== record && !other.finished && !other.deleted)
      .filter(({ failure, status }) => !failure || (status !== undefined && !isPodFinished({ status })))
      .filter((other): other is PodRecord & Holder => other.pod !== undefined && !isPodFinished(other.pod));
  }

  async #checkResize(record: PodRecord, pod: Pod, observed: ObservedPod): Promise<void> {
    const { resizePending, cri, clock } = this.#options;
    const others = (): Pod[] =>
      othersAfterEarlierResizes({ ...record, pod }, this.#others(record), (...pods) => !resizePending(...pods));
    const input = { pod, record };
    const isResizing = !isPodFinished(pod) && asksForResize(input, observed);
    // a pod can also be resized before it has containers
    const needsRoom = isResizing || requestsMore(pod, record.allocated ?? pod);
    const pending = needsRoom && !isPodFinished(pod) ? resizePending(pod, others()) : undefined;
    // allocate before any await, so that no other pod takes the same room
    if (pending === undefined && !isPodFinished(pod)) record.allocated = pod;
    if (!isResizing) record.resizeFailure = undefined;
    record.resizePending = pending ?? (isResizing ? await memoryInUse(input, observed, cri) : undefined);
    if (record.resizePending === undefined) record.checked = pod;
    record.resizeWaitsSinceMs = record.resizePending && (record.resizeWaitsSinceMs ?? elapsedMs(clock));
  }

  /** Admits or rejects a new pod. Pods that ran under an earlier kubelet are not checked again. */
  #admit(record: PodRecord, pod: Pod, observed: ObservedPod): void {
    const ranBefore = observed.sandboxes.length > 0 || isPodFinished(pod) || pod.metadata?.deletionTimestamp;
    record.startTime = pod.status?.startTime ?? rfc3339(this.#options.clock.nowMs());
    const refusal = ranBefore ? undefined : this.#options.admit(pod, this.#others(record).map(heldBy));
    record.admitted = true;
    record.allocated = allocatedPod(pod);
    record.checked = record.allocated;
    if (refusal === undefined) return;
    record.failure ??= { reason: refusal.reason, message: `Pod was rejected: ${refusal.message}` };
    this.#options.recorder.event(pods, pod, 'Warning', refusal.reason, refusal.message);
  }

  #failForDeadline(record: PodRecord, pod: Pod): void {
    if (record.failure || isPodFinished(pod)) return;
    record.failure = deadlineExceeded;
    this.#options.recorder.event(pods, pod, 'Normal', deadlineExceeded.reason, deadlineExceeded.message);
  }

  async #act(
    record: PodRecord,
    observed: ObservedPod,
    next: Plan,
    awaitStart = (start: Promise<void>, _name: string) => start,
  ): Promise<void> {
    const { actions } = this.#options;
    for (const action of next.actions) {
      if (action.type === 'stop-container') actions.stopInBackground(record, action);
      else if (action.type !== 'start-container') await actions.perform(record, observed, action);
      else await awaitStart(actions.perform(record, observed, action), action.container.name);
    }
    if (next.actions.some((action: Action) => action.type !== 'stop-container')) this.#queue.add(record.uid);
  }

  /** Stops the pod. If it is being deleted, removes it from the API server and from memory once no container runs. */
  async #end(
    record: PodRecord,
    observed: ObservedPod,
    graceMs: number,
    report: ReportOutcome = 'written',
  ): Promise<void> {
    const { pod, deleted } = record;
    const isDeleting = deleted || pod?.metadata?.deletionTimestamp !== undefined;
    // All containers share one grace period, which can only become shorter.
    const nowMs = elapsedMs(this.#options.clock);
    record.endsAtMs = Math.min(record.endsAtMs ?? Infinity, nowMs + graceMs);
    const next = planEnd({ pod, observed, record }, Math.max(0, record.endsAtMs - nowMs), false);
    if (!next.finished) {
      await this.#act(record, observed, next);
      return;
    }
    // ignore a failure to remove the pod's cgroup: the runtime may still be removing the containers' cgroups inside it
    if (!record.finished) {
      await this.#options.actions.removeCgroup(record.uid).catch(() => {});
      await this.#options.files.removeEmptyDirs(record.uid, pod).catch(() => {}); // #forget removes whatever is left
    }
    record.finished = true;
    await this.#options.actions.releaseVolumes(record.uid);
    record.isUnmounted = true;
    if (pod?.status?.reason === 'Evicted' && isPodFinished(pod) && record.failure?.isDisruption === false) {
      // free the disk now: the pod exceeded a storage limit, and each pod that replaces it may do the same
      for (const { id } of observed.containers)
        await this.#options.actions.perform(record, observed, { type: 'remove-container', id });
    }
    if (!isDeleting || report !== 'written') return;
    // check `deleted` again: a restore may have replaced the pod meanwhile, with the same uid
    if (!record.deleted && pod) await deleteByUid(this.#options.client.resource(pods), pod, { gracePeriodSeconds: 0 });
    await this.#forget(record, observed);
  }

  async #forget(record: PodRecord, observed: ObservedPod): Promise<void> {
    const { actions, files, activity, log } = this.#options;
    await Promise.allSettled(record.refreshes); // a refresh would create the pod's folder again
    try {
      for (const action of planEnd({ pod: record.pod, observed, record }, 0, true).actions) {
        if (action.type !== 'stop-container') await actions.perform(record, observed, action);
      }
      await actions.removeCgroup(record.uid);
      await files.remove(record.uid, record.pod);
    } catch (error) {
      log.warn({ uid: record.uid, error: messageOf(error) }, 'could not clean up after a pod; trying again');
      throw error;
    }
    activity?.probes.delete(record.uid);
    this.#records.delete(record.uid);
    this.#times.forget(record.uid);
    if (record.returned) this.set(record.returned, record.reportedAs);
    log.debug({ pod: record.pod && keyOf(record.pod), uid: record.uid }, 'cleaned up after the pod');
  }
}
