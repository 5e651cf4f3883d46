import { newForbidden } from '../../api/meta/status.ts';
import type { AdmissionPlugin } from '../objects/admission-plugin.ts';
import { groupResourceOf } from '../registry/resource-names.ts';

/** Refuses to create custom resources while their CRD is being deleted. */
export const definitionLifecycle: AdmissionPlugin = {
  name: 'CustomResourceDefinitionLifecycle',
  mutate({ operation, entry, name }) {
    if (operation !== 'CREATE' || !entry.custom?.isTerminating) return;
    const why = 'create not allowed while custom resource definition is terminating';
    throw newForbidden(groupResourceOf(entry), name, why);
  },
};
