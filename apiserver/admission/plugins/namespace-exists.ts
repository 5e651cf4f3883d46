import { newNotFound } from '../../../api/meta/status.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';
import { isNamespaceObject } from '../matching.ts';

const resource = { group: '', resource: 'namespaces' };

/** Refuses writes in missing namespaces, like NamespaceLifecycle. */
export const namespaceExists = (store: ObjectStore): AdmissionPlugin => ({
  name: 'NamespaceExists',
  async validate({ namespace, entry }) {
    if (namespace === '' || isNamespaceObject(entry)) return;
    if ((await store.get('', 'namespaces', '', namespace)) === undefined) throw newNotFound(resource, namespace);
  },
});

/** Creates a missing namespace when the first object is created in it. */
export const namespaceAutoProvision = (store: ObjectStore): AdmissionPlugin => ({
  name: 'NamespaceAutoProvision',
  async mutate({ operation, namespace, entry, dryRun }) {
    if (operation !== 'CREATE' || dryRun || namespace === '' || isNamespaceObject(entry)) return;
    if ((await store.get('', 'namespaces', '', namespace)) !== undefined) return;
    const made = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } };
    await store.ensure('', 'namespaces', made);
  },
});
