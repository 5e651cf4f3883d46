import { newNotFound } from '../../../api/meta/status.ts';
import type { Namespace } from '../../../api/types/core-v1.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';
import { refusal } from '../admission.ts';
import { isNamespaceObject } from '../matching.ts';

const immortal: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public']);

const isActive = (found: Namespace | undefined): boolean =>
  found !== undefined && found.metadata?.deletionTimestamp === undefined && found.status?.phase !== 'Terminating';

/** Refuses to create objects in a missing or terminating namespace, and to delete the `immortal` namespaces. */
export const namespaceLifecycle = (store: ObjectStore): AdmissionPlugin => ({
  name: 'NamespaceLifecycle',
  async mutate(request) {
    const { operation, entry, namespace, name } = request;
    if (operation === 'DELETE' && isNamespaceObject(entry) && immortal.has(name)) {
      throw refusal(request, 'this namespace may not be deleted');
    }
    if (operation !== 'CREATE' || !entry.info.namespaced) return;
    if (isActive(await store.get('', 'namespaces', '', namespace))) return;
    // the cache may still show an earlier namespace of this name, and controllers do not retry after this refusal
    const found = await store.getNow('', 'namespaces', '', namespace);
    if (found === undefined) throw newNotFound({ group: '', resource: 'namespaces' }, namespace);
    if (isActive(found)) return;
    const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
    const error = refusal(request, why);
    const message = `namespace ${namespace} is being terminated`;
    const causes = [{ reason: 'NamespaceTerminating', message, field: 'metadata.namespace' }];
    error.status.details = { ...error.status.details, causes };
    throw error;
  },
});
