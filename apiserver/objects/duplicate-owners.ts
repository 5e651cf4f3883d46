import { canonicalJson } from '../../api/meta/deep-equal.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectWrite } from './object-write.ts';

/** Removes duplicate owner references, as Kubernetes does. Some operators append the same one in each reconcile. */
export function dropDuplicateOwners(write: ObjectWrite, object: KubeObject): void {
  const owners = object.metadata?.ownerReferences;
  if (owners === undefined || owners.length < 2) return;
  const groups = [...Map.groupBy(owners, canonicalJson).values()];
  const uids = groups.filter((same) => same.length > 1).map(([first]) => first?.uid);
  if (uids.length === 0) return;
  object.metadata = { ...object.metadata, ownerReferences: groups.flatMap((same) => same.slice(0, 1)) };
  write.warn(`.metadata.ownerReferences contains duplicate entries, which were dropped: ${uids.join(', ')}`);
}
