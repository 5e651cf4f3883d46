import { isConditionTrue } from '../../meta/conditions.ts';
import { nameOf } from '../../columns/cell-text.ts';
import { cleanupFinalizer, withCondition } from '../../crd/definition-status.ts';
import { definitionWarnings } from '../../crd/definition-warnings.ts';
import {
  validateDefinition,
  validateDefinitionStatusUpdate,
  validateDefinitionUpdate,
} from '../../crd/validate-definition.ts';
import type { CustomResourceDefinition, CustomResourceDefinitionSpec } from '../../types/apiextensions-v1.ts';
import { kind } from '../kind.ts';

const deletionPending = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionPending',
  message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
} as const;

/** Adds the storage version to `storedVersions`. Only a storage migration removes versions from that list. */
function recordStorageVersion(object: CustomResourceDefinition): void {
  const storage = object.spec.versions?.find((version) => version.storage)?.name;
  const status = { ...object.status };
  if (storage !== undefined && !status.storedVersions?.includes(storage)) {
    status.storedVersions = [...(status.storedVersions ?? []), storage];
  }
  object.status = status;
}

function customResourceDefinitionDefaults(definition: Partial<CustomResourceDefinition>): void {
  const { spec } = definition;
  if (spec === undefined) return;
  const names = (spec.names ??= { kind: '', plural: '' });
  if (!names.singular) names.singular = names.kind.toLowerCase();
  if (!names.listKind && names.kind) names.listKind = `${names.kind}List`;
  spec.conversion ??= { strategy: 'None' };
  const service = spec.conversion.webhook?.clientConfig?.service;
  if (service !== undefined) service.port ??= 443;
  const stored = spec.versions?.find((version) => version.storage)?.name;
  if (stored !== undefined && !definition.status?.storedVersions?.length) {
    definition.status = { ...definition.status, storedVersions: [stored] };
  }
}

export const customResourceDefinition = kind<CustomResourceDefinition>({
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  storage: 'apiextensions.k8s.io/customresourcedefinitions',
  storageVersion: 'apiextensions.k8s.io/v1beta1',
  generationOf: ['spec'],
  unconditionalUpdate: false,
  returnsDeleted: true,
  validate: validateDefinition,
  validateUpdate: validateDefinitionUpdate,
  validateStatusUpdate: validateDefinitionStatusUpdate,
  warnings: definitionWarnings,
  defaults: customResourceDefinitionDefaults,
  prepareForCreate(object) {
    object.status = {};
    recordStorageVersion(object);
  },
  prepareForUpdate(object, old) {
    object.status = structuredClone(old.status);
    recordStorageVersion(object);
  },
  /** Adds the cleanup finalizer. A controller deletes the custom objects and then removes the finalizer. */
  markDeleted(object, old) {
    // Unlike other kinds, a CRD keeps its generation, has no grace period and ignores the propagation policy.
    const finalizers = [...new Set(old.metadata?.finalizers).add(cleanupFinalizer)];
    const deletionTimestamp = object.metadata?.deletionTimestamp ?? '';
    object.metadata = { ...old.metadata, finalizers, deletionTimestamp };
    object.status = withCondition(object.status, deletionPending, deletionTimestamp);
  },
  columns: {
    cells(object) {
      const { group, names, scope, versions } = (object.spec ?? {}) as Partial<CustomResourceDefinitionSpec>;
      const served = versions?.filter((version) => version.served) ?? [];
      return [
        nameOf(object),
        scope ?? '',
        served
          .map(({ name, storage }) => (storage ? `${name}(storage)` : name))
          .toSorted()
          .join(','),
        object.metadata?.creationTimestamp ?? '',
        group ?? '',
        names?.kind ?? '',
        names?.shortNames?.join(',') ?? '',
        isConditionTrue(object, 'Established'),
      ];
    },
    texts: {
      Scope: 'Cluster/Namespaced',
      Versions: 'Served versions',
      Group: 'API group',
      Kind: 'CustomResource kind',
      ShortNames: 'Short names',
      Established: 'Established status',
    },
  },
});
