import { ObjectCache } from '../../../client/lister.ts';
import type { KubeObject, Lister, ResourceRef } from '../../../client/types.ts';
import { clusterListers, type ClusterListers } from '../cache/cluster-listers.ts';

/** Objects of all kinds, for a scheduler without an API server. */
export class StoredObjects {
  readonly #byResource = new Map<string, ObjectCache<KubeObject>>();

  add<T extends KubeObject>(ref: ResourceRef<T> | ResourceRef, ...objects: readonly T[]): void {
    for (const object of objects) this.#of(ref).set(object);
  }

  lister<T extends KubeObject>(ref: ResourceRef<T>): Lister<T> {
    return this.#of(ref) as unknown as Lister<T>;
  }

  get listers(): ClusterListers {
    return clusterListers((ref) => this.lister(ref));
  }

  #of({ resource }: ResourceRef): ObjectCache<KubeObject> {
    return this.#byResource.getOrInsertComputed(resource, () => new ObjectCache<KubeObject>());
  }
}
