/** Validates CustomResourceDefinitions and reports the same errors as Kubernetes' apiextensions server. */
import { isConditionTrue } from '../meta/conditions.ts';
import { memoized } from '../../base/memoized.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { forbidden, invalid, required, type FieldError } from '../meta/field-error.ts';
import { isDns1035Label, isDns1123Subdomain, nameIsDnsSubdomain, type NameCheck } from '../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../meta/object-meta.ts';
import type { CustomResourceDefinition, CustomResourceDefinitionVersion } from '../types/apiextensions-v1.ts';
import { each, joinedMessages, oneOf } from '../validation/field-checks.ts';
import { hasKnownReviewVersion } from '../validation/webhook-client.ts';
import { validateApproval } from './approval.ts';
import { checkRules } from './rule-check.ts';
import { CostCheck } from './rule-cost.ts';
import { schemasWithin, validations, type SchemaProps } from './schema-props.ts';
import { isCaBundle, validateConversion } from './validate-conversion.ts';
import { validateDefaults } from './validate-defaults.ts';
import { requiredNames, validateNames } from './validate-names.ts';
import { validateSchema } from './validate-schema.ts';
import { structuralObstacle, validateStructural } from './validate-structural.ts';
import {
  validateColumn,
  validateDeprecation,
  validateSelectableFields,
  validateSubresources,
} from './validate-version.ts';

type Definition = CustomResourceDefinition;
type Version = CustomResourceDefinitionVersion;

const schemaOfVersion = (version: Version): SchemaProps | undefined =>
  version.schema?.openAPIV3Schema as SchemaProps | undefined;

/** An omitted `spec.versions` decodes to null; this replaces it with an empty list. */
const withVersions = (definition: Definition): Definition => {
  const versions = (definition.spec.versions as Version[] | null) ?? [];
  return { ...definition, spec: { ...definition.spec, versions } };
};

export function validateDefinition(written: Definition): FieldError[] {
  const definition = withVersions(written);
  const { spec, metadata } = definition;
  const wanted = `${spec.names.plural}.${spec.group}`;
  const nameCheck: NameCheck = (name, prefix) => [
    ...nameIsDnsSubdomain(name, prefix),
    ...(name === wanted ? [] : ['must be spec.names.plural+"."+spec.group']),
  ];
  return [
    ...validateObjectMeta(metadata, false, nameCheck),
    ...validateSpec(definition, undefined),
    ...validateStatus(definition),
    ...validateStoredVersions(definition),
    ...validateApproval(definition, undefined),
    ...validatePreserve(definition, undefined),
  ];
}

export function validateDefinitionUpdate(written: Definition, old: Definition): FieldError[] {
  const definition = withVersions(written);
  const { spec } = definition;
  const isEstablished = isConditionTrue(old, 'Established');
  return [
    ...validateSpec(definition, old),
    ...(isEstablished ? validateImmutable(spec.scope, old.spec.scope, 'spec.scope') : []),
    ...(isEstablished ? validateImmutable(spec.names.kind, old.spec.names.kind, 'spec.names.kind') : []),
    ...validateImmutable(spec.group, old.spec.group, 'spec.group'),
    ...validateImmutable(spec.names.plural, old.spec.names.plural, 'spec.names.plural'),
    ...validateStatus(definition),
    ...validateStoredVersions(definition),
    ...validateApproval(definition, old),
    ...validatePreserve(definition, old),
  ];
}

export const validateDefinitionStatusUpdate = (definition: Definition): FieldError[] => validateStatus(definition);

const validateStatus = ({ status }: Definition): FieldError[] =>
  status?.acceptedNames === undefined ? [] : validateNames(status.acceptedNames, 'status.acceptedNames');

function validateSpec(definition: Definition, old: Definition | undefined): FieldError[] {
  const { spec } = definition;
  return [
    ...validateGroup(spec.group),
    ...oneOf('spec.scope', spec.scope, ['Cluster', 'Namespaced']),
    ...spec.versions.flatMap((version, i) =>
      schemaOfVersion(version) === undefined ? [required(`spec.versions[${i}].schema.openAPIV3Schema`)] : [],
    ),
    ...validateVersions(definition, old),
    ...requiredNames(spec.names, 'spec.names'),
    ...validateNames(spec.names, 'spec.names'),
    ...validateShared(definition, old),
    ...validateConverting(definition, old),
  ];
}

