/** JSON patch (RFC 6902). A path finds only own keys, so `constructor` and `__proto__` are ordinary keys. */
import { isObject } from '../../base/json-object.ts';
import { messageOf } from '../../base/message-of.ts';
import { goJsonType } from '../codec/strict.ts';
import { clone, getOwn, setOwn } from '../meta/clone.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { newBadRequest, newRequestEntityTooLarge, newUnprocessablePatch } from '../meta/status.ts';

/** the maximum number of operations in one patch */
export const operationsMax = 10_000;
/**
 * the maximum total size of the values that a patch copies, in characters of JSON. Without a limit, repeated `copy`
 * operations could grow the document exponentially
 */
const copiedLengthMax = 3 * 1024 * 1024;

const unescaped = (part: string): string => part.replaceAll('~1', '/').replaceAll('~0', '~');

const isInside = (path: string, outer: string): boolean => path !== outer && path.startsWith(`${outer}/`);

/** The document has nothing at a path. */
class MissingPath extends Error {}

/** Holds the document, so that the empty path has a parent like any other path. */
type Root = { document?: unknown };

/** The object or list that a path ends in, and the path's last key. */
interface Place {
  readonly parent: unknown;
  readonly key: string;
}

/** Converts a key to a list index. `-` is the end. Kubernetes also supports negative indexes: -1 is the last place. */
function indexOf(list: readonly unknown[], key: string, adds = false): number {
  if (key === '-') return list.length;
  if (!/^-?\d+$/.test(key)) throw new RangeError('a list index must be an integer');
  const index = key.startsWith('-') ? list.length + (adds ? 1 : 0) + Number(key) : Number(key);
  if (index < 0) throw new RangeError('the index is before the start of the list');
  return index;
}

/** Returns undefined if the parent has no such key. Throws if the parent is missing, too. */
function valueAt({ parent, key }: Place): unknown {
  if (Array.isArray(parent)) return parent[indexOf(parent, key)];
  if (isObject(parent)) return getOwn(parent, key);
  throw new MissingPath();
}

function placeOf(root: Root, pointer: string): Place {
  const [first, ...keys] = pointer.split('/');
  if (first !== '') throw new RangeError('a path must start with "/"');
  let place: Place = { parent: root, key: 'document' };
  for (const key of keys) place = { parent: valueAt(place), key: unescaped(key) };
  return place;
}

function add({ parent, key }: Place, value: unknown): void {
  if (isObject(parent)) return setOwn(parent, key, value);
  if (!Array.isArray(parent)) throw new MissingPath();
  const index = indexOf(parent, key, true);
  if (index > parent.length) throw new RangeError('the index is after the end of the list');
  parent.splice(index, 0, value);
}

function existingAt(place: Place): unknown {
  const value = valueAt(place);
  if (value === undefined) throw new MissingPath();
  return value;
}

function remove(place: Place): void {
  const { parent, key } = place;
  existingAt(place);
  if (Array.isArray(parent)) parent.splice(indexOf(parent, key), 1);
  else delete (parent as Record<string, unknown>)[key];
}

/** Kubernetes' library treats a key that an object lacks as null: `replace` succeeds, and so does a `test` for null. */
function replace(place: Place, value: unknown): void {
  const { parent, key } = place;
  if (!Array.isArray(parent)) return add(place, value);
  existingAt(place);
  parent[indexOf(parent, key)] = value;
}

function test(place: Place, value: unknown): void {
  const found = isObject(place.parent) ? (valueAt(place) ?? null) : valueAt(place);
  if (!deepEqual(found, value)) throw new RangeError('Test operation failed');
}

const withValue = { add, replace, test };

/** Changes the document in place. Returns the size of the value that the operation copies, in characters of JSON. */
function applyOperation(root: Root, { op, path, from, value }: Record<string, unknown>): number {
  if (typeof path !== 'string') throw new RangeError('the operation has no path');
  if (op === 'copy' || op === 'move') {
    if (typeof from !== 'string') throw new RangeError('the operation has no `from`');
    const source = placeOf(root, from);
    const taken = existingAt(source);
    if (op === 'move' && isInside(path, from)) throw new RangeError('cannot move a value into itself');
    if (op === 'move') remove(source);
    add(placeOf(root, path), op === 'copy' ? clone(taken) : taken);
    return op === 'copy' ? JSON.stringify(taken).length : 0;
  }
  if (op === 'remove') remove(placeOf(root, path));
  else if (op !== 'add' && op !== 'replace' && op !== 'test') throw new RangeError('unknown operation');
  else if (value === undefined) throw new RangeError('the operation has no value');
  else withValue[op](placeOf(root, path), clone(value));
  return 0;
}

/** Says why an operation failed. For a missing path, it uses the words of Kubernetes' library. */
function failureOf({ op, path }: Record<string, unknown>, error: unknown): string {
  const where = JSON.stringify(path);
  const why =
    error instanceof MissingPath ? `doc is missing path: ${where}: missing value` : `${where}: ${messageOf(error)}`;
  return `${typeof op === 'string' ? op : JSON.stringify(op)} operation does not apply: ${why}`;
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
  const root: Root = { document: clone(document) };
  let copied = 0;
  for (const item of patch) {
    const operation = isObject(item) ? item : {};
    try {
      copied += applyOperation(root, operation);
      if (copied > copiedLengthMax) throw new RangeError('the copy operations exceed the size limit');
    } catch (error) {
      throw refuse(failureOf(operation, error));
    }
  }
  return root.document ?? null;
}
