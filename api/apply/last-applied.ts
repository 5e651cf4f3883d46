/** Writes the `last-applied-configuration` annotation of client-side apply, and derives field ownership from it. */
import { lastAppliedAnnotation } from '../meta/annotations.ts';
import { canonicalJson } from '../meta/deep-equal.ts';
import { isObject } from '../../base/json-object.ts';
import { clone, setOwn } from '../meta/clone.ts';
import { annotationsBytesMax } from '../meta/object-meta.ts';
import { byteLength } from '../meta/names.ts';
import { compareObjects } from './compare.ts';
import { checkObject } from './check-object.ts';
import { difference, type FieldSet } from './field-set.ts';
import { ListItemError } from './list-items.ts';
import { fieldsOfObject } from './object-fields.ts';
import { withMarkedIntegers } from '../meta/large-integer.ts';
import { TypedError } from './typed-error.ts';
import type { TypedSchema } from './typed-schema.ts';

type Json = Record<string, unknown>;

function annotationsOf(object: Json): Record<string, unknown> | undefined {
  const metadata = object['metadata'];
  const annotations = isObject(metadata) ? metadata['annotations'] : undefined;
  return isObject(annotations) ? annotations : undefined;
}

export const hasLastApplied = (object: Json): boolean => Boolean(annotationsOf(object)?.[lastAppliedAnnotation]);

/**
 * Returns the fields that client-side apply has set and that have not changed since.
 * Clients that switch to server-side apply may take them over. Returns undefined without a valid annotation.
 */
export function fieldsOfLastApplied(live: Json, apiVersion: string, schema: TypedSchema): FieldSet | undefined {
  const text = annotationsOf(live)?.[lastAppliedAnnotation];
  if (typeof text !== 'string' || text === '') return undefined;
  try {
    const last = JSON.parse(withMarkedIntegers(text)) as unknown;
    if (!isObject(last) || last['apiVersion'] !== apiVersion || typeof last['kind'] !== 'string') return undefined;
    checkObject(live, schema);
    checkObject(last, schema);
    const { removed, changed } = compareObjects(last, live, schema);
    return difference(difference(fieldsOfObject(last, schema), changed), removed);
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypedError || error instanceof ListItemError) return undefined;
    throw error;
  }
}

/** Returns the annotation that client-side apply would write for this configuration. */
function lastAppliedOf(config: Json): string {
  const noted = clone(config);
  const annotations = annotationsOf(noted);
  if (annotations !== undefined) delete annotations[lastAppliedAnnotation];
  return `${canonicalJson(noted)}\n`;
}

/** Sets the last-applied annotation to `config`, or drops it if the annotations' total size would be too large. */
export function withLastApplied(object: Json, config: Json): Json {
  const annotations: Record<string, unknown> = { ...annotationsOf(object) };
  setOwn(annotations, lastAppliedAnnotation, lastAppliedOf(config));
  let bytes = 0;
  for (const [key, value] of Object.entries(annotations)) bytes += byteLength(key) + byteLength(String(value));
  if (bytes > annotationsBytesMax) delete annotations[lastAppliedAnnotation];
  return { ...object, metadata: { ...(object['metadata'] as Json), annotations } };
}
