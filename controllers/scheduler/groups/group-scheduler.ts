import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';
import type { SchedulerMetrics } from '../../metrics/scheduler-metrics.ts';
import type { BackgroundWork } from '../background-work.ts';
import type { ClaimBinder } from '../devices/claim-binder.ts';
import type { Extender } from '../extender.ts';
import type { PodInfo } from '../framework.ts';
import { refusalOf, type GroupOutcome } from './group-attempt.ts';
import { GroupPlacement, MemberError, type GroupAttempt, type GroupPlacementOptions } from './group-placement.ts';
import { reportGroup, type GroupState } from './group-status.ts';
import { DraftPlacement } from './draft-placement.ts';
import { noteDecision } from '../note-decision.ts';
import type { PodBinder } from '../binding/pod-binder.ts';
import { groupFault } from '../cache/pod-groups.ts';
import { podInfoOf } from '../cache/pod-info.ts';
import type { PodReports } from '../pod-reports.ts';
import type { Preemptor } from '../preemptor.ts';
import { profileNameOf, type Profile } from '../profile.ts';
import type { SchedulingQueue } from '../scheduling-queue.ts';
import type { WaitingPods } from '../binding/waiting-pods.ts';

export interface GroupSchedulerOptions extends GroupPlacementOptions {
  readonly client: KubeClient;
  readonly queue: SchedulingQueue;
  readonly waiting: WaitingPods;
  readonly preemptor: Preemptor;
  readonly claims: ClaimBinder;
  readonly binder: PodBinder;
  readonly reports: PodReports;
  readonly profiles: ReadonlyMap<string, Profile>;
  readonly extenders: readonly Extender[];
  readonly requests: BackgroundWork;
  readonly requestsMax: number;
  readonly metrics?: SchedulerMetrics | undefined;
  /** wakes the scheduling loop after a preemption has requeued a group */
  readonly onRetry: () => void;
}

/** Schedules the pods of a group together: it binds none unless at least `minCount` of them get a node. */
export class GroupScheduler {
  readonly #options: GroupSchedulerOptions;
  #startAt = 0;

  constructor(options: GroupSchedulerOptions) {
    this.#options = options;
  }

  /** Tries to schedule a pod group that was popped from the queue. */
  async schedule(group: PodGroup): Promise<void> {
    const { cache, queue, waiting, profiles, clock } = this.#options;
    const key = keyOf(group);
    const pods = waiting.inGroup(key).map(podInfoOf);
    const scheduled = cache.scheduledIn(key);
    const [first] = pods;
    const profile = first && profiles.get(profileNameOf(first.pod));
    try {
      const fault = groupFault(
        group,
        [...pods, ...scheduled].map(({ pod }) => pod),
      );
      if (fault !== undefined) throw new Error(fault);
      if (profile === undefined) queue.remove(group.metadata?.uid ?? '');
      else await this.#attempt({ group, pods, scheduled: scheduled.length, profile, startAt: this.#startAt++ });
    } catch (error) {
      await this.#reportError(group, pods, error);
      queue.retry(group.metadata?.uid ?? '', clock.monotonicMs());
    }
  }

  async #attempt(attempt: GroupAttempt): Promise<void> {
    const { clock, extenders } = this.#options;
    const startedMs = clock.monotonicMs();
    const placement = new GroupPlacement(attempt, this.#options);
    const draft = new DraftPlacement(this.#options);
    const interested = extenders.filter((extender) => attempt.pods.some(({ pod }) => extender.isFor(pod)));
    let outcome: GroupOutcome;
    try {
      outcome = await placement.into(draft, interested);
    } catch (error) {
      draft.undo();
      throw error;
    }
    this.#measure(attempt, draft, outcome, clock.monotonicMs() - startedMs);
    if (outcome.refusal === undefined) {
      await this.#bind(attempt, draft, outcome);
      return;
    }
    const placed = new Set(draft.placed.map(({ info }) => info));
    draft.undo();
    // Skip preemption if an extender is involved. The preemption dry run temporarily removes victims from the live
    // cache, so it must be synchronous and cannot wait for an extender's answer.
    await this.#refuse(attempt, placed, outcome, interested.length === 0 ? placement : undefined);
  }

  async #bind({ group }: GroupAttempt, draft: DraftPlacement, { refused }: GroupOutcome): Promise<void> {
    const { binder, queue, waiting, requests, requestsMax } = this.#options;
    queue.remove(group.metadata?.uid ?? '');
    for (const { info, node, reserved } of draft.placed) {
      await requests.below(requestsMax);
      binder.bind(info.pod, node, reserved);
    }
    await this.#report([...refused].map(([{ pod }, { message }]) => [pod, message]));
    this.#reportGroup(group, { isScheduled: true, reason: 'Scheduled', message: '' });
    // retry the group's unplaced pods at once; in that attempt they may preempt other pods
    waiting.follow(keyOf(group));
  }