function validateGroup(group: string): FieldError[] {
  if (!group) return [required('spec.group')];
  const messages = isDns1123Subdomain(group);
  if (messages.length > 0) return [invalid('spec.group', group, messages.join(','))];
  return group.includes('.') ? [] : [invalid('spec.group', group, 'should be a domain with at least one dot')];
}

/**
 * True if a field is equal in all versions. Kubernetes' internal form moves such a field directly under `spec`, so
 * errors name a path such as `spec.subresources`.
 */
const isShared = (versions: readonly Version[], field: keyof Version): boolean =>
  versions.every((version) => deepEqual(version[field] ?? null, versions[0]?.[field] ?? null));

/** Returns the versions in the form used in error messages, without their long schemas. */
const goVersions = (versions: readonly Version[]): object[] | null =>
  versions.length === 0
    ? null
    : versions.map(({ name, served, storage }) => ({ Name: name, Served: served, Storage: storage }));

function validateVersions({ spec: { versions } }: Definition, old: Definition | undefined): FieldError[] {
  const differs = memoized(Infinity, (field: keyof Version) => !isShared(versions, field));
  const errors = each(versions, 'spec.versions', (version, path) => [
    ...joinedMessages(`${path}.name`, version.name, isDns1035Label(version.name)),
    ...validateDeprecation(version, path),
    ...(differs('schema') ? validateVersionSchema(version, `${path}.schema`, versions, old) : []),
    ...(differs('subresources') ? validateSubresources(version.subresources, `${path}.subresources`) : []),
    ...(differs('additionalPrinterColumns') ? validateColumns(version, path) : []),
    ...(differs('selectableFields') ? validateSelectable(version, path, old) : []),
  ]);
  const names = versions.map(({ name }) => name);
  if (new Set(names).size < names.length) {
    errors.push(invalid('spec.versions', goVersions(versions), 'must contain unique version names'));
  }
  if (versions.filter(({ storage }) => storage).length !== 1) {
    const why = 'must have exactly one version marked as storage version';
    errors.push(invalid('spec.versions', goVersions(versions), why));
  }
  const [first = ''] = names;
  if (first !== '') errors.push(...joinedMessages('spec.version', first, isDns1035Label(first)));
  return errors;
}

const validateColumns = (version: Version, path: string): FieldError[] =>
  each(version.additionalPrinterColumns, `${path}.additionalPrinterColumns`, validateColumn);

function validateSelectable(version: Version, path: string, old: Definition | undefined): FieldError[] {
  const { selectableFields = [] } = version;
  const schema = schemaOfVersion(version);
  if (selectableFields.length === 0 || schema === undefined) return [];
  const before = old?.spec.versions.find(({ name }) => name === version.name)?.selectableFields;
  const isOld = deepEqual(before, selectableFields);
  return validateSelectableFields(selectableFields, schema, `${path}.selectableFields`, isOld);
}

/** Validates the fields that are equal in all versions. Each is checked once, not once per version. */
function validateShared({ spec: { versions } }: Definition, old: Definition | undefined): FieldError[] {
  const [version] = versions;
  if (version === undefined) return [];
  return [
    ...(isShared(versions, 'schema') ? validateVersionSchema(version, 'spec.validation', versions, old) : []),
    ...(isShared(versions, 'subresources') ? validateSubresources(version.subresources, 'spec.subresources') : []),
    ...(isShared(versions, 'additionalPrinterColumns') ? validateColumns(version, 'spec') : []),
    ...(isShared(versions, 'selectableFields') ? validateSelectable(version, 'spec', old) : []),
  ];
}

const rootFields =
  'Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern MaxItems ' +
  'MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields XValidations';
const rootKeys: ReadonlySet<string> = new Set([
  ...rootFields.split(' ').map((name) => name.charAt(0).toLowerCase() + name.slice(1)),
  'x-kubernetes-preserve-unknown-fields',
  validations,
]);

const hasStatus = (version: Version | undefined): boolean => version?.subresources?.status !== undefined;

