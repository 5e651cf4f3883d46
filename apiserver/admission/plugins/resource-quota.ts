import { newInternalError } from '../../../api/meta/status.ts';
import { evaluatorOf } from '../../../api/quota/evaluators.ts';
import { quantityTexts } from '../../../api/meta/quantity-list.ts';
import { checkQuota, type QuotaWrite } from '../../../api/quota/quota-check.ts';
import type { ResourceQuota } from '../../../api/types/core-v1.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { toStored } from '../../objects/stored-version.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin, type AdmissionRequest } from '../../objects/admission-plugin.ts';

/** Changes the status of a stored object, and retries after conflicts. */
export type ChangeStatus = (
  group: string,
  resource: string,
  namespace: string,
  name: string,
  change: (current: KubeObject) => KubeObject,
) => Promise<void>;

/** How many writes per namespace may be queued for a quota update. Further writes fail with an internal error. */
const waitersMax = 2_000;

/**
 * Refuses writes that would exceed a namespace's quotas. It charges each accepted write to the quotas before the write
 * is stored. The quota controller corrects the usage after deletions and after failed writes.
 */
class ResourceQuotaAdmission implements AdmissionPlugin {
  readonly name = 'ResourceQuota';
  readonly #store: ObjectStore;
  readonly #changeStatus: ChangeStatus;
  readonly #nowMs: () => number;
  /** one queue per namespace, which serializes quota updates so that they do not conflict */
  readonly #queues = new Map<string, { last: Promise<void>; length: number }>();

  constructor(store: ObjectStore, changeStatus: ChangeStatus, nowMs: () => number) {
    this.#store = store;
    this.#changeStatus = changeStatus;
    this.#nowMs = nowMs;
  }

  async validate(request: AdmissionRequest): Promise<void> {
    const { operation, namespace, subresource, entry } = request;
    if (operation === 'DELETE' || operation === 'CONNECT' || namespace === '' || request.object === undefined) return;
    const { group, resource } = entry.info;
    const evaluator = evaluatorOf(group, resource);
    if (evaluator === undefined) return;
    const object = toStored(entry, request.object);
    const old = request.old && toStored(entry, request.old);
    if (!evaluator.handles({ operation, subresource }, object, old)) return;
    const quotas = await this.#quotas(namespace);
    if (quotas.length === 0) return;
    const write: QuotaWrite = { evaluator, subresource, object, old, nowMs: this.#nowMs() };
    const changed = this.#check(request, quotas, write);
    if (request.dryRun || changed.length === 0) return;
    await this.#enqueue(namespace, async () => {
      // Earlier writes in the queue may have filled any quota, so check all before charging any; `#charge` checks the
      // first one itself. A charge for a refused write would stay until the controller's next recount.
      for (const quota of changed.slice(1)) await this.#recheck(request, quota, write);
      for (const quota of changed) await this.#charge(request, quota, write);
    });
  }

  async #quotas(namespace: string): Promise<readonly ResourceQuota[]> {
    return this.#store.list('', 'resourcequotas', namespace);
  }

  /** Returns the quotas to update. It checks all quotas before any of them is changed. */
  #check(request: AdmissionRequest, quotas: readonly ResourceQuota[], write: QuotaWrite): ResourceQuota[] {
    const changed: ResourceQuota[] = [];
    for (const quota of quotas) {
      const verdict = checkQuota(quota, write);
      if ('refusal' in verdict) throw refusal(request, verdict.refusal);
      if ('used' in verdict) changed.push(quota);
    }
    return changed;
  }

  /** Checks the latest version of the quota, which the cache may lack. Changes nothing. */
  async #recheck(request: AdmissionRequest, { metadata }: ResourceQuota, write: QuotaWrite): Promise<void> {
    await this.#changeStatus('', 'resourcequotas', request.namespace, metadata?.name ?? '', (current) => {
      this.#check(request, [current], write);
      return current;
    });
  }

  async #charge(request: AdmissionRequest, { metadata }: ResourceQuota, write: QuotaWrite): Promise<void> {
    await this.#changeStatus('', 'resourcequotas', request.namespace, metadata?.name ?? '', (current) => {
      const quota = current as ResourceQuota;
      const verdict = checkQuota(quota, write);
      if ('refusal' in verdict) throw refusal(request, verdict.refusal);
      if (!('used' in verdict)) return current;
      return { ...current, status: { ...quota.status, used: quantityTexts(verdict.used) } };
    });
  }

  async #enqueue(namespace: string, work: () => Promise<void>): Promise<void> {
    const queue = this.#queues.get(namespace) ?? { last: Promise.resolve(), length: 0 };
    if (queue.length >= waitersMax) throw newInternalError('resource quota evaluation timed out');
    this.#queues.set(namespace, queue);
    queue.length++;
    const turn = queue.last.then(work);
    queue.last = turn.catch(() => {});
    try {
      await turn;
    } finally {
      queue.length--;
      if (queue.length === 0) this.#queues.delete(namespace);
    }
  }
}

export const resourceQuota = (store: ObjectStore, changeStatus: ChangeStatus, nowMs: () => number): AdmissionPlugin =>
  new ResourceQuotaAdmission(store, changeStatus, nowMs);
