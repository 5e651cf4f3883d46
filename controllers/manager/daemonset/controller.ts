import { matcherOfSelector, type LabelMatcher } from '../../../api/meta/labels.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { DaemonSet, DaemonSetStatus } from '../../../api/types/apps-v1.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { elapsedMs, type Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { controllerRevisions, daemonSets, nodes } from '../../../client/resources.ts';
import { keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { OwnedPods } from '../owned-pods.ts';
import { nextRetry, untilRetryMs, type PodRetry } from '../pod-retry.ts';
import { untilAvailableMs } from '../pod-state.ts';
import { reconciler } from '../reconciler.ts';
import { RevisionHistory, revisionLabel } from '../revision-history.ts';
import { sameStatus } from '../same-status.ts';
import { changed, watch } from '../watch.ts';
import { WrittenVersions } from '../written-versions.ts';
import { daemonPod, nodeOf } from './daemon-pod.ts';
import { daemonSetStatus, planDaemons, type DaemonPlan, type DaemonView } from './plan.ts';

const podsPerSyncMax = 250;
/** The longest delay before a failed daemon pod is replaced, as in Kubernetes. */
const retryMaxMs = 15 * 60_000;

const matcherOf = ({ spec }: DaemonSet): LabelMatcher => matcherOfSelector(spec?.selector);

/** Runs one pod of each DaemonSet on every eligible node. */
export function daemonSetController(context: ControllerContext): Controller {
  const sets = context.informers.informer(daemonSets).lister;
  const daemons = new Daemons(context);
  return reconciler(context, {
    name: 'daemonset',
    for: daemonSets,
    owns: [daemons.owned, controllerRevisions],
    matcherOf,
    watches: [
      watch(nodes, {
        when: changed(({ metadata, spec }) => [metadata?.labels, spec?.taints]),
        wakes: () => sets.list().map(keyOf),
      }),
    ],
    reconcile: (set, key, _, correct) => daemons.sync(set, key, correct),
    forget: (key) => daemons.forget(key),
  });
}

class Daemons {
  readonly owned: OwnedPods<DaemonSet>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #nodes: Lister<Node>;
  readonly #setClient: ResourceClient<DaemonSet>;
  readonly #recorder: EventRecorder;
  readonly #history: RevisionHistory<DaemonSet>;
  readonly #written = new WrittenVersions();
  /** the backoff for failed pods, keyed by DaemonSet and then by node */
  readonly #retries = new Map<string, Map<string, PodRetry>>();

  constructor(context: ControllerContext) {
    const { client, clock, informers } = context;
    this.#clock = clock;
    this.#random = context.random;
    this.#nodes = informers.informer(nodes).lister;
    this.#setClient = client.resource(daemonSets);
    this.#recorder = context.recorder('daemonset-controller');
    this.#history = new RevisionHistory(context, daemonSets);
    this.owned = new OwnedPods(context, { ref: daemonSets, recorder: this.#recorder, matcherOf, hasOwnBackoff: true });
  }

  forget(key: string): void {
    this.owned.forget(key);
    this.#written.forget(key);
    this.#retries.delete(key);
  }

  async sync(set: DaemonSet, key: string, correct: CorrectTime): Promise<void> {
    // The garbage collector removes the pods and revisions of a deleted set, so do not recreate them.
    if (set.metadata?.deletionTimestamp) return;
    if (this.#written.isStale(set)) return;
    // A new spec may fix the failed pods, so replace them without delay.
    if (set.status?.observedGeneration !== set.metadata?.generation) this.#retries.delete(key);
    const retries = this.#retries.get(key);
    for (const node of retries?.keys() ?? []) if (this.#nodes.get(node) === undefined) retries?.delete(node);
    const mayManage = this.owned.mayManage(set);
    const pods = await this.owned.claim(set);
    const revisions = await this.#history.list(set, matcherOf(set));
    const { revision, collisionCount } = await this.#history.ofTemplate(set, revisions);
    const hashOf = (object: Pod | typeof revision): string => object.metadata?.labels?.[revisionLabel] ?? '';
    const nowMs = this.#clock.nowMs();
    const view: DaemonView = { set, pods, nodes: this.#nodes.list(), hash: hashOf(revision), nowMs, correct };
    this.owned.wakeAfter(set, untilAvailableMs(pods, set.spec?.minReadySeconds, nowMs, correct));
    await this.#writeStatus(set, daemonSetStatus(view, collisionCount));
    if (mayManage) await this.#carryOut(view, planDaemons(view));
    const live = new Set([hashOf(revision), ...pods.map(hashOf)]);
    await this.#history.truncate(set, revisions, (other) => live.has(hashOf(other)));
  }

  async #carryOut({ set, hash }: DaemonView, plan: DaemonPlan): Promise<void> {
    const doomed = plan.delete.filter((pod) => {
      const waitMs = isPodFinished(pod) ? this.#untilRetryMs(set, pod, elapsedMs(this.#clock)) : 0;
      if (waitMs > 0) this.owned.wakeAfter(set, waitMs);
      return waitMs === 0;
    });
    // A refused pod ends the creations, so start at a random node. Otherwise one node could block all later ones.
    const first = this.#random.below(plan.create.length);
    const inOrder = [...plan.create.slice(first), ...plan.create.slice(0, first)];
    const wanted = inOrder.slice(0, podsPerSyncMax).map((node) => daemonPod(set, node, hash));
    await this.owned.change(set, wanted, doomed.slice(0, podsPerSyncMax));
  }

  /** Returns the remaining delay before a finished pod is replaced. Each time it returns 0, the next delay grows. */
  #untilRetryMs(set: DaemonSet, pod: Pod, nowMs: number): number {
    const node = nodeOf(pod) ?? '';
    const retries = this.#retries.getOrInsertComputed(keyOf(set), () => new Map<string, PodRetry>());
    const last = retries.get(node);
    const waitMs = untilRetryMs(last, nowMs);
    if (waitMs > 0) return waitMs;
    retries.set(node, nextRetry(last, nowMs, retryMaxMs));
    const [type, reason, state] =
      pod.status?.phase === 'Failed'
        ? (['Warning', 'FailedDaemonPod', 'failed'] as const)
        : (['Normal', 'SucceededDaemonPod', 'succeeded'] as const);
    const verb = state === 'failed' ? 'kill' : 'delete';
    const message = `Found ${state} daemon pod ${keyOf(pod)} on node ${node}, will try to ${verb} it`;
    this.#recorder.event(daemonSets, set, type, reason, message);
    return 0;
  }

  async #writeStatus(set: DaemonSet, status: DaemonSetStatus): Promise<void> {
    if (sameStatus(set.status, status)) return;
    this.#written.wrote(await overwriteStatus(this.#setClient, set, status));
  }
}
