/** Converts between JSON and CEL values. JSON is converted lazily, as an expression reads it. */
import { bytesToBase64 } from '../meta/base64.ts';
import { integerValue, largeIntegerOf } from '../meta/large-integer.ts';
import { formatDuration, formatTimestamp } from './display.ts';
import { EvaluationError } from './errors.ts';
import {
  CelDuration,
  CelList,
  CelMap,
  CelObject,
  CelOptional,
  CelTimestamp,
  CelUint,
  runtimeType,
  type CelValue,
} from './values.ts';

export type Json = Readonly<Record<string, unknown>>;

class JsonList extends CelList {
  readonly #items: readonly unknown[];
  constructor(items: readonly unknown[]) {
    super();
    this.#items = items;
  }
  get size(): number {
    return this.#items.length;
  }
  get(index: number): CelValue {
    return fromJson(this.#items[index]);
  }
}

/** Listing an object's keys takes linear time, but CEL charges one unit for it. So we list a large object only once. */
let listedKeys: WeakMap<Json, string[]> | undefined;
const listedKeysMin = 32;

/** Call it before each evaluation, because objects may have changed since the last one. */
export function forgetListedKeys(): void {
  listedKeys = undefined;
}

export function keysOf(object: Json): readonly string[] {
  const keys = listedKeys?.get(object) ?? Object.keys(object);
  if (keys.length >= listedKeysMin) (listedKeys ??= new WeakMap()).set(object, keys);
  return keys;
}

export class JsonMap extends CelMap {
  readonly #object: Json;
  constructor(object: Json) {
    super();
    this.#object = object;
  }
  get size(): number {
    return keysOf(this.#object).length;
  }
  find(key: CelValue): CelValue | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.#object, key)) return undefined;
    const value = this.#object[key];
    return value === undefined ? undefined : this.convert(value);
  }

  protected convert(value: unknown): CelValue {
    return fromJson(value);
  }
  keys(): Iterable<CelValue> {
    return keysOf(this.#object);
  }
}

/** Converts JSON that has no schema to a CEL value. Numbers without a fraction become ints. */
export const fromJson = (value: unknown): CelValue => {
  switch (typeof value) {
    case 'number':
      return Number.isInteger(value) && Math.abs(value) <= 2 ** 63 ? BigInt(value) : value;
    case 'string':
      return largeIntegerOf(value) ?? value;
    case 'boolean':
    case 'bigint':
      return value;
    default:
  }
  if (value === null || value === undefined) return null;
  if (Array.isArray(value)) return new JsonList(value);
  return new JsonMap(value as Json);
};

const keyText = (key: CelValue): string => {
  if (typeof key !== 'string') throw new EvaluationError(`unsupported map key type ${runtimeType(key).name}`);
  return key;
};

/** Converts a value to JSON. */
export const toJson = (value: CelValue): unknown => {
  if (value === null || typeof value === 'boolean' || typeof value === 'number' || typeof value === 'string') {
    return value;
  }
  if (typeof value === 'bigint') return integerValue(value);
  if (value instanceof CelUint) return integerValue(value.value);
  if (value instanceof Uint8Array) return bytesToBase64(value);
  if (value instanceof CelTimestamp) return formatTimestamp(value);
  if (value instanceof CelDuration) return formatDuration(value);
  if (value instanceof CelList) return Array.from(value.values(), toJson);
  if (value instanceof CelMap) {
    return Object.fromEntries(Array.from(value.keys(), (key) => [keyText(key), toJson(value.find(key)!)]));
  }
  if (value instanceof CelOptional) return value.value === undefined ? null : toJson(value.value);
  if (value instanceof CelObject) {
    const set = Array.from(value.fields()).filter((field) => value.has(field));
    return Object.fromEntries(set.map((field) => [field, toJson(value.get(field)!)]));
  }
  throw new EvaluationError(`unsupported conversion of ${runtimeType(value).name} to JSON`);
};
