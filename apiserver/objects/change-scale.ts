/** Implements the `scale` subresource, which reads and changes the replica count of any kind of object. */
import { parentEntries, scaleEntries, type ReplicasPath } from '../../api/apply/scale-fields.ts';
import { decodePatched } from '../../api/codec/body.ts';
import type { ScaleAccess } from '../../api/kinds/kind.ts';
import { invalid } from '../../api/meta/field-error.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newBadRequest, newInvalid } from '../../api/meta/status.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { Scale } from '../../api/types/autoscaling-v1.ts';
import { siblingsOf } from '../registry/registry.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { noAdmission } from './admission-chain.ts';
import { changeObject } from './change-object.ts';
import { checkName, checkVersion, settleNamespace } from './object-preparation.ts';
import { admissionRequest, type ObjectWrite } from './object-write.ts';

export const scaleKind = { group: 'autoscaling', version: 'v1', kind: 'Scale' };

export function scaleOf(access: ScaleAccess<KubeObject>, object: KubeObject): KubeObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata ?? {};
  const replicas = access.replicas(object);
  const selector = access.selector(object);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: replicas === 0 ? {} : { replicas },
    status: { replicas: access.statusReplicas(object), ...(selector && { selector }) },
  };
}

/** Stands for a missing replica count, as in Kubernetes. Omitting the count from a Scale would mean 0. */
const unsetReplicas = -(2 ** 31);

function withReplicas(access: ScaleAccess<KubeObject>, object: KubeObject, scale: KubeObject): KubeObject {
  const replicas = (scale as unknown as Scale).spec?.replicas ?? 0;
  const missing = access.missingPath?.(object);
  if (missing !== undefined && replicas === unsetReplicas) {
    throw newBadRequest(`the spec replicas field "${missing}" cannot be empty`);
  }
  // a custom kind's own validation refuses a negative count, and names its field
  if (replicas < 0 && access.setReplicas === undefined) {
    const error = invalid('spec.replicas', replicas, 'must be greater than or equal to 0');
    throw newInvalid(scaleKind, object.metadata?.name ?? '', [error]);
  }
  const next = structuredClone(object);
  if (access.setReplicas === undefined) next['spec'] = { ...(next['spec'] as object), replicas };
  else access.setReplicas(next, replicas);
  return next;
}

type Entries = NonNullable<KubeObject['metadata']>['managedFields'];
const managed = (entries: Entries): { managedFields?: NonNullable<Entries> } =>
  entries === undefined ? {} : { managedFields: entries };

const replicasPath = ['f:spec', 'f:replicas'];

function replicasPathOf(entry: ResourceEntry): ReplicasPath {
  const versions = new Map(
    siblingsOf(entry).map(({ info, scale }) => [apiVersionOf(info), scale?.replicasPath ?? replicasPath]),
  );
  return (apiVersion) => versions.get(apiVersion);
}

/**
 * Sets an object's replicas to those of the Scale that `nextScale` returns. Returns the Scale of the changed object.
 */
export async function changeScale(
  write: ObjectWrite,
  access: ScaleAccess<KubeObject>,
  nextScale: (live: KubeObject) => KubeObject,
): Promise<KubeObject> {
  const { entry } = write;
  const pathOf = replicasPathOf(entry);
  const { admission } = write.services;
  const make = async (current: KubeObject): Promise<KubeObject> => {
    const { managedFields } = current.metadata ?? {};
    const live = scaleOf(access, current);
    live.metadata = { ...live.metadata, ...managed(scaleEntries(managedFields, pathOf)) };
    const isUnset = access.missingPath?.(current) !== undefined;
    const next = nextScale(isUnset ? { ...live, spec: { replicas: unsetReplicas } } : live);
    checkName(write, next);
    settleNamespace(entry, next, write.namespace);
    checkVersion(entry, next.metadata, current);
    const admitted = admissionRequest(write, 'UpdateOptions', { operation: 'UPDATE', object: next, old: live });
    await admission.mutate(admitted);
    const object = withReplicas(access, current, decodePatched(next, scaleKind, 'Ignore').object);
    await admission.validate({ ...admitted, object: scaleOf(access, object), old: scaleOf(access, current) });
    const { managedFields: _, ...metadata } = object.metadata ?? {};
    const entries = parentEntries(managedFields, next.metadata?.managedFields, apiVersionOf(entry.info), pathOf);
    object.metadata = { ...metadata, ...managed(entries) };
    return object;
  };
  // This changes the object's spec, so it is validated as an update of the object, not of a subresource.
  // Admission sees only the Scale.
  const services = { ...write.services, admission: noAdmission };
  const changed = await changeObject({ ...write, services, subresource: '' }, make, { hasManagers: true });
  return scaleOf(access, changed.object);
}
