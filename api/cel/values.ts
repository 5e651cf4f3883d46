import { EvaluationError } from './errors.ts';
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listType,
  mapType,
  nullType,
  optionalType,
  stringType,
  timestampType,
  typeType,
  uintType,
  CelType,
} from './types.ts';

export const intMax = 2n ** 63n - 1n;
export const intMin = -(2n ** 63n);
export const uintMax = 2n ** 64n - 1n;
export const nanosPerSecond = 1_000_000_000n;

/** An unsigned integer. Signed integers are plain bigints, and doubles are plain numbers. */
export class CelUint {
  readonly value: bigint;

  constructor(value: bigint) {
    this.value = value;
  }
}

export class CelTimestamp {
  /** since 1970, UTC */
  readonly nanos: bigint;
  /** the UTC offset of the original time zone, kept for formatting */
  readonly offsetSeconds: number;

  constructor(nanos: bigint, offsetSeconds = 0) {
    this.nanos = nanos;
    this.offsetSeconds = offsetSeconds;
  }
}

export class CelDuration {
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class CelOptional {
  static readonly none = new CelOptional(undefined);
  readonly value: CelValue | undefined;

  private constructor(value: CelValue | undefined) {
    this.value = value;
  }
  /** returns `none` for undefined */
  static of(value: CelValue | undefined): CelOptional {
    return value === undefined ? CelOptional.none : new CelOptional(value);
  }
}

export abstract class CelList {
  abstract readonly size: number;
  abstract get(index: number): CelValue;

  /** returns this list followed by another */
  concat(other: CelList): CelList {
    return new JoinedList(this, other);
  }

  /** compares lists that have their own equality rules: those of the list types `set` and `map` */
  equals?(other: CelList, equal: (a: CelValue, b: CelValue) => boolean): boolean;

  *values(): Generator<CelValue> {
    for (let index = 0; index < this.size; index++) yield this.get(index);
  }
}

/** `+` and `flatten` cost almost nothing, so without this limit they could build lists that exhaust the memory. */
const listSizeMax = 10_000_000;

export function checkedListSize(size: number): number {
  if (size > listSizeMax) throw new EvaluationError(`list size exceeds maximum allowed (${listSizeMax})`);
  return size;
}

/** A view of two lists. As in cel-go, `+` takes constant time, because it costs one unit. */
class JoinedList extends CelList {
  readonly #first: CelList;
  readonly #second: CelList;
  readonly size: number;

  constructor(first: CelList, second: CelList) {
    super();
    this.#first = first;
    this.#second = second;
    this.size = checkedListSize(first.size + second.size);
  }

  get(index: number): CelValue {
    return index < this.#first.size ? this.#first.get(index) : this.#second.get(index - this.#first.size);
  }
}

/** Lists may share a backing array, so that `map` and `filter` append each element without copying the others. */
export class ArrayList extends CelList {
  readonly #backing: CelValue[];
  readonly size: number;

  constructor(backing: CelValue[], size = backing.length) {
    super();
    this.#backing = backing;
    this.size = size;
  }

  get(index: number): CelValue {
    return this.#backing[index]!;
  }

  override concat(other: CelList): CelList {
    if (other.size === 0) return this;
    const backing = this.size === 0 ? [] : this.#backing;
    if (other.size > 1 || backing.length > this.size) return super.concat(other);
    backing.push(other.get(0));
    return new ArrayList(backing);
  }
}

export abstract class CelMap {
  abstract readonly size: number;
  abstract find(key: CelValue): CelValue | undefined;
  abstract keys(): Iterable<CelValue>;

  /** implements `key in map` for maps whose `find` returns a default value for missing keys */
  contains?(key: CelValue): boolean;

  /** compares the fields that are not accessible by key, such as those outside a schema */
  restEquals?(other: CelMap): boolean;
}

/** Encodes a map key as a string. Equal numbers of different types are the same key, so they get the same string. */
export const mapKey = (key: CelValue): string | undefined => {
  switch (typeof key) {
    case 'string':
      return `s${key}`;
    case 'boolean':
      return `b${key}`;
    case 'bigint':
      return `n${key}`;
    case 'number':
      return Number.isInteger(key) ? `n${BigInt(key)}` : `n${key}`;
    default:
      return key instanceof CelUint ? `n${key.value}` : undefined;
  }
};

/**
 * A map that shares its entries with the maps that are derived from it. Adding a key to the newest map copies nothing.
 */
export class EntryMap extends CelMap {
  /** entries in order; those at index `size` and above belong to derived maps */
  readonly #entries: Map<string, readonly [key: CelValue, value: CelValue, index: number]>;
  readonly size: number;