function validateVersionSchema(
  version: Version,
  path: string,
  versions: readonly Version[],
  old: Definition | undefined,
): FieldError[] {
  const schema = schemaOfVersion(version);
  if (schema === undefined) return [];
  const at = `${path}.openAPIV3Schema`;
  const before = (name: string): Version | undefined => old?.spec.versions.find((each) => each.name === name);
  const withStatus = (path === 'spec.validation' ? versions : [version]).filter(hasStatus);
  const errors = withStatus.length > 0 ? validateStatusRoot(schema, at) : [];
  // Accept an unchanged schema, even if validation has become stricter since the schema was stored. But if this update
  // adds the status subresource, the schema's root must meet the rules for that subresource.
  if (deepEqual(before(version.name)?.schema, version.schema))
    return withStatus.every(({ name }) => hasStatus(before(name))) ? [] : errors;
  if (schema.nullable) errors.push(forbidden(`${at}.nullable`, 'nullable cannot be true at the root'));
  const obstacle = structuralObstacle(schema);
  let found: FieldError[] = [];
  if (obstacle === undefined) {
    found = validateStructural(schema, at);
    if (found.length === 0) found = validateDefaults(schema, at);
  }
  errors.push(...found);
  const isSound = obstacle === undefined && found.length === 0;
  const costs = new CostCheck(schema, rulesOf(old));
  errors.push(...validateSchema(schema, at, isSound ? checkRules(costs) : undefined));
  if (errors.length === 0 && obstacle !== undefined) errors.push(invalid(at, '', obstacle));
  return [...errors, ...costs.total(at)];
}

/** Returns the CEL rules of the CRD before the update. They are exempt from the per-rule cost limit. */
function rulesOf(old: Definition | undefined): ReadonlySet<string> {
  const schemas = (old?.spec.versions ?? []).map(schemaOfVersion).filter((schema) => schema !== undefined);
  const all = schemas.flatMap(schemasWithin);
  return new Set(all.flatMap((schema) => (schema[validations] ?? []).map(({ rule }) => rule)));
}

function validateStatusRoot(schema: SchemaProps, path: string): FieldError[] {
  if (schema.type && schema.type !== 'object') {
    const why = 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled';
    return [invalid(`${path}.type`, schema.type, why)];
  }
  const stray = Object.keys(schema).some((key) => !rootKeys.has(key));
  const why = `only [${rootFields}] fields are allowed at the root of the schema if the status subresource is enabled`;
  return stray ? [invalid(path, schema, why)] : [];
}

function validateConverting({ spec }: Definition, old: Definition | undefined): FieldError[] {
  const before = old?.spec.conversion;
  const errors: FieldError[] = [];
  if (spec.conversion !== undefined && spec.conversion.strategy !== 'None' && spec.preserveUnknownFields) {
    const why = 'must be None if spec.preserveUnknownFields is true';
    errors.push(invalid('spec.conversion.strategy', spec.conversion.strategy, why));
  }
  const oldBundle = before?.webhook?.clientConfig?.caBundle;
  const rules = {
    needsKnownReview: hasKnownReviewVersion(before?.webhook?.conversionReviewVersions ?? []),
    checksCaBundle: old !== undefined && isConditionTrue(old, 'Established') && (!oldBundle || isCaBundle(oldBundle)),
  };
  return [...errors, ...validateConversion(spec.conversion, 'spec.conversion', rules)];
}

function validateStoredVersions({ spec, status }: Definition): FieldError[] {
  const path = 'status.storedVersions';
  const stored = status?.storedVersions ?? [];
  if (stored.length === 0) return [invalid(path, null, 'must have at least one stored version')];
  const errors = spec.versions
    .filter(({ storage, name }) => storage && !stored.includes(name))
    .map(({ name }) => invalid(path, stored, `must have the storage version ${name}`));
  for (const [i, name] of stored.entries()) {
    if (spec.versions.some((version) => version.name === name)) continue;
    const why =
      `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a ` +
      `storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`;
    errors.push(invalid(`${path}[${i}]`, name, why));
  }
  return errors;
}

function validatePreserve({ spec }: Definition, old: Definition | undefined): FieldError[] {
  if (old?.spec.preserveUnknownFields || !spec.preserveUnknownFields) return [];
  const why = 'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
  return [invalid('spec.preserveUnknownFields', true, why)];
}
