/** Validation that is shared by PodGroups and the PodGroup templates of a Workload. */
import { deepEqual } from '../../meta/deep-equal.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { fieldImmutable } from '../../meta/object-meta.ts';
import type { DisruptionMode, PodGroupSchedulingPolicy, PodGroupSpec } from '../../types/scheduling-v1beta1.ts';
import { dnsSubdomain } from '../../validation/field-checks.ts';

const priorityMax = 1_000_000_000;

/** Validates an immutable field: checks its value on create, and refuses any change on update. */
export function validateFixed<T extends object, K extends keyof T & string>(
  object: T,
  old: T | undefined,
  key: K,
  path: string,
  validate: (value: NonNullable<T[K]>, at: string) => FieldError[],
): FieldError[] {
  const at = `${path}.${key}`;
  const value = object[key];
  if (old !== undefined) return deepEqual(value, old[key]) ? [] : [invalid(at, null, fieldImmutable)];
  return value === undefined || value === null ? [] : validate(value, at);
}

/** Checks that exactly one of the fields in `members` is set. */
export function validateUnion(value: object | undefined, members: readonly string[], path: string): FieldError[] {
  const fields = (value ?? {}) as Record<string, object | null | undefined>;
  const set = members.filter((name) => {
    const field = fields[name];
    return Array.isArray(field) ? field.length > 0 : field !== undefined && field !== null;
  });
  const all = members.map((name) => `\`${name}\``).join(', ');
  if (set.length === 0) return [invalid(path, '', `must specify one of: ${all}`)];
  return set.length === 1 ? [] : [invalid(path, `{${set.join(', ')}}`, `must specify exactly one of: ${all}`)];
}

function validateMinCount(minCount: number | undefined, path: string): FieldError[] {
  if (!minCount) return [required(path)];
  return minCount < 1 ? [invalid(path, minCount, 'must be greater than or equal to 1')] : [];
}

/** Only `gang.minCount` may change. */
function validatePolicy(
  policy: PodGroupSchedulingPolicy | undefined,
  old: PodGroupSchedulingPolicy | undefined,
  path: string,
): FieldError[] {
  const errors = old !== undefined && deepEqual(policy, old) ? [] : validateUnion(policy, ['basic', 'gang'], path);
  if (old !== undefined) {
    if ((policy?.basic === undefined) !== (old.basic === undefined)) {
      errors.push(invalid(`${path}.basic`, null, fieldImmutable));
    }
    if ((policy?.gang === undefined) !== (old.gang === undefined)) {
      const why = old.gang === undefined ? 'field cannot be set once created' : 'field cannot be cleared once set';
      return [...errors, invalid(`${path}.gang`, null, why)];
    }
  }
  return policy?.gang === undefined
    ? errors
    : [...errors, ...validateMinCount(policy.gang.minCount, `${path}.gang.minCount`)];
}

type Group = Pick<PodGroupSpec, 'schedulingPolicy' | 'disruptionMode' | 'priorityClassName' | 'priority'>;

/** `old` is the stored version of the group; undefined on create. */
export const validateGroup = (group: Group, old: Group | undefined, path: string): FieldError[] => [
  ...validatePolicy(group.schedulingPolicy, old?.schedulingPolicy, `${path}.schedulingPolicy`),
  ...validateFixed(group, old, 'disruptionMode', path, (mode: DisruptionMode, at) =>
    validateUnion(mode, ['single', 'all'], at),
  ),
  ...validateFixed(group, old, 'priorityClassName', path, (name, at) => (name === '' ? [] : dnsSubdomain(at, name))),
  ...validateFixed(group, old, 'priority', path, (priority, at) =>
    priority > priorityMax ? [invalid(at, priority, `must be less than or equal to ${priorityMax}`)] : [],
  ),
];
