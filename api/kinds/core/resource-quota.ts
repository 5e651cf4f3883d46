import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { fieldImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { compareQuantities, parseQuantity } from '../../meta/quantity.ts';
import type { ResourceQuota, ResourceQuotaSpec, ScopedResourceSelectorRequirement } from '../../types/core-v1.ts';
import { isQuotaResource, validateQuotaResourceName } from '../../validation/resource-names.ts';
import { validateQuantityValue } from '../../validation/resources.ts';
import { kind } from '../kind.ts';

const podResources = ['pods', 'cpu', 'memory', 'limits.cpu', 'limits.memory', 'requests.cpu', 'requests.memory'];
const claimResources = ['persistentvolumeclaims', 'requests.storage'];

/** Scope → the resources that it can count. */
const scopes: Readonly<Record<string, readonly string[]>> = {
  Terminating: podResources,
  NotTerminating: podResources,
  BestEffort: ['pods'],
  NotBestEffort: podResources,
  PriorityClass: podResources,
  CrossNamespacePodAffinity: podResources,
  VolumeAttributesClass: claimResources,
};
const conflictingScopes = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const;
/** scopes that take no values, so a selector must use them with the operator `Exists` */
const plainScopes = new Set([
  'BestEffort',
  'NotBestEffort',
  'Terminating',
  'NotTerminating',
  'CrossNamespacePodAffinity',
]);

type Quantities = Record<string, string> | undefined;

const validateQuantities = (list: Quantities, path: string): FieldError[] =>
  Object.entries(list ?? {}).flatMap(([name, value]) => [
    ...validateQuotaResourceName(name, `${path}[${name}]`),
    ...validateQuantityValue(name, value, `${path}[${name}]`),
  ]);

/** Returns the quota's resources that this scope does not support. */
const unsupportedResources = (scope: string, hard: Quantities): string[] =>
  Object.keys(hard ?? {})
    .sort()
    .filter((name) => isQuotaResource(name) && Object.hasOwn(scopes, scope) && !scopes[scope]?.includes(name));

const countConflicts = (list: readonly string[]): number =>
  conflictingScopes.filter((pair) => pair.every((scope) => list.includes(scope))).length;

function validateScopes(spec: ResourceQuotaSpec): FieldError[] {
  const list = spec.scopes ?? [];
  const refuse = (why: string): FieldError => invalid('spec.scopes', list, why);
  return [
    ...list.flatMap((scope) => [
      ...(Object.hasOwn(scopes, scope) ? [] : [refuse('unsupported scope')]),
      ...unsupportedResources(scope, spec.hard).map(() => refuse('unsupported scope applied to resource')),
    ]),
    ...Array.from({ length: countConflicts(list) }, () => refuse('conflicting scopes')),
  ];
}

function validateRequirement(requirement: ScopedResourceSelectorRequirement, path: string): FieldError[] {
  const { scopeName, operator, values = [] } = requirement;
  const errors: FieldError[] = [];
  if (plainScopes.has(scopeName) && operator !== 'Exists') {
    const why =
      "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, " +
      'ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity';
    errors.push(invalid(`${path}.operator`, operator ?? '', why));
  }
  if (operator === 'In' || operator === 'NotIn') {
    const why = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
    if (values.length === 0) errors.push(required(`${path}.values`, why));
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const why = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
    if (values.length > 0) errors.push(invalid(`${path}.values`, values, why));
  } else errors.push(invalid(`${path}.operator`, operator ?? '', 'not a valid selector operator'));
  return errors;
}

function validateScopeSelector(spec: ResourceQuotaSpec): FieldError[] {
  const at = 'spec.scopeSelector.matchExpressions';
  const list = spec.scopeSelector?.matchExpressions ?? [];
  const errors = list.flatMap((requirement) => [
    ...(Object.hasOwn(scopes, requirement.scopeName)
      ? []
      : [invalid(`${at}.scopeName`, requirement.scopeName ?? '', 'unsupported scope')]),
    ...unsupportedResources(requirement.scopeName, spec.hard).map(() =>
      invalid(at, spec.scopeSelector, 'unsupported scope applied to resource'),
    ),
    ...validateRequirement(requirement, at),
  ]);
  const conflicts = countConflicts(list.map(({ scopeName }) => scopeName));
  // like kube-apiserver, report `spec.scopes` as the invalid value, although the conflict is in the selector
  return [...errors, ...Array.from({ length: conflicts }, () => invalid(at, spec.scopes, 'conflicting scopes'))];
}

const validateSpec = (spec: ResourceQuotaSpec): FieldError[] => [
  ...validateQuantities(spec.hard, 'spec.hard'),
  ...validateScopes(spec),
  ...validateScopeSelector(spec),
];

const validateResourceQuota = (quota: ResourceQuota): FieldError[] => [
  ...validateObjectMeta(quota.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(quota.spec ?? {}),
];

function validateResourceQuotaUpdate(quota: ResourceQuota, old: ResourceQuota): FieldError[] {
  const now = new Set(quota.spec?.scopes);
  const before = new Set(old.spec?.scopes);
  const same = now.size === before.size && [...now].every((scope) => before.has(scope));
  return [
    ...validateSpec(quota.spec ?? {}),
    ...(same ? [] : [invalid('spec.scopes', quota.spec?.scopes, fieldImmutable)]),
  ];
}

const validateResourceQuotaStatusUpdate = (quota: ResourceQuota): FieldError[] => [
  ...validateQuantities(quota.status?.hard, 'status.hard'),
  ...validateQuantities(quota.status?.used, 'status.used'),
];

/** Warns if a quota sets a higher value for a resource's requests than for its limits. */
function quotaWarnings(object: ResourceQuota): string[] {
  const hard = object.spec?.hard ?? {};
  return ['cpu', 'memory', 'storage', 'ephemeral-storage'].flatMap((name) => {
    const limit = hard[`limits.${name}`];
    const bare = name === 'cpu' || name === 'memory' ? hard[name] : undefined;
    const [key, request] =
      hard[`requests.${name}`] === undefined ? [name, bare] : [`requests.${name}`, hard[`requests.${name}`]];
    if (request === undefined || limit === undefined) return [];
    if (compareQuantities(parseQuantity(request), parseQuantity(limit)) <= 0) return [];
    return [`ResourceQuota ${key} (${request}) should be less than limits.${name} (${limit})`];
  });
}

const quotaText = (quota: ResourceQuota, limits: boolean): string =>
  Object.keys(quota.status?.hard ?? {})
    .sort()
    .filter((name) => name.startsWith('limits.') === limits)
    .map((name) => `${name}: ${quota.status?.used?.[name] ?? '0'}/${quota.status?.hard?.[name] ?? '0'}`)
    .join(', ');

export const resourceQuota = kind<ResourceQuota>({
  group: '',
  version: 'v1',
  plural: 'resourcequotas',
  returnsDeleted: true,
  validate: validateResourceQuota,
  validateUpdate: validateResourceQuotaUpdate,
  validateStatusUpdate: validateResourceQuotaStatusUpdate,
  warnings: (object, old) => (old === undefined ? quotaWarnings(object) : []),
  prepareForCreate(object) {
    object.status = {};
  },
  columns: {
    cells: (object, nowMs) => [nameOf(object), quotaText(object, false), quotaText(object, true), age(object, nowMs)],
    texts: {
      Request: 'Request represents a minimum amount of cpu/memory that a container may consume.',
      Limit:
        'Limits control the maximum amount of cpu/memory that a container may use independent of contention on the node.',
    },
  },
});
