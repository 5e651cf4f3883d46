/** JSON patch (RFC 6902). */
import jsonpatch from 'fast-json-patch';
import type { Operation } from 'fast-json-patch';
import { isObject } from '../../base/json-object.ts';
import { messageOf } from '../../base/message-of.ts';
import { goJsonType } from '../codec/strict.ts';
import { clone } from '../meta/clone.ts';
import { newBadRequest, newRequestEntityTooLarge, newUnprocessablePatch } from '../meta/status.ts';

/** the maximum number of operations in one patch */
export const operationsMax = 10_000;
/**
 * the maximum total size of the values that a patch copies, in characters of JSON. Without a limit, repeated `copy`
 * operations could grow the document exponentially
 */
const copiedLengthMax = 3 * 1024 * 1024;

const unescaped = (part: string): string => part.replaceAll('~1', '/').replaceAll('~0', '~');

const fromEnd = /\/-\d+(\/|$)/;
const isInside = (path: string, outer: string): boolean => path !== outer && path.startsWith(`${outer}/`);

/**
 * Resolves negative list indexes, which Kubernetes supports: `/spec/containers/-1` is the last item, and
 * adding there appends. In a list of three items, `/list/-1` becomes `/list/2`, or `/list/3` for an `add` operation.
 */
function resolveNegativeIndexes(document: unknown, pointer: string, adds: boolean): string {
  if (!fromEnd.test(pointer)) return pointer;
  const parts = pointer.split('/');
  let value = document;
  for (let i = 1; i < parts.length; i++) {
    const part = parts[i] ?? '';
    if (Array.isArray(value) && /^-\d+$/.test(part)) {
      const index = value.length + (adds && i === parts.length - 1 ? 1 : 0) + Number(part);
      if (index < 0) throw new RangeError('the index is before the start of the list');
      parts[i] = String(index);
    }
    const key = unescaped(parts[i] ?? '');
    value =
      (isObject(value) || Array.isArray(value)) && Object.hasOwn(value, key)
        ? (value as Record<string, unknown>)[key]
        : undefined;
  }
  return parts.join('/');
}

/**
 * True if the pointer names a key that its parent object lacks. Kubernetes' library treats the missing value as null:
 * `replace` succeeds, and so does a `test` for null.
 */
function isAbsentMember(document: unknown, pointer: string): boolean {
  const end = pointer.lastIndexOf('/');
  if (end < 0) return false;
  const parent: unknown = jsonpatch.getValueByPointer(document, pointer.slice(0, end));
  return isObject(parent) && !Object.hasOwn(parent, unescaped(pointer.slice(end + 1)));
}

function withResolvedPath(document: unknown, operation: Operation): Operation {
  const own = clone(operation);
  if (!isObject(own) || typeof own.path !== 'string') return own;
  own.path = resolveNegativeIndexes(document, own.path, own.op === 'add');
  return own.op === 'replace' && isAbsentMember(document, own.path) ? { ...own, op: 'add' } : own;
}

/** Says why an operation failed. For a missing path, it uses the words of Kubernetes' library. */
function failureOf(operation: unknown, error: unknown): string {
  const { op, path } = isObject(operation) ? operation : {};
  const isMissing =
    error instanceof TypeError || (error instanceof Error && /CANNOT_ADD|UNRESOLVABLE/.test(error.name));
  const where = JSON.stringify(path);
  // keep only the first line of fast-json-patch's message, because the rest contains the whole document
  const why = isMissing
    ? `doc is missing path: ${where}: missing value`
    : `${where}: ${messageOf(error).split('\n')[0]}`;
  return `${String(op)} operation does not apply: ${why}`;
}

/**
 * Returns a new document. Throws StatusError 400 if the patch is invalid. If an operation cannot be applied, it throws
 * the result of `refuse`: by default 422 without the reason, as kube-apiserver answers a PATCH.
 */
export function applyJsonPatch(
  document: unknown,
  patch: unknown,
  refuse: (why: string) => Error = newUnprocessablePatch,
): unknown {
  if (patch === null) return clone(document); // Go clients encode a nil slice of operations as null
  if (!Array.isArray(patch)) {
    throw newBadRequest(`json: cannot unmarshal ${goJsonType(patch)} into Go value of type jsonpatch.Patch`);
  }
  if (patch.length > operationsMax) {
    throw newRequestEntityTooLarge(
      `The allowed maximum operations in a JSON patch is ${operationsMax}, got ${patch.length}`,
    );
  }
  let result = clone(document);
  let copied = 0;
  for (let operation of patch as Operation[]) {
    try {
      // convert `copy` and `move` to `add`, because fast-json-patch clones the whole document to validate them
      if ((operation.op === 'copy' || operation.op === 'move') && typeof operation.from === 'string') {
        const from = resolveNegativeIndexes(result, operation.from, false);
        const value: unknown = jsonpatch.getValueByPointer(result, from);
        if (operation.op === 'copy') copied += JSON.stringify(value ?? null).length;
        else if (isInside(operation.path, from)) throw new RangeError('cannot move a value into itself');
        else jsonpatch.applyOperation(result, { op: 'remove', path: from }, true);
        if (copied > copiedLengthMax) throw new RangeError('the copy operations exceed the size limit');
        operation = { op: 'add', path: operation.path, value };
      }
      operation = withResolvedPath(result, operation);
      const isNullTest = operation.op === 'test' && operation.value === null;
      if (isNullTest && isAbsentMember(result, operation.path)) continue;
      result = jsonpatch.applyOperation(result, operation, true, true, true).newDocument;
    } catch (error) {
      throw refuse(failureOf(operation, error));
    }
  }
  return result;
}