  /** Reports why no pod was bound, and preempts other pods for the group if possible. */
  async #refuse(
    attempt: GroupAttempt,
    placed: ReadonlySet<PodInfo>,
    outcome: GroupOutcome,
    probe: GroupPlacement | undefined,
  ): Promise<void> {
    const { preemptor, cache, claims, requests } = this.#options;
    const { group, pods, profile } = attempt;
    const preemption =
      probe && profile.preemption
        ? preemptor.planForGroup(group, pods, cache, probe)
        : { text: '', victims: undefined };
    const text = preemption.text && `pod group preemption: ${preemption.text}`;
    const helps = preemption.victims !== undefined;
    await this.#report(pods.map((info) => [info.pod, refusalOf(info, placed.has(info), outcome, { text, helps })]));
    const message = [outcome.refusal, text].filter(Boolean).join(', ');
    this.#reportGroup(group, { isScheduled: false, reason: 'Unschedulable', message });
    const free = [...outcome.refused].flatMap(([info, { plugins }]) =>
      plugins.has(claims.name) ? (claims.freeFor(info, cache.nodes) ?? []) : [],
    );
    requests.add(this.#makeRoom(attempt, preemption.victims ?? [], free));
  }

  /**
   * Evicts the victims. Meanwhile the queue counts the group as in flight, so it is not tried again and causes no
   * further evictions. Afterwards, any cluster event requeues it.
   */
  async #makeRoom(
    { group, pods }: GroupAttempt,
    victims: readonly Pod[],
    free: readonly (() => Promise<void>)[],
  ): Promise<void> {
    const { preemptor, queue, clock, log, onRetry } = this.#options;
    const uid = group.metadata?.uid ?? '';
    try {
      for (const each of free) await each();
      if (pods[0] !== undefined) await preemptor.executeForGroup(group, pods[0].pod, victims);
      queue.unschedulable(uid, () => true, clock.monotonicMs());
    } catch (error) {
      log.warn({ podGroup: keyOf(group), error: messageOf(error) }, 'could not make room for a group; trying again');
      queue.retry(uid, clock.monotonicMs());
    }
    onRetry();
  }

  async #report(
    messages: readonly (readonly [Pod, string])[],
    reason: 'Unschedulable' | 'SchedulerError' = 'Unschedulable',
  ): Promise<void> {
    const { reports, requests, requestsMax } = this.#options;
    for (const [pod, message] of messages) {
      await requests.below(requestsMax);
      requests.add(reports.report(pod, reason, message));
    }
  }

  #reportGroup(group: PodGroup, state: GroupState): void {
    this.#options.requests.add(reportGroup(group, state, this.#options));
  }

  async #reportError(group: PodGroup, pods: readonly PodInfo[], error: unknown): Promise<void> {
    const { log } = this.#options;
    const own = messageOf(error);
    const message = error instanceof MemberError ? `failed to schedule other pod from a pod group: ${own}` : own;
    const isCause = (info: PodInfo): boolean => error instanceof MemberError && error.pod === info;
    const messages = pods.map((info) => [info.pod, isCause(info) ? own : message] as const);
    // a lasting error recurs at each attempt, so log it only if the pods do not report it yet
    if (messages.some(([pod, text]) => conditionOf(pod, 'PodScheduled')?.message !== text))
      log.error({ podGroup: keyOf(group), error: own }, 'could not schedule a group because of an error; trying again');
    await this.#report(messages, 'SchedulerError');
    this.#reportGroup(group, { isScheduled: false, reason: 'SchedulerError', message });
    for (const { pod } of pods) noteDecision(this.#options, pod, 'error', 0);
  }

  /** Records a decision for each pod in the metrics, with an equal share of the attempt's duration. */
  #measure({ pods }: GroupAttempt, draft: DraftPlacement, { refusal }: GroupOutcome, tookMs: number): void {
    const placed = new Set(refusal === undefined ? draft.placed.map(({ info }) => info) : []);
    for (const info of pods) {
      const result = placed.has(info) ? 'scheduled' : 'unschedulable';
      noteDecision(this.#options, info.pod, result, tookMs / pods.length);
    }
  }
}
