import type { KubeObject, Lister } from '../../../client/types.ts';
import type { ClusterRecord, Recorded } from '../../../diagnosis/record/cluster-record.ts';
import { namedAt, objectsAt } from '../../../diagnosis/record/past.ts';

/** Returns an informer-style Lister for the recorded objects of one kind, as they were at `atMs`. */
export function recordLister<T extends KubeObject>(record: ClusterRecord, kind: string, atMs: number): Lister<T> {
  const read = (object: Recorded | undefined): T[] => {
    const found = object && record.versionAt(object, atMs);
    return found === undefined ? [] : [found as T];
  };
  const list = (namespace = ''): T[] => objectsAt(record, kind, namespace, atMs).flatMap(read);
  return {
    get size() {
      return list().length;
    },
    get: (name, namespace = '') => read(namedAt(record, { kind, namespace, name }, atMs))[0],
    list,
    byIndex: () => [],
    ownedBy: (uid) => list().filter(({ metadata }) => metadata?.ownerReferences?.some((owner) => owner.uid === uid)),
  };
}
