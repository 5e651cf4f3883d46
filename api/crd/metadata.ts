/** Normalizes the metadata of custom objects and their embedded objects as Go's decoding would (codec/go-values.ts). */
import { DecodeError, decodeStruct } from '../codec/strict.ts';
import { isObject } from '../../base/json-object.ts';
import { errorText, invalid, required, type FieldError } from '../meta/field-error.ts';
import { nameIsPathSegment } from '../meta/names.ts';
import { validateObjectMeta } from '../meta/object-meta.ts';
import { TimeError } from '../meta/time.ts';
import { structOf } from '../schema/schema.ts';
import type { ObjectMeta } from '../types/meta-v1.ts';
import { kindName } from '../validation/field-checks.ts';
import { childPath, embedded, fieldSchemaOf, itemsOf, type SchemaProps } from './schema-props.ts';

const objectMeta = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

export interface DecodedMetadata {
  readonly metadata: ObjectMeta;
  /** the paths of unknown fields, such as `metadata.foo` */
  readonly unknown: readonly string[];
}

export const isMetadataError = (error: unknown): error is Error =>
  error instanceof DecodeError || error instanceof TimeError;

/** If the value is not valid metadata, throws an error for which `isMetadataError` is true. */
export function decodeMetadata(value: unknown, path = 'metadata'): DecodedMetadata {
  const { object, strictErrors } = decodeStruct(value, structOf(objectMeta));
  const unknown = strictErrors.map((text) => `${path}.${/^unknown field "(.*)"$/.exec(text)?.[1] ?? text}`);
  const metadata = object as ObjectMeta;
  if (metadata.creationTimestamp === null) delete metadata.creationTimestamp;
  return { metadata, unknown };
}

/**
 * Normalizes the metadata of embedded objects in place, and adds the paths of dropped fields to `unknown`.
 * Throws DecodeError for invalid metadata. It skips the top-level object's metadata, which the caller handles.
 */
export function coerceEmbedded(value: unknown, schema: SchemaProps | undefined, unknown: string[], path = ''): void {
  if (schema === undefined) return;
  if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) coerceEmbedded(item, itemsOf(schema), unknown, `${path}[${i}]`);
    return;
  }
  if (!isObject(value)) return;
  if (schema[embedded]) coerceHead(value, unknown, path);
  for (const key of Object.keys(value))
    coerceEmbedded(value[key], fieldSchemaOf(schema, key), unknown, childPath(path, key));
}

function coerceHead(object: Record<string, unknown>, unknown: string[], path: string): void {
  for (const key of ['apiVersion', 'kind']) {
    if (!Object.hasOwn(object, key) || typeof object[key] === 'string') continue;
    throw new DecodeError(errorText(invalid(childPath(path, key), object[key], 'must be a string')));
  }
  if (!Object.hasOwn(object, 'metadata')) return;
  const at = childPath(path, 'metadata');
  try {
    const decoded = decodeMetadata(object['metadata'], at);
    unknown.push(...decoded.unknown);
    object['metadata'] = decoded.metadata;
  } catch (error) {
    if (!isMetadataError(error)) throw error;
    throw new DecodeError(errorText(invalid(at, object['metadata'], error.message)));
  }
}

/**
 * Like `coerceEmbedded`, but it drops malformed fields instead of throwing. It is for objects that no request has
 * decoded with this schema: an apply, a conversion webhook or an older schema has produced them.
 */
export function repairEmbedded(value: unknown, schema: SchemaProps | undefined): void {
  if (schema === undefined) return;
  if (Array.isArray(value)) {
    for (const item of value) repairEmbedded(item, itemsOf(schema));
  } else if (isObject(value)) {
    const metadata = value['metadata'];
    if (schema[embedded] && (metadata === null || isObject(metadata))) value['metadata'] = wellFormed(metadata ?? {});
    for (const key of Object.keys(value)) repairEmbedded(value[key], fieldSchemaOf(schema, key));
  }
}

function wellFormed(metadata: object): ObjectMeta {
  const fields = Object.entries(metadata).flatMap(([key, value]) => {
    try {
      return Object.entries(decodeMetadata({ [key]: value }).metadata);
    } catch (error) {
      if (isMetadataError(error)) return [];
      throw error;
    }
  });
  return Object.fromEntries(fields);
}

/** Checks that embedded objects have apiVersion and kind, and valid metadata. */
export function validateEmbedded(value: unknown, schema: SchemaProps | undefined, path = ''): FieldError[] {
  if (schema === undefined) return [];
  if (Array.isArray(value)) {
    return value.flatMap((item, i) => validateEmbedded(item, itemsOf(schema), `${path}[${i}]`));
  }
  if (!isObject(value)) return [];
  const errors = schema[embedded] ? validateHead(value, path) : [];
  for (const key of Object.keys(value)) {
    errors.push(...validateEmbedded(value[key], fieldSchemaOf(schema, key), childPath(path, key)));
  }
  return errors;
}

function validateHead(object: Record<string, unknown>, path: string): FieldError[] {
  return [
    ...validateTypeField(object['apiVersion'], childPath(path, 'apiVersion'), groupVersion),
    ...validateTypeField(object['kind'], childPath(path, 'kind'), kindName),
    ...(Object.hasOwn(object, 'metadata')
      ? validateEmbeddedMetadata(object['metadata'], childPath(path, 'metadata'))
      : []),
  ];
}

const groupVersion = (path: string, value: string): FieldError[] =>
  value.split('/').length > 2 ? [invalid(path, value, `unexpected GroupVersion string: ${value}`)] : [];

function validateTypeField(value: unknown, path: string, check: typeof kindName): FieldError[] {
  if (value === undefined) return [required(path)];
  if (typeof value !== 'string') return [invalid(path, value, 'must be a string')];
  return value === '' ? [invalid(path, value, 'must not be empty')] : check(path, value);
}

function validateEmbeddedMetadata(value: unknown, path: string): FieldError[] {
  try {
    const { metadata } = decodeMetadata(value, path);
    const named = { ...metadata, name: metadata.name || 'fakename' };
    return validateObjectMeta(named, Boolean(metadata.namespace), nameIsPathSegment, path);
  } catch (error) {
    if (isMetadataError(error)) return [invalid(path, value, error.message)];
    throw error;
  }
}
