/** Validates a CRD schema's types, x-kubernetes-* fields and CEL rules. See also validate-structural.ts. */
import { forbidden, invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { oneOfIfSet } from '../validation/field-checks.ts';
import { findField } from './field-path.ts';
import {
  additionalOf,
  embedded,
  itemsOf,
  listMapKeys,
  listType,
  mapType,
  metaFields,
  preserve,
  propertyOf,
  validations,
  type SchemaProps,
  type ValidationRule,
} from './schema-props.ts';

/** Checks the CEL rules of a schema. It runs only if the schema itself is valid. */
export type RuleCheck = (schema: SchemaProps, place: SchemaPlace) => FieldError[];

export interface SchemaPlace {
  readonly path: string;
  /** the reason why defaults are forbidden here; undefined if they are allowed */
  readonly noDefaults: string | undefined;
  /** true inside a resource's `kind`, `apiVersion` or `metadata` field */
  readonly insideMeta: boolean;
  /** set where `oldSelf` is forbidden: the path of the outermost list whose items cannot be matched with old items */
  readonly uncorrelatable: string | undefined;
  /** false inside `allOf`, `anyOf`, `oneOf` and `not`, where CEL rules are ignored */
  readonly hasRules: boolean;
  readonly isRoot: boolean;
}

interface Found {
  readonly schema: FieldError[];
  readonly rules: FieldError[];
}

const types: readonly string[] = ['array', 'boolean', 'integer', 'number', 'object', 'string'];

export function validateSchema(schema: SchemaProps, path: string, checkRules: RuleCheck | undefined): FieldError[] {
  const root: SchemaPlace = {
    path,
    noDefaults: undefined,
    insideMeta: false,
    uncorrelatable: undefined,
    hasRules: checkRules !== undefined,
    isRoot: true,
  };
  const found: Found = { schema: [], rules: [] };
  visit(schema, root, found, checkRules);
  return [...found.schema, ...found.rules];
}

function visit(schema: SchemaProps, place: SchemaPlace, found: Found, checkRules: RuleCheck | undefined): void {
  const before = found.schema.length;
  found.schema.push(...ownErrors(schema, place));
  visitChildren(schema, place, (child, at) => visit(child, at, found, checkRules));
  found.schema.push(...extensionErrors(schema, place.path), ...listMapErrors(schema, place.path));
  const rules = schema[validations];
  if (rules === undefined) return;
  found.schema.push(...rules.flatMap((rule, i) => ruleErrors(rule, schema, `${place.path}.${validations}[${i}]`)));
  if (rules.length > 0 && place.hasRules && found.schema.length === before) {
    found.rules.push(...(checkRules?.(schema, place) ?? []));
  }
}

function ownErrors(schema: SchemaProps, { path, noDefaults, insideMeta }: SchemaPlace): FieldError[] {
  const errors: FieldError[] = [];
  const refuse = (field: string): void => void errors.push(forbidden(`${path}.${field}`, `${field} is not supported`));
  if (schema.type && !types.includes(schema.type)) errors.push(notSupported(`${path}.type`, schema.type, types));
  if (schema.default !== undefined && noDefaults !== undefined) {
    errors.push(forbidden(`${path}.default`, `must not be set ${noDefaults}`));
  }
  if (schema.id) refuse('id');
  if (schema.additionalItems !== undefined) refuse('additionalItems');
  if (schema.patternProperties !== undefined) refuse('patternProperties');
  if (schema.definitions !== undefined) refuse('definitions');
  if (schema.dependencies !== undefined) refuse('dependencies');
  if (schema.$ref !== undefined) refuse('$ref');
  if (schema.type === 'null') {
    errors.push(forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative'));
  }
  if (Array.isArray(schema.items)) {
    errors.push(forbidden(`${path}.items`, 'items must be a schema object and not an array'));
  }
  if (insideMeta && schema[embedded]) {
    errors.push(forbidden(`${path}.${embedded}`, 'must not be used inside of resource meta'));
  }
  if (schema.uniqueItems) {
    const why = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic';
    errors.push(forbidden(`${path}.uniqueItems`, why));
  }
  const isExclusive = schema.additionalProperties !== undefined && schema.additionalProperties !== true;
  if (isExclusive && Object.keys(schema.properties ?? {}).length > 0) {
    errors.push(forbidden(`${path}.additionalProperties`, 'additionalProperties and properties are mutual exclusive'));
  }
  return errors;
}

const insideJunctor = (place: SchemaPlace, at: string): SchemaPlace => ({
  ...place,
  path: `${place.path}.${at}`,
  hasRules: false,
  isRoot: false,
});

type ChildVisitor = (child: SchemaProps, at: SchemaPlace) => void;

function visitChildren(schema: SchemaProps, place: SchemaPlace, onChild: ChildVisitor): void {
  const { path, insideMeta, hasRules } = place;
  const additional = additionalOf(schema);
  if (additional !== undefined) {
    const noDefaults = insideMeta ? 'inside additionalProperties applying to object metadata' : place.noDefaults;
    onChild(additional, { ...place, isRoot: false, path: `${path}.additionalProperties`, noDefaults });
  }
  const { properties = {} } = schema;
  for (const name of Object.keys(properties)) {
    const isMeta = (place.isRoot || schema[embedded] === true) && metaFields.has(name);
    onChild(properties[name]!, {
      path: `${path}.properties[${name}]`,
      noDefaults: isMeta && place.isRoot ? `in top-level ${name}` : place.noDefaults,
      insideMeta: insideMeta || isMeta,
      uncorrelatable: place.uncorrelatable,
      hasRules,
      isRoot: false,
    });
  }
  if (schema.not !== undefined) onChild(schema.not, insideJunctor(place, 'not'));
  schema.allOf?.forEach((one, i) => onChild(one, insideJunctor(place, `allOf[${i}]`)));
  schema.oneOf?.forEach((one, i) => onChild(one, insideJunctor(place, `oneOf[${i}]`)));
  schema.anyOf?.forEach((one, i) => onChild(one, insideJunctor(place, `anyOf[${i}]`)));
  const items = itemsOf(schema);
  if (items !== undefined) {
    const lost = place.uncorrelatable ?? (schema[listType] === 'map' ? undefined : path);
    onChild(items, { ...place, isRoot: false, path: `${path}.items`, uncorrelatable: lost });
  }
}

function extensionErrors(schema: SchemaProps, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (schema[preserve] === false) {
    errors.push(invalid(`${path}.${preserve}`, false, 'must be true or undefined'));
  }
  const typed = (extension: typeof mapType | typeof listType, type: string): void => {
    if (schema[extension] === undefined || schema.type === type) return;
    const why = `must be ${type} if ${extension} is specified`;
    errors.push(schema.type ? invalid(`${path}.type`, schema.type, why) : required(`${path}.type`, why));
  };
  const list = schema[listType];
  typed(mapType, 'object');
  errors.push(...oneOfIfSet(`${path}.${mapType}`, schema[mapType], ['atomic', 'granular']));
  typed(listType, 'array');
  const items = itemsOf(schema);
  if (list === 'set' && schema.type === 'array' && items !== undefined) errors.push(...setItemErrors(items, path));
  return [...errors, ...oneOfIfSet(`${path}.${listType}`, list, ['atomic', 'set', 'map'])];
}

function setItemErrors(items: SchemaProps, path: string): FieldError[] {
  const why = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  const nested = items[listType];
  if (items.type === 'array' && nested !== undefined && nested !== 'atomic') {
    return [invalid(`${path}.items.${listType}`, nested, why)];
  }
  if (items.type === 'object' && items[mapType] !== 'atomic') return [invalid(`${path}.items.${mapType}`, null, why)];
  return [];
}

function listMapErrors(schema: SchemaProps, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const keys = schema[listMapKeys] ?? [];
  const list = schema[listType];
  const items = itemsOf(schema);
  if (keys.length > 0 && list !== 'map') {
    const why = `must be map if ${listMapKeys} is non-empty`;
    const at = `${path}.${listType}`;
    errors.push(list === undefined ? required(at, why) : invalid(at, list, why));
  }
  if (list === 'map') {
    if (keys.length === 0) {
      errors.push(required(`${path}.${listMapKeys}`, `must not be empty if ${listType} is map`));
    }
    if (items === undefined) errors.push(required(`${path}.items`, `must have a schema if ${listType} is map`));
    else if (items.type !== 'object') {
      const why = `must be object if parent array's ${listType} is map`;
      errors.push(invalid(`${path}.items.type`, items.type ?? '', why));
    } else errors.push(...keyErrors(keys, items, path));
  }
  if ((list !== 'set' && list !== 'map') || items === undefined) return errors;
  if (items.nullable) {
    errors.push(forbidden(`${path}.items.nullable`, `cannot be nullable when ${listType} is ${list}`));
  }
  return list === 'map' ? [...errors, ...keyPresenceErrors(keys, items, path)] : errors;
}

function keyErrors(keys: readonly string[], items: SchemaProps, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const at = `${path}.${listMapKeys}`;
  for (const [i, key] of keys.entries()) {
    const property = propertyOf(items, key);
    if (property === undefined) {
      errors.push(invalid(at, keys, 'entries must all be names of item properties'));
    } else if (property.type === 'array' || property.type === 'object') {
      const why = `must be a scalar type if parent array's ${listType} is map`;
      errors.push(invalid(`${path}.items.properties[${key}].type`, items.type, why));
    }
    if (keys.indexOf(key) < i) errors.push(invalid(at, keys, 'must not contain duplicate entries'));
  }
  return errors;
}

function keyPresenceErrors(keys: readonly string[], items: SchemaProps, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const inKeys = `this property is in ${listMapKeys}, so it`;
  for (const key of keys) {
    const property = propertyOf(items, key);
    if (property === undefined) continue;
    const at = `${path}.items.properties[${key}]`;
    if (!items.required?.includes(key) && property.default === undefined) {
      errors.push(required(`${at}.default`, `${inKeys} must have a default or be a required property`));
    }
    if (property.nullable) errors.push(forbidden(`${at}.nullable`, `${inKeys} cannot be nullable`));
  }
  return errors;
}

const reasons: readonly string[] = [
  'FieldValueDuplicate',
  'FieldValueForbidden',
  'FieldValueInvalid',
  'FieldValueRequired',
];
const hasLineBreak = (text: string): boolean => /[\n\r]/.test(text);

function ruleErrors(rule: ValidationRule, schema: SchemaProps, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const { message = '', messageExpression = '', reason, fieldPath = '' } = rule;
  const text = (rule.rule ?? '').trim();
  if (text === '') errors.push(required(`${path}.rule`, 'rule is not specified'));
  else if (message !== '' && message.trim() === '') {
    errors.push(invalid(`${path}.message`, message, 'must be non-empty if specified'));
  } else if (hasLineBreak(message.trim())) {
    errors.push(invalid(`${path}.message`, message, 'must not contain line breaks'));
  } else if (hasLineBreak(text) && message.trim() === '') {
    errors.push(required(`${path}.message`, 'message must be specified if rule contains line breaks'));
  }
  if (messageExpression !== '' && messageExpression.trim() === '') {
    errors.push(required(`${path}.messageExpression`, 'messageExpression must be non-empty if specified'));
  }
  if (reason !== undefined && !reasons.includes(reason)) errors.push(notSupported(`${path}.reason`, reason, reasons));
  const at = `${path}.fieldPath`;
  if (fieldPath !== '' && fieldPath.trim() === '') {
    errors.push(invalid(at, fieldPath, 'must be non-empty if specified'));
  }
  if (hasLineBreak(fieldPath)) errors.push(invalid(at, fieldPath, 'must not contain line breaks'));
  if (fieldPath !== '' && typeof findField(fieldPath, schema) === 'string') {
    errors.push(invalid(at, fieldPath, 'must be a valid path'));
  }
  return errors;
}
