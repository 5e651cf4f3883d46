import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';

/**
 * The API server's own access to objects, which bypasses authentication and admission. It is used for RBAC, bootstrap
 * objects and reviews such as TokenReview. Reads return objects in `version`, by default the storage version.
 */
export interface ObjectStore {
  /** lists from the watch cache; throws if it stays unfilled. Never change the objects, because they are shared */
  list(group: string, resource: string, namespace?: string, version?: string): Promise<readonly KubeObject[]>;
  /** reads from the watch cache, which may be outdated, and from the store if the cache lacks the object */
  get(
    group: string,
    resource: string,
    namespace: string,
    name: string,
    version?: string,
  ): Promise<KubeObject | undefined>;
  /** like `get`, but only from the watch cache, which may lack a very new object. Throws if it is not filled yet */
  getCached(group: string, resource: string, namespace: string, name: string): KubeObject | undefined;
  /** like `get`, but the result includes all acknowledged writes */
  getNow(group: string, resource: string, namespace: string, name: string): Promise<KubeObject | undefined>;
  /** waits a short time until the watch cache has all acknowledged writes */
  catchUp?(group: string, resource: string): Promise<unknown>;
  /** returns the resource of a built-in or custom kind */
  infoOfKind?(group: string, version: string, kind: string): ResourceInfo | undefined;
  /** creates the object if the name is free, and returns whether it did */
  ensure(group: string, resource: string, object: KubeObject): Promise<boolean>;
  /** replaces the object or its `status`. Throws StatusError 409 if metadata.resourceVersion is not the current one */
  update(group: string, resource: string, object: KubeObject, subresource?: string): Promise<KubeObject>;
}
