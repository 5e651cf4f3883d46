import type { ObjectLink } from '../model/object.ts';
import type { ClusterRecord, Recorded } from './cluster-record.ts';

/**
 * Returns the pods that belong to an object, such as those of a Deployment.
 * For a pod, it returns that pod. `withDeleted` adds the pods that were deleted within the last hour.
 */
export function podsOwnedBy(record: ClusterRecord, of: Omit<ObjectLink, 'uid'>, withDeleted = false): Recorded[] {
  // owner references can form a cycle
  const seen = new Set<Recorded>();
  const below = (each: Recorded): Recorded[] => {
    if (seen.has(each)) return [];
    seen.add(each);
    return each.link.kind === 'pods' ? [each] : record.ownedBy(each.link.uid).flatMap(below);
  };
  const top = record.named(of);
  return top === undefined ? [] : below(top).filter(({ isDeleted }) => withDeleted || !isDeleted);
}
