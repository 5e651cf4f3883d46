/** Applies the body of a PATCH request (JSON, merge or strategic merge patch) to an object. */
import { lookupTable } from '../../base/lookup-table.ts';
import { isObject } from '../../base/json-object.ts';
import { decodePatched, duplicateFields, fieldWarnings, invalidPatch } from '../codec/body.ts';
import type { CustomKind } from '../crd/custom-kind.ts';
import type { DecodedBody, FieldValidation, JsonObject } from '../codec/body.ts';
import { JsonSyntaxError, plain, scanJson } from '../codec/json-scanner.ts';
import { strictErrorsMax } from '../codec/strict.ts';
import { clone } from '../meta/clone.ts';
import { goQuote } from '../meta/go-text.ts';
import { newBadRequest } from '../meta/status.ts';
import { typeOf, type GroupVersionKind } from '../schema/schema.ts';
import { applyMergePatch } from './json-merge.ts';
import { applyJsonPatch } from './json-patch.ts';
import { applyStrategicPatch } from './strategic.ts';

export type PatchKind = 'json' | 'merge' | 'strategic';

export const patchMediaTypes = lookupTable<PatchKind>({
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
});

const utf8 = new TextDecoder('utf-8');

export interface Patch {
  readonly kind: PatchKind;
  readonly value: unknown;
  /** the duplicate and unknown fields of the patch itself */
  readonly strictErrors?: readonly string[];
}

const operationFields: readonly string[] = ['op', 'path', 'from', 'value'];

const unknownFields = (operation: unknown, index: number): string[] =>
  Object.keys(isObject(operation) ? operation : {})
    .filter((key) => !operationFields.includes(key))
    .map((key) => `unknown field ${goQuote(`[${index}].${key}`)}`);

/** Parses the body. Throws StatusError 400. */
export function parsePatch(body: Uint8Array, kind: PatchKind): Patch {
  try {
    const scanned = scanJson(utf8.decode(body));
    const duplicates = duplicateFields(scanned.value, scanned.duplicates);
    const value = plain(scanned.value);
    if (kind !== 'json' || !Array.isArray(value)) return { kind, value, strictErrors: duplicates };
    const errors = [...value.flatMap(unknownFields), ...duplicates].slice(0, strictErrorsMax);
    return { kind, value, strictErrors: errors.map((error) => `json patch ${error}`) };
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw newBadRequest(kind === 'strategic' ? error.message : `error decoding patch: ${error.message}`);
  }
}

/** Returns a patched copy of `current`, as Go would serialize it (see codec/go-values.ts). Throws StatusError. */
export function applyPatch(
  current: JsonObject,
  { kind, value: patch, strictErrors = [] }: Patch,
  gvk: GroupVersionKind,
  validation: FieldValidation = 'Warn',
  custom?: CustomKind,
): DecodedBody {
  const value = patched(kind, current, patch, gvk);
  // A merge patch shares the unchanged fields with `current`, and custom objects are pruned and defaulted in place.
  const { object, warnings } =
    custom?.decodePatched(kind === 'merge' ? clone(value) : value) ?? decodePatched(value, gvk);
  const errors = [...strictErrors, ...warnings];
  return { object, warnings: fieldWarnings(errors, validation, (why) => invalidPatch(value, why)) };
}

/** Applies the patch without decoding its result. */
export function patched(kind: PatchKind, current: JsonObject, patch: unknown, gvk: GroupVersionKind): unknown {
  if (kind === 'json') return applyJsonPatch(current, patch);
  if (kind === 'merge') {
    if (patch === null || typeof patch !== 'object' || Array.isArray(patch)) throw newBadRequest('Invalid JSON Patch');
    return applyMergePatch(current, patch);
  }
  const name = typeOf(gvk.group, gvk.version, gvk.kind);
  if (name === undefined) throw newBadRequest('strategic merge patch format is not supported');
  return applyStrategicPatch(current, patch, name);
}
