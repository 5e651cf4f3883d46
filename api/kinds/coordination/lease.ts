import { age, nameOf } from '../../columns/cell-text.ts';
import { forbidden, invalid, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Lease } from '../../types/coordination-v1.ts';
import { kind } from '../kind.ts';
import { validateStrategy } from './lease-strategy.ts';

function validateSpec(lease: Lease): FieldError[] {
  const { leaseDurationSeconds: duration, leaseTransitions: transitions, strategy, preferredHolder } = lease.spec ?? {};
  const errors: FieldError[] = [];
  if (duration !== undefined && duration <= 0) {
    errors.push(invalid('spec.leaseDurationSeconds', duration, 'must be greater than 0'));
  }
  errors.push(...validateNonnegative(transitions, 'spec.leaseTransitions'));
  if (strategy !== undefined) errors.push(...validateStrategy(strategy));
  if (preferredHolder && !strategy) {
    errors.push(forbidden('spec.preferredHolder', 'may only be specified if `strategy` is defined'));
  }
  return errors;
}

const validateLease = (lease: Lease): FieldError[] => [
  ...validateObjectMeta(lease.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(lease),
];

export const lease = kind<Lease>({
  group: 'coordination.k8s.io',
  version: 'v1',
  plural: 'leases',
  unconditionalUpdate: false,
  createOnUpdate: true,
  validate: validateLease,
  validateUpdate: validateSpec,
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.spec?.holderIdentity ?? '', age(object, nowMs)],
    texts: { Holder: ['coordination.v1.LeaseSpec', 'holderIdentity'] },
  },
});
