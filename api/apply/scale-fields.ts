/** Converts managedFields between a workload and its Scale (apimachinery, managedfields/scalehandler.go). */
import type { ManagedFieldsEntry } from '../types/meta-v1.ts';
import { difference, hasPath, isEmptySet, setOf } from './field-set.ts';
import { emptyManaged, readManaged, writeManaged } from './managed.ts';
import type { PathElement } from './path-element.ts';

const scaleVersion = 'autoscaling/v1';
const replicasOfScale: readonly PathElement[] = ['f:spec', 'f:replicas'];

/** Returns the path of the replicas field in an API version of the workload; undefined for an unknown version. */
export type ReplicasPath = (apiVersion: string) => readonly PathElement[] | undefined;

type Entries = ManagedFieldsEntry[] | undefined;

/** Returns the Scale's `managedFields`: one entry for each manager that owns the workload's replicas field. */
export function scaleEntries(parent: Entries, pathOf: ReplicasPath): Entries {
  const managed = readManaged(parent);
  const result = emptyManaged();
  for (const [id, { set, apiVersion, applied }] of managed.fields) {
    const path = pathOf(apiVersion);
    if (path === undefined || !hasPath(set, path)) continue;
    result.fields.set(id, { set: setOf(replicasOfScale), apiVersion: scaleVersion, applied });
    result.times.set(id, managed.times.get(id));
  }
  return writeManaged(result);
}

/** Returns the workload's `managedFields` after a write to its Scale. `apiVersion` is the request's API version. */
export function parentEntries(parent: Entries, scale: Entries, apiVersion: string, pathOf: ReplicasPath): Entries {
  const managed = readManaged(parent);
  const ofScale = readManaged(scale).fields;
  const result = emptyManaged();
  for (const [id, versioned] of managed.fields) {
    const path = pathOf(versioned.apiVersion);
    if (path === undefined) continue;
    result.times.set(id, managed.times.get(id));
    if (!hasPath(versioned.set, path) || ofScale.delete(id)) {
      result.fields.set(id, versioned);
      continue;
    }
    // another manager has taken ownership of the replicas field
    const set = difference(versioned.set, setOf(path));
    if (!isEmptySet(set)) result.fields.set(id, { ...versioned, set });
  }
  const ownPath = pathOf(apiVersion) ?? replicasOfScale;
  for (const [id, { set, applied }] of ofScale) {
    if (!hasPath(set, replicasOfScale)) continue;
    result.fields.set(id, { set: setOf(ownPath), apiVersion, applied });
    // like kube-apiserver, keep this manager's timestamp from the workload's managedFields, if it has one
    result.times.set(id, managed.times.get(id));
  }
  return writeManaged(result);
}
