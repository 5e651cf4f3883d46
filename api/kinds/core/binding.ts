import { notSupported, required, type FieldError } from '../../meta/field-error.ts';
import type { Binding } from '../../types/core-v1.ts';
import { dnsSubdomain } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

export function validateBinding({ target }: Binding): FieldError[] {
  const { kind = '', name = '' } = target ?? {};
  return [
    ...(kind === '' || kind === 'Node' ? [] : [notSupported('target.kind', kind, ['Node', '<empty>'])]),
    ...(name === '' ? [required('target.name')] : dnsSubdomain('target.name', name)),
  ];
}

/** A request that assigns a pod to a node. */
export const binding = kind<Binding>({
  group: '',
  version: 'v1',
  plural: 'bindings',
  stored: false,
  validate: validateBinding,
});
