/**
 * Checks the types in JSON from other programs, as Go's decoder does. For the types of the Kubernetes API, use
 * `normalizeObject` (api/codec/body.ts) instead.
 */
import { isObject } from './json-object.ts';

/**
 * A tree of field names and types. The key `[]` stands for the items of a list, the key `*` for the values of a map,
 * and `true` allows any value.
 */
export interface Shape {
  readonly [field: string]: Shape | true | 'string' | 'boolean' | 'number';
}

type Type = Shape[string];
type Scalars = { string: string; boolean: boolean; number: number };

/** The TypeScript type of a value with the shape `S`. */
export type Decoded<S> = S extends keyof Scalars
  ? Scalars[S]
  : S extends { readonly '[]': infer Item }
    ? Decoded<Item>[]
    : S extends { readonly '*': infer Value }
      ? Record<string, Decoded<Value>>
      : S extends true
        ? unknown
        : { [Field in keyof S]?: Decoded<S[Field]> };

export interface Mistyped {
  readonly field: string;
  readonly expected: string;
}

interface Reading {
  readonly mistyped: Mistyped[];
  readonly ignoresCase: boolean;
}

const zeros: Scalars = { string: '', boolean: false, number: 0 };

function zeroOf(type: Type): unknown {
  if (type === true) return undefined;
  if (typeof type === 'string') return zeros[type];
  return '[]' in type ? [] : {};
}

const expectedOf = (type: Exclude<Type, true>): string =>
  typeof type === 'string' ? type : '[]' in type ? 'list' : 'map';

/** Returns undefined for null, and for a value of the wrong type. */
function read(value: unknown, type: Type, path: string, reading: Reading): unknown {
  if (value === null || value === undefined) return undefined;
  if (type === true || typeof value === type) return value;
  if (typeof type !== 'string') {
    const item = type['[]'];
    if (item === undefined && isObject(value)) return readObject(value, type, path, reading);
    if (item !== undefined && Array.isArray(value)) {
      return value.map((each, i) => read(each, item, `${path}[${i}]`, reading) ?? zeroOf(item));
    }
  }
  reading.mistyped.push({ field: path, expected: expectedOf(type) });
  return undefined;
}

function readObject(object: Record<string, unknown>, shape: Shape, path: string, reading: Reading): object {
  const below = (name: string): string => (path === '' ? name : `${path}.${name}`);
  const ofValues = shape['*'];
  if (ofValues !== undefined) {
    const readValue = (key: string): unknown => read(object[key], ofValues, below(key), reading) ?? zeroOf(ofValues);
    return Object.fromEntries(Object.keys(object).map((key) => [key, readValue(key)]));
  }
  const keyOf = (name: string): string =>
    (reading.ignoresCase && Object.keys(object).findLast((key) => key.toLowerCase() === name.toLowerCase())) || name;
  const fields = Object.entries(shape).map(([name, type]) => [
    name,
    read(object[keyOf(name)], type, below(name), reading),
  ]);
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined)) as object;
}

/** Returns the known fields whose value has the wrong type, such as a string in place of a list. `null` fits all. */
export function mistypedFields(value: unknown, shape: Shape): Mistyped[] {
  const mistyped: Mistyped[] = [];
  read(value, shape, '', { mistyped, ignoresCase: false });
  return mistyped;
}

/**
 * Returns the fields that `shape` names. A field that is null is left out; in a list or map, null becomes the type's
 * empty value. Throws if a value has the wrong type. The error does not quote the value, which may be a secret.
 */
export function decodeShape<const S extends Shape>(value: unknown, shape: S, { ignoresCase = false } = {}): Decoded<S> {
  const mistyped: Mistyped[] = [];
  const decoded = read(value, shape, '', { mistyped, ignoresCase }) ?? zeroOf(shape);
  const [first] = mistyped;
  if (first !== undefined) throw new Error(`${first.field || 'the document'} must be a ${first.expected}`);
  return decoded as Decoded<S>;
}
