import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, type FieldError } from '../../meta/field-error.ts';
import { fieldPaths } from '../../meta/fields.ts';
import { nameIsDnsLabel } from '../../meta/names.ts';
import { validateFinalizers, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Namespace, NamespaceStatus } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';

const validateNamespace = (namespace: Namespace): FieldError[] => [
  ...validateObjectMeta(namespace.metadata, false, nameIsDnsLabel),
  ...validateFinalizers(namespace.spec?.finalizers, 'spec.finalizers'),
];

function validateNamespaceStatusUpdate(namespace: Namespace): FieldError[] {
  const errors: FieldError[] = [];
  const phase = namespace.status?.phase ?? '';
  const isDeleting = Boolean(namespace.metadata?.deletionTimestamp);
  if (!isDeleting && phase !== 'Active') {
    errors.push(invalid('status.Phase', phase, "may only be 'Active' if `deletionTimestamp` is empty"));
  }
  if (isDeleting && phase !== 'Terminating') {
    errors.push(invalid('status.Phase', phase, "may only be 'Terminating' if `deletionTimestamp` is not empty"));
  }
  return errors;
}

/** for `/finalize` */
const validateNamespaceFinalize = (namespace: Namespace): FieldError[] =>
  (namespace.spec?.finalizers ?? []).flatMap((name, i) => validateFinalizers([name], `spec.finalizers[${i}]`));

const namespaceFinalizer = 'kubernetes';

/**
 * Adds a label with the namespace's name, so that selectors can match it.
 * The finalizer is not set here but in `prepareForCreate`, because defaulting also runs on every read.
 */
function namespaceDefaults(namespace: Namespace): void {
  const meta = namespace.metadata;
  if (!meta?.name) return;
  meta.labels = { ...meta.labels, 'kubernetes.io/metadata.name': meta.name };
}

function namespaceStatusDefaults(status: NamespaceStatus): void {
  status.phase ||= 'Active';
}

export const namespace = kind<Namespace>({
  group: '',
  version: 'v1',
  plural: 'namespaces',
  returnsDeleted: true,
  validate: validateNamespace,
  validateStatusUpdate: validateNamespaceStatusUpdate,
  validateSubresource: { finalize: validateNamespaceFinalize },
  defaults: namespaceDefaults,
  partDefaults: { NamespaceStatus: namespaceStatusDefaults },
  prepareForCreate(object) {
    // apply the defaults again: with `generateName`, the namespace had no name yet when they first ran
    namespaceDefaults(object);
    object.status = { phase: 'Active' };
    const finalizers = object.spec?.finalizers ?? [];
    if (finalizers.includes(namespaceFinalizer)) return;
    object.spec = { ...object.spec, finalizers: [...finalizers, namespaceFinalizer] };
  },
  prepareForUpdate(object, old) {
    object.status = old.status;
    // Only /finalize changes `spec.finalizers`.
    object.spec = old.spec;
  },
  resetFields: { finalize: ['status'] },
  heldBy: ({ spec }) => (spec?.finalizers ?? []).length > 0,
  markDeleted(object) {
    // a namespace has no grace period
    delete object.metadata?.deletionGracePeriodSeconds;
    object.status = { ...object.status, phase: 'Terminating' };
  },
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.status?.phase ?? '', age(object, nowMs)],
    texts: { Status: 'The status of the namespace' },
  },
  fieldLabels: fieldPaths('metadata.name', 'status.phase'),
});
