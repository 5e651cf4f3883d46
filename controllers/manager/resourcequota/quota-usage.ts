import type { Quantity } from '../../../api/meta/quantity.ts';
import { exceeding, quantityList } from '../../../api/meta/quantity-list.ts';
import { claimChangesQuota } from '../../../api/quota/claim-evaluator.ts';
import { evaluatorOf, specialEvaluators } from '../../../api/quota/evaluators.ts';
import type { Evaluator } from '../../../api/quota/evaluator.ts';
import { podFreesQuota } from '../../../api/quota/pod-evaluator.ts';
import { usageOf } from '../../../api/quota/quota-check.ts';
import type { ResourceQuota } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { InformerFactory } from '../../../client/informer.ts';
import { persistentVolumeClaims, pods, resourceQuotas, services } from '../../../client/resources.ts';
import { keyOf, type Informer, type KubeObject, type Lister } from '../../../client/types.ts';
import type { ControllerContext } from '../controller-context.ts';
import type { Enqueue, Source } from '../watch.ts';
import { CountedResources, refreshMsMin } from './counted-resources.ts';
import { countedResource } from './plan.ts';

/** Usage is recounted after this delay, as our caches may still lack objects that quota admission has counted. */
export const secondCheckMs = 2_000;

/** Computes the usage of quotas. Enqueues a namespace's quotas when a counted object is deleted or uses less quota. */
export class QuotaUsage implements Source {
  readonly #context: ControllerContext;
  readonly #quotas: Lister<ResourceQuota>;
  readonly #counted: CountedResources;
  /** caches of the kinds whose quota usage depends on the objects' contents, not just on their number */
  readonly #listed = new Map<string, Lister<KubeObject>>();
  /** for each version of a quota, the time from which a count may lower its usage */
  readonly #settledMs = new WeakMap<ResourceQuota, number>();
  #enqueue: Enqueue = () => {};

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#quotas = context.informers.informer(resourceQuotas).lister;
    this.#counted = new CountedResources(context, (group, resource, { metadata }) =>
      this.#replenish(group, resource, metadata?.namespace ?? ''),
    );
  }

  stop(): Promise<void> {
    return this.#counted.stop();
  }

  subscribe(enqueue: Enqueue, informers: InformerFactory): void {
    this.#enqueue = enqueue;
    const { clock } = this.#context;
    this.#watch(informers.informer(pods), 'pods', (pod, old) => podFreesQuota(pod, old, clock.nowMs()));
    this.#watch(informers.informer(services), 'services', (service, old) => service.spec?.type !== old.spec?.type);
    this.#watch(informers.informer(persistentVolumeClaims), 'persistentvolumeclaims', claimChangesQuota);
  }

  #watch<T extends KubeObject>(informer: Informer<T>, resource: string, frees: (object: T, old: T) => boolean): void {
    this.#listed.set(resource, informer.lister);
    const replenish = (object: T): void => this.#replenish('', resource, object.metadata?.namespace ?? '');
    informer.addHandlers({
      updated: (old, object) => {
        if (this.#quotas.list(object.metadata?.namespace).length > 0 && frees(object, old)) replenish(object);
      },
      deleted: replenish,
    });
  }

  /** Enqueues the namespace's quotas that count this resource, after an object was deleted or uses less quota. */
  #replenish(group: string, resource: string, namespace: string): void {
    const evaluator = evaluatorOf(group, resource);
    for (const quota of this.#quotas.list(namespace)) {
      if (!evaluator?.matching(Object.keys(quota.status?.hard ?? {})).length) continue;
      this.#settledMs.set(quota, -Infinity);
      this.#enqueue(keyOf(quota));
      // admission's update of the quota status may reach our cache after the object's deletion, so recount later
      this.#enqueue(keyOf(quota), secondCheckMs);
    }
  }

  /**
   * Admission charges a quota before the object exists, and a count in between would erase that charge. So usage drops
   * only if an object was deleted or shrank since the quota's last change, or if that change is `secondCheckMs` old.
   */
  async count(quota: ResourceQuota): Promise<Map<string, Quantity>> {
    const nowMs = this.#context.clock.monotonicMs();
    const settledMs = this.#settledMs.getOrInsertComputed(quota, () => nowMs + secondCheckMs);
    const counted = await this.#countCached(quota);
    if (nowMs >= settledMs) return counted;
    for (const name of exceeding(quantityList(quota.status?.used), counted)) {
      counted.delete(name);
      this.#enqueue(keyOf(quota), settledMs - nowMs);
    }
    return counted;
  }

  async #countCached(quota: ResourceQuota): Promise<Map<string, Quantity>> {
    const hard = Object.keys(quota.spec?.hard ?? {});
    const evaluators = new Map<string, Evaluator>();
    const add = (evaluator: Evaluator | undefined): void => {
      if (evaluator?.matching(hard).length) evaluators.set(`${evaluator.group}/${evaluator.resource}`, evaluator);
    };
    for (const { group, resource } of specialEvaluators) add(evaluatorOf(group, resource));
    for (const name of hard) {
      const counted = countedResource(name);
      if (counted !== undefined) add(evaluatorOf(counted.group, counted.resource));
    }
    const total = new Map<string, Quantity>();
    const nowMs = this.#context.clock.nowMs();
    for (const evaluator of evaluators.values()) {
      const objects = await this.#objects(evaluator, quota);
      if (objects === undefined) continue;
      for (const [name, quantity] of usageOf(quota, evaluator, objects, nowMs)) total.set(name, quantity);
    }
    return total;
  }

  async #objects({ group, resource }: Evaluator, quota: ResourceQuota): Promise<readonly KubeObject[] | undefined> {
    const namespace = quota.metadata?.namespace ?? '';
    const listed = group === '' ? this.#listed.get(resource) : undefined;
    if (listed !== undefined) return listed.list(namespace);
    try {
      const objects = await this.#counted.list(group, resource, namespace);
      // a CRD may add the resource later, and admission refuses its objects until the quota has counted them
      if (objects === undefined) this.#enqueue(keyOf(quota), refreshMsMin);
      return objects;
    } catch (error) {
      this.#context.log.debug({ group, resource, error: messageOf(error) }, 'could not list objects for quota usage');
      this.#enqueue(keyOf(quota), secondCheckMs);
      return undefined;
    }
  }
}
