/** A JSONSchemaProps of a CustomResourceDefinition in its JSON form. */
export interface SchemaProps {
  type?: string;
  format?: string;
  title?: string;
  description?: string;
  default?: unknown;
  example?: unknown;
  nullable?: boolean;
  enum?: unknown[];
  properties?: Record<string, SchemaProps>;
  additionalProperties?: boolean | SchemaProps;
  items?: SchemaProps | SchemaProps[];
  required?: string[];
  allOf?: SchemaProps[];
  anyOf?: SchemaProps[];
  oneOf?: SchemaProps[];
  not?: SchemaProps;
  maximum?: number;
  exclusiveMaximum?: boolean;
  minimum?: number;
  exclusiveMinimum?: boolean;
  multipleOf?: number;
  maxLength?: number;
  minLength?: number;
  pattern?: string;
  maxItems?: number;
  minItems?: number;
  uniqueItems?: boolean;
  maxProperties?: number;
  minProperties?: number;
  externalDocs?: { description?: string; url?: string };
  'x-kubernetes-preserve-unknown-fields'?: boolean;
  'x-kubernetes-embedded-resource'?: boolean;
  'x-kubernetes-int-or-string'?: boolean;
  'x-kubernetes-list-type'?: string;
  'x-kubernetes-list-map-keys'?: string[];
  'x-kubernetes-map-type'?: string;
  'x-kubernetes-validations'?: ValidationRule[];
  // validation refuses a CRD whose schema sets any of the following fields
  id?: string;
  $schema?: string;
  $ref?: string;
  additionalItems?: boolean | SchemaProps;
  patternProperties?: Record<string, SchemaProps>;
  definitions?: Record<string, SchemaProps>;
  dependencies?: Record<string, SchemaProps | string[]>;
}

/** One of `x-kubernetes-validations`. */
export interface ValidationRule {
  rule: string;
  message?: string;
  messageExpression?: string;
  reason?: string;
  fieldPath?: string;
  optionalOldSelf?: boolean;
}

export const preserve = 'x-kubernetes-preserve-unknown-fields';
export const embedded = 'x-kubernetes-embedded-resource';
export const intOrString = 'x-kubernetes-int-or-string';
export const listType = 'x-kubernetes-list-type';
export const listMapKeys = 'x-kubernetes-list-map-keys';
export const mapType = 'x-kubernetes-map-type';
export const validations = 'x-kubernetes-validations';

/** The schema of a list's items. Undefined if `items` is an array, which structural schemas do not allow. */
export const itemsOf = (schema: SchemaProps | undefined): SchemaProps | undefined =>
  Array.isArray(schema?.items) ? undefined : schema?.items;

/** The schema of additional properties; undefined if there is none, or if any value is valid. */
export const additionalOf = (schema: SchemaProps | undefined): SchemaProps | undefined =>
  typeof schema?.additionalProperties === 'object' ? schema.additionalProperties : undefined;

export const propertyOf = (schema: SchemaProps | undefined, name: string): SchemaProps | undefined =>
  schema?.properties !== undefined && Object.hasOwn(schema.properties, name) ? schema.properties[name] : undefined;

/** Returns a field's schema from `properties`, or else from `additionalProperties`. */
export const fieldSchemaOf = (schema: SchemaProps | undefined, name: string): SchemaProps | undefined =>
  propertyOf(schema, name) ?? additionalOf(schema);

const collectAll = (schemas: readonly (SchemaProps | null)[] | undefined, into: SchemaProps[]): void => {
  if (schemas) for (const schema of schemas) collect(schema, into);
};

const collectNamed = (schemas: Readonly<Record<string, SchemaProps>> | undefined, into: SchemaProps[]): void => {
  if (schemas) for (const name of Object.keys(schemas)) collect(schemas[name], into);
};

function collect(schema: SchemaProps | null | undefined, into: SchemaProps[]): void {
  if (schema === undefined || schema === null) return;
  into.push(schema);
  if (Array.isArray(schema.items)) collectAll(schema.items, into);
  else collect(schema.items, into);
  collectAll(schema.allOf, into);
  collectAll(schema.anyOf, into);
  collectAll(schema.oneOf, into);
  collect(schema.not, into);
  collectNamed(schema.properties, into);
  collect(additionalOf(schema), into);
  collectNamed(schema.patternProperties, into);
  collectNamed(schema.definitions, into);
}

/** Returns this schema and all schemas below it. */
export function schemasWithin(schema: SchemaProps): SchemaProps[] {
  const found: SchemaProps[] = [];
  collect(schema, found);
  return found;
}

/** The fields that every resource has, whatever its schema says. */
export const metaFields: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/** Appends a field name to a dotted path. The root's path is ''. */
export const childPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);