  private constructor(entries: Map<string, readonly [CelValue, CelValue, number]>, size: number) {
    super();
    this.#entries = entries;
    this.size = size;
  }

  static readonly empty = new EntryMap(new Map(), 0);

  static of(pairs: Iterable<readonly [CelValue, CelValue]>): EntryMap {
    let map = EntryMap.empty;
    for (const [key, value] of pairs) map = map.with(key, value);
    return map;
  }

  find(key: CelValue): CelValue | undefined {
    const found = this.#entries.get(mapKey(key) ?? '');
    return found === undefined || found[2] >= this.size ? undefined : found[1];
  }

  *keys(): Generator<CelValue> {
    for (const [key, , index] of this.#entries.values()) {
      if (index === this.size) return;
      yield key;
    }
  }

  /** returns a new map with this entry added; `key` must not be in this map yet */
  with(key: CelValue, value: CelValue): EntryMap {
    const isLast = this.#entries.size === this.size && this.size > 0;
    const entries = isLast ? this.#entries : new Map(Array.from(this.#entries).slice(0, this.size));
    entries.set(mapKey(key) ?? '', [key, value, this.size]);
    return new EntryMap(entries, this.size + 1);
  }
}

/** A value with declared fields, for example an admission request or a patch. */
export abstract class CelObject {
  abstract readonly type: CelType;
  /** returns undefined for an unknown field, and the default value for an unset one */
  abstract get(field: string): CelValue | undefined;
  /** true if the field is set */
  abstract has(field: string): boolean;
  abstract fields(): Iterable<string>;
}

export class FieldsObject extends CelObject {
  readonly type: CelType;
  readonly #fields: ReadonlyMap<string, CelValue>;
  /** the value of unset fields */
  readonly #absent: CelValue | undefined;

  constructor(type: CelType, fields: ReadonlyMap<string, CelValue>, absent?: CelValue) {
    super();
    this.type = type;
    this.#fields = fields;
    this.#absent = absent;
  }
  get(field: string): CelValue | undefined {
    return this.#fields.has(field) ? this.#fields.get(field) : this.#absent;
  }
  has(field: string): boolean {
    return this.#fields.has(field);
  }
  fields(): Iterable<string> {
    return this.#fields.keys();
  }
}

/** A value of an extension library: a quantity, URL, address or authorizer. */
export abstract class CelOpaque {
  abstract readonly type: CelType;
  abstract equals(other: CelOpaque): boolean;
}

export type CelValue =
  | null
  | boolean
  | bigint
  | CelUint
  | number
  | string
  | Uint8Array
  | CelTimestamp
  | CelDuration
  | CelList
  | CelMap
  | CelObject
  | CelOptional
  | CelOpaque
  | CelType;

/** Returns the runtime type of a value, without the parameters of lists and maps. */
export const runtimeType = (value: CelValue): CelType => {
  switch (typeof value) {
    case 'boolean':
      return boolType;
    case 'bigint':
      return intType;
    case 'number':
      return doubleType;
    case 'string':
      return stringType;
    default:
  }
  if (value === null) return nullType;
  if (value instanceof CelUint) return uintType;
  if (value instanceof Uint8Array) return bytesType;
  if (value instanceof CelTimestamp) return timestampType;
  if (value instanceof CelDuration) return durationType;
  if (value instanceof CelList) return anyList;
  if (value instanceof CelMap) return anyMap;
  if (value instanceof CelOptional) return anyOptional;
  if (value instanceof CelType) return typeType;
  return value.type;
};

const anyList = listType(dynType);
const anyMap = mapType(dynType, dynType);
const anyOptional = optionalType(dynType);

/** Returns the size that costs are based on: the number of elements, UTF-16 units or bytes; 1 for other values. */
export const sizeOf = (value: CelValue): number => {
  if (typeof value === 'string') return value.length;
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof CelList || value instanceof CelMap) return value.size;
  if (value instanceof CelOptional && value.value !== undefined) return sizeOf(value.value);
  return 1;
};
