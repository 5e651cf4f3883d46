import { rfc3339 } from '../../base/clock.ts';
import { setCondition } from '../../api/meta/conditions.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newConflict, newNotFound } from '../../api/meta/status.ts';
import type { Binding, Pod, PodCondition } from '../../api/types/core-v1.ts';
import { keyOfPlace } from './get-object.ts';
import type { ObjectWrite } from './object-write.ts';

const bindingResource = { group: '', resource: 'pods/binding' };

/** Returns a copy of the pod with `nodeName` and the condition PodScheduled set, and without its nominated node. */
function bound(pod: Pod, binding: Binding, nowMs: number): Pod {
  const name = pod.metadata?.name ?? '';
  const { uid, resourceVersion, annotations, labels } = binding.metadata ?? {};
  const refuse = (why: string): Error => newConflict(bindingResource, name, why);
  if (uid && uid !== pod.metadata?.uid) {
    throw refuse(`Precondition failed: UID in precondition: ${uid}, UID in object meta: ${pod.metadata?.uid ?? ''}`);
  }
  if (resourceVersion && resourceVersion !== pod.metadata?.resourceVersion) throw newConflict(bindingResource, name);
  if (pod.metadata?.deletionTimestamp) throw refuse(`pod ${name} is being deleted, cannot be assigned to a host`);
  if (pod.spec?.nodeName) throw refuse(`pod ${name} is already assigned to node "${pod.spec.nodeName}"`);
  if (pod.spec?.schedulingGates?.length) throw refuse(`pod ${name} has non-empty .spec.schedulingGates`);
  // write `lastProbeTime: null` as Go does, or managedFields would assign that field to the next status writer
  const scheduled = { type: 'PodScheduled', status: 'True', lastProbeTime: null } as unknown as PodCondition;
  const { nominatedNodeName: _, ...status } = pod.status ?? {};
  const metadata = { ...pod.metadata };
  if (annotations) metadata.annotations = { ...metadata.annotations, ...annotations };
  if (labels) metadata.labels = { ...metadata.labels, ...labels };
  return {
    ...pod,
    metadata,
    spec: { ...pod.spec, nodeName: binding.target.name } as Pod['spec'],
    status: { ...status, conditions: setCondition(status.conditions, scheduled, rfc3339(nowMs)) },
  };
}

/** Assigns a pod to the node that a scheduler chose. */
export async function bindPod(write: ObjectWrite, binding: Binding): Promise<void> {
  const { services, storage, name, dryRun } = write;
  await storage.store.update(keyOfPlace(write), (stored) => {
    if (stored === undefined) throw newNotFound({ group: '', resource: 'pods' }, name);
    const next = bound(stored.object, binding, services.clock.nowMs()) as unknown as KubeObject;
    return { object: dryRun ? stored.object : next, checksOnly: dryRun };
  });
}
