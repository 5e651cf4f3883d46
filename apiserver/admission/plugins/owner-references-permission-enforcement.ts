import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { type RequestInfo, resourceRequest } from '../../request/request-info.ts';
import { isFor, refusal } from '../admission.ts';
import { type AdmissionPlugin, type AdmissionRequest } from '../../objects/admission-plugin.ts';

const accessCheck = (more: Partial<RequestInfo>): RequestInfo =>
  resourceRequest('update', { group: '*', version: '*', resource: '*', subresource: 'finalizers', name: '*', ...more });

/** Returns the owner references on which this request newly sets `blockOwnerDeletion`. */
function newBlocking({ object, old }: AdmissionRequest): OwnerReference[] {
  const before = new Map((old?.metadata?.ownerReferences ?? []).map((ref) => [ref.uid, ref]));
  return (object?.metadata?.ownerReferences ?? []).filter(
    (ref) => ref.blockOwnerDeletion && !before.get(ref.uid)?.blockOwnerDeletion,
  );
}

function ownerAccessCheck(store: ObjectStore, ref: OwnerReference, namespace: string): RequestInfo | undefined {
  const { apiVersion, kind, name } = ref;
  const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  const info = store.infoOfKind?.(group, version, kind);
  if (info === undefined) return undefined;
  const scope = info.namespaced ? namespace : '';
  return accessCheck({ group, version, resource: info.resource, namespace: scope, name });
}

/**
 * To change an existing object's owners, a user needs the permission to delete the object. To set `blockOwnerDeletion`,
 * a user needs the permission to update the owner's `finalizers` subresource.
 */
export const ownerReferencesPermissionEnforcement = (store: ObjectStore, authorizer: Authorizer): AdmissionPlugin => ({
  name: 'OwnerReferencesPermissionEnforcement',
  async validate(request) {
    const { operation, object, old, user, entry, namespace, name, subresource } = request;
    if (operation === 'DELETE' || object === undefined || user === undefined) return;
    if (isFor(request, '', 'pods') && subresource === 'status') return;
    if (semanticEqual(object.metadata?.ownerReferences, old?.metadata?.ownerReferences)) return;
    const { group, version, resource } = entry.info;
    if (operation === 'UPDATE') {
      const info = accessCheck({ verb: 'delete', group, version, resource, subresource, namespace, name });
      const { allowed, reason } = await authorizer.authorize(user, info);
      if (!allowed) throw refusal(request, `cannot set an ownerRef on a resource you can't delete: ${reason}, <nil>`);
    }
    const blocking = newBlocking(request);
    if (blocking.length === 0 || (await authorizer.authorize(user, accessCheck({}))).allowed) return;
    for (const ref of blocking) {
      const info = ownerAccessCheck(store, ref, namespace);
      if (info === undefined) {
        const why = `cannot find RESTMapping for APIVersion ${ref.apiVersion} Kind ${ref.kind}`;
        throw refusal(request, `cannot set blockOwnerDeletion in this case because ${why}`);
      }
      const { allowed, reason } = await authorizer.authorize(user, info);
      if (allowed) continue;
      const why = "an ownerReference refers to a resource you can't set finalizers on";
      throw refusal(request, `cannot set blockOwnerDeletion if ${why}: ${reason}, <nil>`);
    }
  },
});
