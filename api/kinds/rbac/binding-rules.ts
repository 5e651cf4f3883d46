/** Rules that RoleBindings and ClusterRoleBindings share. */
import { age, nameOf } from '../../columns/cell-text.ts';
import { fieldImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Columns } from '../../columns/columns.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsPathSegment } from '../../meta/names.ts';
import type { ClusterRoleBinding, RoleBinding, Subject } from '../../types/rbac-v1.ts';
import { dnsSubdomain, pathSegment } from '../../validation/field-checks.ts';

type Binding = RoleBinding | ClusterRoleBinding;

const rbacGroup = 'rbac.authorization.k8s.io';

/** Defaults `roleRef.apiGroup` to the RBAC group, which all roles belong to. */
function bindingDefaults(binding: Binding): void {
  if (binding.roleRef && !binding.roleRef.apiGroup) binding.roleRef.apiGroup = rbacGroup;
}

/** Defaults `apiGroup` for users and groups. Service accounts need no default: their API group is the empty string. */
function subjectDefaults(subject: Subject): void {
  if (!subject.apiGroup && (subject.kind === 'User' || subject.kind === 'Group')) subject.apiGroup = rbacGroup;
}

function validateRoleRef({ roleRef }: Binding, kinds: readonly string[]): FieldError[] {
  const errors: FieldError[] = [];
  const { apiGroup = '', kind, name } = roleRef ?? { kind: '', name: '' };
  if (apiGroup !== rbacGroup) errors.push(notSupported('roleRef.apiGroup', apiGroup, [rbacGroup]));
  if (!kinds.includes(kind)) errors.push(notSupported('roleRef.kind', kind, kinds));
  return [...errors, ...pathSegment('roleRef.name', name)];
}

/** Kind of subject → the API group that it must name. */
const subjectGroups: Readonly<Record<string, string>> = { ServiceAccount: '', User: rbacGroup, Group: rbacGroup };

function validateSubject(subject: Subject, namespaced: boolean, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (!subject.name) errors.push(required(`${path}.name`));
  const group = Object.hasOwn(subjectGroups, subject.kind) ? subjectGroups[subject.kind] : undefined;
  if (group === undefined) {
    return [...errors, notSupported(`${path}.kind`, subject.kind, Object.keys(subjectGroups))];
  }
  if (subject.kind === 'ServiceAccount') {
    if (subject.name) errors.push(...dnsSubdomain(`${path}.name`, subject.name));
    if (!namespaced && !subject.namespace) errors.push(required(`${path}.namespace`));
  }
  if ((subject.apiGroup ?? '') !== group) errors.push(notSupported(`${path}.apiGroup`, subject.apiGroup, [group]));
  return errors;
}

function validateBinding(binding: Binding, namespaced: boolean): FieldError[] {
  return [
    ...validateObjectMeta(binding.metadata, namespaced, nameIsPathSegment),
    ...validateRoleRef(binding, namespaced ? ['Role', 'ClusterRole'] : ['ClusterRole']),
    ...(binding.subjects ?? []).flatMap((subject, i) => validateSubject(subject, namespaced, `subjects[${i}]`)),
  ];
}

/** `roleRef` is immutable. To change it, clients must delete and recreate the binding. */
function validateSameRole(binding: Binding, old: Binding): FieldError[] {
  const { roleRef: now } = binding;
  const { roleRef: before } = old;
  const same = now?.apiGroup === before?.apiGroup && now?.kind === before?.kind && now?.name === before?.name;
  return same ? [] : [invalid('roleRef', now, fieldImmutable)];
}

/** Returns the validation and the defaults of a kind of binding. */
export const bindingRules = ({ namespaced }: { namespaced: boolean }) => ({
  validate: (binding: Binding): FieldError[] => validateBinding(binding, namespaced),
  validateUpdate: (binding: Binding, old: Binding): FieldError[] => [
    ...validateBinding(binding, namespaced),
    ...validateSameRole(binding, old),
  ],
  defaults: bindingDefaults,
  partDefaults: { Subject: subjectDefaults },
});

const subjectNames = (subjects: readonly Subject[] | undefined, kind: string): string =>
  (subjects ?? [])
    .filter((subject) => subject.kind === kind)
    .map((s) => (kind === 'ServiceAccount' ? `${s.namespace ?? ''}/${s.name}` : s.name))
    .join(', ');

/** `kind` is the name that appears in the column descriptions. */
export const bindingColumns = (kind: 'roleBinding' | 'clusterRoleBinding'): Columns<Binding> => ({
  cells: (object, nowMs) => [
    nameOf(object),
    `${object.roleRef?.kind}/${object.roleRef?.name}`,
    age(object, nowMs),
    subjectNames(object.subjects, 'User'),
    subjectNames(object.subjects, 'Group'),
    subjectNames(object.subjects, 'ServiceAccount'),
  ],
  texts: {
    Role: [kind === 'roleBinding' ? 'rbac.v1.RoleBinding' : 'rbac.v1.ClusterRoleBinding', 'roleRef'],
    Users: `Users in the ${kind}`,
    Groups: `Groups in the ${kind}`,
    ServiceAccounts: `ServiceAccounts in the ${kind}`,
  },
});
