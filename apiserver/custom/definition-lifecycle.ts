import { newForbidden } from '../../api/meta/status.ts';
import type { AdmissionPlugin } from '../objects/admission-plugin.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { groupResourceOf } from '../registry/resource-names.ts';

const why = 'create not allowed while custom resource definition is terminating';

/** Refuses to create custom resources while their CRD is being deleted. */
export const definitionLifecycle: AdmissionPlugin = {
  name: 'CustomResourceDefinitionLifecycle',
  mutate({ operation, entry, name }) {
    if (operation !== 'CREATE' || !entry.custom?.isTerminating) return;
    throw newForbidden(groupResourceOf(entry), name, why);
  },
};

/**
 * Checks the CRD again at the end of admission. It may have been deleted while the request waited for a webhook, and
 * the object would then reappear with the next CRD of that name.
 */
export const definitionRecheck = (objects: ObjectStore): AdmissionPlugin => ({
  name: 'CustomResourceDefinitionRecheck',
  async validate({ operation, entry, name }) {
    const known = entry.custom?.definition.metadata;
    if (operation !== 'CREATE' || !known) return;
    const latest = await objects.get('apiextensions.k8s.io', 'customresourcedefinitions', '', known.name ?? '');
    if (latest?.metadata?.uid !== known.uid || latest?.metadata?.deletionTimestamp)
      throw newForbidden(groupResourceOf(entry), name, why);
  },
});
