import type { Pod } from '../../api/types/core-v1.ts';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import { rfc3339, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { isNotFound, messageOf } from '../../client/api-errors.ts';
import { asOneDecision } from '../../client/as-one-decision.ts';
import type { EventRecorder } from '../../client/events.ts';
import { pods } from '../../client/resources.ts';
import { keyOf, type KubeClient, type Lister } from '../../client/types.ts';
import { disruptPod } from '../manager/disruption.ts';
import type { ClusterCache } from './cache/cluster-cache.ts';
import type { ClusterView, PodInfo } from './framework.ts';
import { planGroupPreemption, type GroupProbe } from './groups/group-preemption.ts';
import { priorityOf } from './cache/node-pods.ts';
import { profileNameOf, type Profile } from './profile.ts';
import type { Nominations } from './nominations.ts';
import { ineligible, isBeingPreempted, leastHarmful, preemptionCandidates, preemptionReason } from './preemption.ts';
import type { Candidates, NoPreemption, Preemption } from './preemption.ts';
import type { Extender, Victims } from './extender.ts';

export interface PreemptorOptions {
  readonly client: KubeClient;
  readonly recorderOf: (pod: Pod) => EventRecorder;
  readonly nominations: Nominations;
  readonly budgets: Lister<PodDisruptionBudget>;
  /** requeues a victim that is not bound yet, such as one that waits for its volumes; returns true if it did */
  readonly requeue: (victim: Pod) => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

export interface GroupPlan {
  /** Kubernetes' message for the result */
  readonly text: string;
  /** undefined if evictions do not help */
  readonly victims?: readonly Pod[];
}

/** Evicts lower-priority pods to make room for pods that fit on no node. */
export class Preemptor {
  readonly #options: PreemptorOptions;

  constructor(options: PreemptorOptions) {
    this.#options = options;
  }

  /** Chooses the victims, and nominates their node for the pod. Returns the reason if preemption is not possible. */
  plan(pod: PodInfo, view: ClusterView, profile: Profile, startAt: number): Preemption | string {
    const found = this.#candidates(pod, view, profile, startAt);
    return typeof found === 'string' ? found : this.#nominate(pod.pod, leastHarmful(found));
  }

  /** Like `plan`, but extenders may refuse nodes and change the victims. */
  async planWith(
    extenders: readonly Extender[],
    pod: PodInfo,
    view: ClusterView,
    profile: Profile,
    startAt: number,
  ): Promise<Preemption | string> {
    const candidates = this.#candidates(pod, view, profile, startAt);
    if (typeof candidates === 'string') return candidates;
    let plans = new Map<string, Victims>(
      candidates.found.map(({ node, victims, violations }) => [node, { pods: victims, violations }]),
    );
    const podsOn = (node: string): Pod[] => [...(view.nodeNamed(node)?.pods.values() ?? [])].map((info) => info.pod);
    for (const extender of extenders) {
      if (extender.settings.preemptVerb === undefined || plans.size === 0) continue;
      try {
        plans = await extender.preempt(pod.pod, plans, podsOn);
      } catch (error) {
        if (!extender.settings.ignorable) throw error;
      }
    }
    const found = [...plans].map(([node, { pods: victims, violations }]) => ({ node, victims, violations }));
    return this.#nominate(pod.pod, leastHarmful({ ...candidates, found }));
  }

  #candidates(pod: PodInfo, view: ClusterView, { filters, preemption }: Profile, startAt: number): Candidates | string {
    const { nominations, budgets } = this.#options;
    const refusal = ineligible(pod, view, nominations.nodeOf(pod.pod), filters);
    if (refusal !== undefined) return refusal;
    const expected = nominations.before(pod.pod);
    return preemptionCandidates(pod, view, budgets.list(), { startAt, expected, filters, bounds: preemption });
  }

  #nominate(pod: Pod, plan: Preemption | NoPreemption): Preemption | string {
    const { nominations } = this.#options;
    if (plan.node === undefined) {
      nominations.delete(pod.metadata?.uid ?? '');
      return plan.message;
    }
    nominations.set(pod, plan.node);
    return plan;
  }

  /** Finds victims, and nominates nodes for the pods of the group. */
  planForGroup({ spec }: PodGroup, members: readonly PodInfo[], cache: ClusterCache, probe: GroupProbe): GroupPlan {
    const { nominations, budgets } = this.#options;
    const priority = spec.priority ?? 0;
    if (members.some(({ pod }) => pod.spec?.preemptionPolicy === 'Never'))
      return { text: 'not eligible due to preemptionPolicy=Never.' };
    const nodes = new Set(members.map(({ pod }) => nominations.nodeOf(pod)));
    const isLeaving = (name = ''): boolean =>
      [...(cache.nodeNamed(name)?.pods.values() ?? [])].some(
        ({ pod }) => priorityOf(pod) < priority && isBeingPreempted(pod),
      );
    if ([...nodes].some(isLeaving)) return { text: 'ongoing preemption on nominated nodes', victims: [] };
    for (const { pod } of members) nominations.delete(pod.metadata?.uid ?? '');
    const plan = planGroupPreemption(cache, priority, budgets.list(), probe);
    if (typeof plan === 'string') return { text: plan };
    for (const { info, node } of plan.planned) nominations.set(info.pod, node);
    const { victims } = plan;
    return { text: `found a placement for podgroup, preempting ${victims.length} victims`, victims };
  }

  /** Deletes or requeues all victims. Rejects if one cannot be deleted. */
  async execute(pod: Pod, { node, victims }: Preemption): Promise<void> {
    const { client, nominations } = this.#options;
    await asOneDecision(client, async () => {
      for (const other of nominations.lowerOn(node, priorityOf(pod))) await this.#withdraw(other);
      await this.#evict(victims, pod, { what: 'pod', uid: pod.metadata?.uid, node });
    });
  }

  /** Like `execute`, but for a group. `member` is one of the group's pods. */
  async executeForGroup({ metadata }: PodGroup, member: Pod, victims: readonly Pod[]): Promise<void> {
    await asOneDecision(this.#options.client, () =>
      this.#evict(victims, member, { what: 'podgroup', uid: metadata?.uid, node: 'cluster' }),
    );
  }

  async #evict(
    victims: readonly Pod[],
    pod: Pod,
    { what, uid, node }: { readonly what: string; readonly uid: string | undefined; readonly node: string },
  ): Promise<void> {
    const { client, recorderOf, requeue, clock, log } = this.#options;
    const message = `${profileNameOf(pod)}: preempting to accommodate a higher priority ${what}`;
    const disruption = { reason: preemptionReason, message, fail: false };
    const evict = async (victim: Pod): Promise<void> => {
      if (victim.metadata?.deletionTimestamp) return;
      if (!requeue(victim)) await disruptPod(client.resource(pods), victim, disruption, rfc3339(clock.nowMs()));
      log.info({ pod: keyOf(pod), victim: keyOf(victim), node }, 'preempted');
      recorderOf(pod).event(pods, victim, 'Normal', 'Preempted', `Preempted by ${what} ${uid} on node ${node}`);
    };
    await Promise.all(victims.map(evict));
  }

  /** Withdraws the pod's nomination. */
  async #withdraw(pod: Pod): Promise<void> {
    const { client, nominations, log } = this.#options;
    const { name = '', namespace, uid = '' } = pod.metadata ?? {};
    nominations.delete(uid);
    try {
      const body = { metadata: { uid }, status: { nominatedNodeName: null } };
      await client.resource(pods).patch(name, 'strategic', body, namespace, 'status');
    } catch (error) {
      if (!isNotFound(error))
        log.warn({ pod: keyOf(pod), error: messageOf(error) }, 'could not clear the nominated node of a pod');
    }
  }
}
