import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { claimsOfPod } from '../../../api/pods/pod-resource-claims.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../../api/types/resource-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { StoredTimes } from '../../../base/time/stored-times.ts';
import { ifFound } from '../../../client/api-errors.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { deviceTaintRules, pods, resourceClaims, resourceSlices } from '../../../client/resources.ts';
import { keyOf, type Informer, type ResourceClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { type Controller, type ControllerContext, getByKey } from '../controller-context.ts';
import { disruptPod } from '../disruption.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { changed, watch } from '../watch.ts';
import { evictionOf, type DeviceView, type Eviction } from './plan.ts';
import { ruleStatus } from './rule-status.ts';

/** the shortest time between two writes of a rule's status */
const statusMs = 10_000;
const poolIndex = 'pool';
const withClaimsIndex = 'withResourceClaims';
const reason = 'DeviceTaintManagerEviction';

const poolOf = (driver: string, pool: string): string => `${driver}/${pool}`;
/** Includes the generation, because taints count only in the newest generation of a pool. */
const taintsOf = ({ spec }: ResourceSlice): unknown[] =>
  (spec.devices ?? []).flatMap(({ name, taints = [] }) =>
    taints.length > 0 ? [name, taints, spec.pool.generation] : [],
  );

const usersOf = ({ metadata, status }: ResourceClaim): string[] =>
  (status?.reservedFor ?? []).map(({ name }) => `pod:${metadata?.namespace}/${name}`);

/**
 * Deletes pods that use a device with a NoExecute taint, set by the device's driver or a DeviceTaintRule. The work
 * queue's keys are `pod:namespace/name` and `rule:name`.
 */
export function deviceTaintEvictionController(context: ControllerContext): Controller {
  const evictor = new DeviceTaintEvictor(context, (rule) => controller.enqueue(`rule:${rule}`, statusMs));
  const { pods, claims, slices, rules } = evictor;
  const controller = keyReconciler(context, {
    name: 'device-taint-eviction',
    watches: [
      watch(pods, {
        on: ['added', 'updated'],
        wakes: (pod) => (claimsOfPod(pod).length > 0 ? `pod:${keyOf(pod)}` : undefined),
      }),
      watch(claims, { wakes: (claim, before = claim) => [before, claim].flatMap(usersOf) }),
      watch(slices, {
        // react only to taints, because drivers also update the health and the attributes of their devices
        when: changed(taintsOf),
        wakes: ({ spec }) => claims.lister.byIndex(poolIndex, poolOf(spec.driver, spec.pool.name)).flatMap(usersOf),
      }),
      watch(rules, {
        when: changed(({ spec }) => spec),
        wakes: (rule) => [`rule:${keyOf(rule)}`, ...claims.lister.list().flatMap(usersOf)],
      }),
    ],
    reconcile(key) {
      const [kind, object = ''] = key.split(':');
      return kind === 'pod' ? evictor.syncPod(object) : evictor.syncRule(object);
    },
  });
  return controller;
}

export class DeviceTaintEvictor {
  readonly pods: Informer<Pod>;
  readonly claims: Informer<ResourceClaim>;
  readonly slices: Informer<ResourceSlice>;
  readonly rules: Informer<DeviceTaintRule>;
  readonly #clock: Clock;
  /** corrects stored timestamps after wall clock jumps; its state is keyed by pod uid */
  readonly #times: StoredTimes;
  readonly #recorder: EventRecorder;
  readonly #podClient: ResourceClient<Pod>;
  readonly #ruleClient: ResourceClient<DeviceTaintRule>;
  readonly #reportLater: (rule: string) => void;
  /** the planned evictions by pod uid. An entry stays until the pod is gone or its eviction is cancelled */
  readonly #pending = new Map<string, Eviction>();
  /** the number of pods that each rule has evicted, by rule uid */
  readonly #evicted = new Map<string, number>();

  constructor({ client, clock, informers, recorder }: ControllerContext, reportLater: (rule: string) => void) {
    this.pods = informers.informer(pods);
    this.claims = informers.informer(resourceClaims, { mayBeUnknown: true });
    this.slices = informers.informer(resourceSlices, { mayBeUnknown: true });
    this.rules = informers.informer(deviceTaintRules, { mayBeUnknown: true });
    this.#clock = clock;
    this.#times = new StoredTimes(clock);
    this.#recorder = recorder('device-taint-eviction-controller');
    this.#podClient = client.resource(pods);
    this.#ruleClient = client.resource(deviceTaintRules);
    this.#reportLater = reportLater;
    this.pods.addIndex(withClaimsIndex, (pod) => (claimsOfPod(pod).length > 0 ? ['yes'] : []));
    this.claims.addIndex(poolIndex, ({ status }) => [
      ...new Set((status?.allocation?.devices?.results ?? []).map(({ driver, pool }) => poolOf(driver, pool))),
    ]);
    this.slices.addIndex(poolIndex, ({ spec }) => [poolOf(spec.driver, spec.pool.name)]);
    this.pods.addHandlers({
      deleted: ({ metadata }) => {
        this.#setPending(metadata?.uid ?? '', undefined);
        this.#times.forget(metadata?.uid ?? '');
      },
    });
    this.rules.addHandlers({ deleted: ({ metadata }) => void this.#evicted.delete(metadata?.uid ?? '') });
  }

  get #view(): DeviceView {
    return {
      claimNamed: (namespace, name) => this.claims.lister.get(name, namespace),
      slicesOf: (driver, pool) => this.slices.lister.byIndex(poolIndex, poolOf(driver, pool)),
      rules: this.rules.lister.list(),
    };
  }

  async syncPod(key: string): Promise<Requeue> {
    const pod = getByKey(this.pods.lister, key);
    if (pod === undefined) return undefined;
    const uid = pod.metadata?.uid ?? '';
    const isFinished = isPodFinished(pod);
    const eviction = isFinished ? undefined : evictionOf(pod, { ...this.#view, correct: this.#times.of(uid) });
    const isCancelled = this.#pending.has(uid) && eviction === undefined;
    this.#setPending(uid, eviction);
    if (isCancelled && !isFinished && !pod.metadata?.deletionTimestamp)
      this.#recorder.event(pods, pod, 'Normal', reason, 'Cancelling deletion');
    if (eviction === undefined) return undefined;
    const nowMs = this.#clock.nowMs();
    if (eviction.dueMs > nowMs) return { requeueAfterMs: eviction.dueMs - nowMs };
    await this.#evict(pod, eviction, rfc3339(nowMs));
    return undefined;
  }

  async #evict(pod: Pod, { rules }: Eviction, now: string): Promise<void> {
    this.#recorder.event(pods, pod, 'Normal', reason, 'Marking for deletion');
    const disruption = {
      reason: 'DeletionByDeviceTaintManager',
      message: 'Device Taint manager: deleting due to NoExecute taint',
      fail: false,
    };
    await disruptPod(this.#podClient, pod, disruption, now);
    for (const rule of rules) this.#evicted.set(rule, (this.#evicted.get(rule) ?? 0) + 1);
  }

  /**
   * Records the pod's eviction, and schedules a status update for the rules that caused its previous or new eviction.
   * The update is delayed, so that one write covers many pods.
   */
  #setPending(podUid: string, eviction: Eviction | undefined): void {
    const before = this.#pending.get(podUid);
    if (before === undefined && eviction === undefined) return;
    if (eviction === undefined) this.#pending.delete(podUid);
    else this.#pending.set(podUid, eviction);
    for (const rule of this.rules.lister.list()) {
      const uid = rule.metadata?.uid ?? '';
      if (before?.rules.has(uid) || eviction?.rules.has(uid)) this.#reportLater(keyOf(rule));
    }
  }

  async syncRule(name: string): Promise<Requeue> {
    const rule = this.rules.lister.get(name);
    if (rule === undefined) return undefined;
    const nowMs = this.#clock.nowMs();
    const written = rule.status?.conditions?.find(({ observedGeneration: of }) => of === rule.metadata?.generation);
    const waitMs = Date.parse(written?.lastTransitionTime ?? '') + statusMs - nowMs;
    // if `waitMs` exceeds `statusMs`, the clock was set back, so do not wait
    if (waitMs > 0 && waitMs <= statusMs) return { requeueAfterMs: waitMs };
    const view = {
      ...this.#view,
      pods: this.pods.lister.byIndex(withClaimsIndex, 'yes').filter((pod) => !isPodFinished(pod)),
      claims: this.claims.lister.list(),
      slices: this.slices.lister.list(),
      evictedPods: this.#evicted.get(rule.metadata?.uid ?? '') ?? 0,
    };
    const status = ruleStatus(rule, view, rfc3339(nowMs));
    if (status === undefined) return undefined;
    await ifFound(this.#ruleClient.updateStatus({ ...rule, status }));
    return undefined;
  }
}
