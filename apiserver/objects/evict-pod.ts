import { deepEqual } from '../../api/meta/deep-equal.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newNotFound, StatusError } from '../../api/meta/status.ts';
import { rfc3339 } from '../../base/clock.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { DeleteOptions } from '../../api/types/meta-v1.ts';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import { podDisruptionBudget } from '../../api/kinds/policy/pod-disruption-budget.ts';
import { keyOf } from '../registry/resource-names.ts';
import { noAdmission } from './admission-chain.ts';
import { checkPreconditions, deleteObject } from './delete-object.ts';
import { isReady, setCondition } from '../../api/meta/conditions.ts';
import {
  budgetsOf,
  disrupted,
  allowsUnreadyEviction,
  needsNoBudget,
  newBudgetPendingError,
} from './disruption-budgets.ts';
import { getObject, keyOfPlace } from './get-object.ts';
import { normalized } from './object-preparation.ts';
import type { ObjectWrite } from './object-write.ts';

const severalBudgets =
  'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';
const triesMax = 10;

/** Deletes a pod, unless its disruption budget forbids that. */
export async function evictPod(write: ObjectWrite, wanted: DeleteOptions): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const pod: Pod = (await getObject(write)).object;
    if (!needsNoBudget(pod)) {
      await removeGuarded(write, pod, wanted);
      return;
    }
    try {
      // delete a pending pod only if it is unchanged: if it has started meanwhile, its disruption budget applies
      await removeNow(write, pod.status?.phase === 'Pending' ? unchanged(wanted, pod) : wanted);
      return;
    } catch (error) {
      const again = error instanceof StatusError && error.reason === 'Conflict' && attempt < triesMax;
      if (!again || wanted.preconditions?.resourceVersion !== undefined) throw error;
    }
  }
}

async function removeGuarded(write: ObjectWrite, pod: Pod, wanted: DeleteOptions): Promise<void> {
  const budgets = budgetsOf(pod, await budgetsIn(write));
  if (budgets.length > 1) throw new StatusError(500, '', severalBudgets);
  const [budget] = budgets;
  if (budget === undefined) {
    await removeNow(write, wanted);
    return;
  }
  if (isReady(pod) || !allowsUnreadyEviction(budget)) {
    await charge(write, budget);
    await removeNow(write, wanted);
    return;
  }
  try {
    await removeNow(write, unchanged(wanted, pod));
  } catch (error) {
    if (!(error instanceof StatusError) || error.reason !== 'Conflict') throw error;
    if (wanted.preconditions?.resourceVersion !== undefined) throw error;
    throw newBudgetPendingError(budget.metadata?.name ?? '');
  }
}

/** Adds a resourceVersion precondition, so that the deletion fails if the pod has changed since it was checked. */
function unchanged(wanted: DeleteOptions, { metadata }: Pod): DeleteOptions {
  const { resourceVersion } = metadata ?? {};
  if (wanted.preconditions?.resourceVersion !== undefined || resourceVersion === undefined) return wanted;
  return { ...wanted, preconditions: { ...wanted.preconditions, resourceVersion } };
}

async function budgetsIn({ namespace, services }: ObjectWrite): Promise<PodDisruptionBudget[]> {
  const { prefix, reader } = services.storageOf(podDisruptionBudget);
  const items = await reader.latest(`${prefix}${namespace}/`);
  return items.map(({ object }) => object as unknown as PodDisruptionBudget);
}

/** Decrements the budget's `disruptionsAllowed`. */
async function charge(write: ObjectWrite, budget: PodDisruptionBudget): Promise<void> {
  const { namespace, services, dryRun } = write;
  const { prefix, store } = services.storageOf(podDisruptionBudget);
  const name = budget.metadata?.name ?? '';
  await store.update(keyOf(podDisruptionBudget, prefix, namespace, name), (stored) => {
    if (stored === undefined) throw newNotFound({ group: 'policy', resource: 'poddisruptionbudgets' }, name);
    const before = stored.object as unknown as PodDisruptionBudget;
    const after = disrupted(before, write.name, services.clock.nowMs()) as unknown as KubeObject;
    return dryRun ? { object: stored.object, checksOnly: true } : { object: after };
  });
}

function withTarget(pod: Pod, nowMs: number): Pod {
  const message = 'Eviction API: evicting';
  const condition = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI', message };
  const conditions = setCondition(pod.status?.conditions, condition, rfc3339(nowMs));
  return { ...pod, status: { ...pod.status, conditions } };
}

/** Adds the DisruptionTarget condition to the pod's status, and deletes the pod. */
async function removeNow(write: ObjectWrite, wanted: DeleteOptions): Promise<void> {
  const { entry, services, storage, name, dryRun } = write;
  let options = wanted;
  if (!dryRun) {
    const { object } = await storage.store.update(keyOfPlace(write), (stored) => {
      if (stored === undefined) throw newNotFound({ group: '', resource: 'pods' }, name);
      checkPreconditions(entry, stored.object, wanted);
      const next = withTarget(stored.object, services.clock.nowMs());
      const normal = normalized(entry, next as unknown as KubeObject);
      return { object: deepEqual(normal['status'], stored.object['status']) ? stored.object : normal };
    });
    if (wanted.preconditions?.resourceVersion !== undefined) {
      const resourceVersion = object.object.metadata?.resourceVersion ?? '';
      options = { ...wanted, preconditions: { ...wanted.preconditions, resourceVersion } };
    }
  }
  // Skip admission for the deletion: it has already run for the Eviction.
  await deleteObject({ ...write, services: { ...services, admission: noAdmission } }, options);
}
