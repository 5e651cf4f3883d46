/** Converts JSON to CEL values by its schema. A nested value is converted only when an expression reads it. */
import { goTypeOf } from '../apply/typed-error.ts';
import { base64ToBytes } from '../meta/base64.ts';
import { isObject } from '../../base/json-object.ts';
import { integerValue, largeIntegerOf, roundedIfLarge } from '../meta/large-integer.ts';
import { canonicalJson, deepEqual } from '../meta/deep-equal.ts';
import { EvaluationError } from './errors.ts';
import { fromJson, JsonMap, keysOf, type Json } from './json-values.ts';
import { matchesFormat } from './schema-formats.ts';
import {
  fieldNamed,
  type ListShape,
  type MapShape,
  type ObjectShape,
  type ScalarShape,
  type Shape,
} from './schema-shape.ts';
import { parseSchemaDuration, parseTimestamp } from './time-text.ts';
import { CelDuration, CelList, CelMap, CelTimestamp, type CelValue } from './values.ts';

const invalid = (expected: string, value: unknown): EvaluationError =>
  new EvaluationError(`invalid data, expected ${expected}, got ${goTypeOf(value)}`);

const textValue = (shape: ScalarShape, text: string): CelValue => {
  const bad = (what: string): EvaluationError => new EvaluationError(`Invalid ${what} ${text}`);
  switch (shape.kind) {
    case 'duration': {
      const duration = parseSchemaDuration(text);
      if (duration === undefined) throw bad('duration');
      return duration;
    }
    case 'date':
    case 'dateTime': {
      const moment = parseTimestamp(shape.kind === 'date' ? `${text}T00:00:00Z` : text);
      if (moment === undefined) throw bad(`${shape.kind === 'date' ? 'date' : 'date-time'} formatted string`);
      return moment;
    }
    case 'bytes': {
      if (text !== '' && !matchesFormat('byte', text)) throw bad('byte formatted string');
      return base64ToBytes(text);
    }
    default:
      return text;
  }
};

const scalarValue = (shape: ScalarShape, value: unknown): CelValue => {
  switch (shape.kind) {
    case 'intOrString':
      if (typeof value === 'string' || (typeof value === 'number' && Number.isInteger(value))) return fromJson(value);
      throw new EvaluationError('invalid data, expected XIntOrString value to be either a string or integer');
    case 'int':
      if (!Number.isInteger(roundedIfLarge(value))) throw invalid('int', value);
      return largeIntegerOf(value) ?? BigInt(value as number);
    case 'double':
      if (typeof roundedIfLarge(value) !== 'number') throw invalid('float', value);
      return roundedIfLarge(value) as number;
    case 'bool':
      if (typeof value !== 'boolean') throw invalid('bool', value);
      return value;
    default:
      if (typeof value !== 'string') throw invalid('string', value);
      return textValue(shape, value);
  }
};

/** Converts JSON to a CEL value of this shape. Throws an EvaluationError if the JSON does not match the shape. */
export const valueOf = (shape: Shape, value: unknown): CelValue => {
  if (value === null || value === undefined) {
    if (shape.nullable) return null;
    throw new EvaluationError('invalid data, got null for schema with nullable=false');
  }
  switch (shape.kind) {
    case 'list':
      if (!Array.isArray(value)) {
        throw new EvaluationError('invalid data, expected an array for the provided schema with type=array');
      }
      return new SchemaList(shape, value.length, (index) => valueOf(shape.element, value[index]));
    case 'map':
    case 'object':
      if (typeof value !== 'object' || Array.isArray(value)) {
        throw new EvaluationError('invalid data, expected a map for the provided schema with type=object');
      }
      return shape.kind === 'map' ? new SchemaMap(shape, value as Json) : new SchemaObject(shape, value as Json);
    default:
      return scalarValue(shape, value);
  }
};

/** A list. With the list type `set` or `map`, comparisons ignore the order, and `+` is a union or a merge. */
class SchemaList extends CelList {
  readonly #shape: ListShape;
  readonly size: number;
  readonly get: (index: number) => CelValue;

  constructor(shape: ListShape, size: number, get: (index: number) => CelValue) {
    super();
    this.#shape = shape;
    this.size = size;
    this.get = get;
    if (shape.listType === 'set' || shape.listType === 'map') {
      this.equals = (other, equal) => this.#equalsUnordered(other, equal);
    }
  }

  override equals?: (other: CelList, equal: (a: CelValue, b: CelValue) => boolean) => boolean;

  /** Returns the string that identifies an element: its value in a set, or its key fields in a map list. */
  #identity(value: CelValue): string {
    const json = plain(value);
    if (this.#shape.listType === 'set' || !isObject(json)) return canonicalJson(json);
    return canonicalJson(this.#shape.keys.map((key) => json[key]));
  }

  #equalsUnordered(other: CelList, equal: (a: CelValue, b: CelValue) => boolean): boolean {
    if (other.size !== this.size) return false;
    const own = new Map(Array.from(this.values(), (value) => [this.#identity(value), value]));
    const seen = new Set<string>();
    for (const value of other.values()) {
      const id = this.#identity(value);
      const mine = own.get(id);
      if (mine === undefined || !equal(mine, value)) return false;
      seen.add(id);
    }
    return seen.size === own.size;
  }

  override concat(other: CelList): CelList {
    if (this.equals === undefined) return super.concat(other);
    const merged = new Map(Array.from(this.values(), (value) => [this.#identity(value), value]));
    for (const value of other.values()) {
      const id = this.#identity(value);
      if (this.#shape.listType === 'map' || !merged.has(id)) merged.set(id, value);
    }
    const items = Array.from(merged.values());
    return new SchemaList(this.#shape, items.length, (index) => items[index]!);
  }
}

const plain = (value: CelValue): unknown => {
  if (value instanceof SchemaObject) return value.json;
  if (value instanceof CelDuration || value instanceof CelTimestamp) return String(value.nanos);
  if (typeof value === 'bigint') return integerValue(value);
  if (value instanceof CelMap) {
    return Object.fromEntries(Array.from(value.keys(), (key) => [plain(key), plain(value.find(key)!)]));
  }
  return value instanceof CelList ? Array.from(value.values(), plain) : value;
};

class SchemaMap extends JsonMap {
  readonly #shape: MapShape;

  constructor(shape: MapShape, object: Json) {
    super(object);
    this.#shape = shape;
  }

  protected override convert(value: unknown): CelValue {
    return valueOf(this.#shape.value, value);
  }
}

/** An object whose fields CEL reads by their escaped names. Fields outside the schema only affect equality. */
class SchemaObject extends CelMap {
  readonly #shape: ObjectShape;
  readonly json: Json;

  constructor(shape: ObjectShape, json: Json) {
    super();
    this.#shape = shape;
    this.json = json;
  }
  get size(): number {
    return keysOf(this.json).length;
  }
  find(key: CelValue): CelValue | undefined {
    const field = typeof key === 'string' ? fieldNamed(this.#shape, key) : undefined;
    if (field === undefined || !Object.hasOwn(this.json, field.name)) return undefined;
    const value = this.json[field.name];
    // null counts as missing, even if the schema allows it.
    if (value === undefined || value === null) return undefined;
    return valueOf(field.shape, value);
  }
  *keys(): Generator<CelValue> {
    for (const [escaped, { name }] of this.#shape.fields) {
      if (Object.hasOwn(this.json, name) && this.json[name] !== null) yield escaped;
    }
  }
  /** Compares the fields that `keys` omits: nulls, unreadable fields, and unknown fields if both objects have them. */
  override restEquals(other: CelMap): boolean {
    if (!(other instanceof SchemaObject)) return !Object.values(this.json).includes(null);
    const known = new Set(Array.from(this.#shape.fields.values(), ({ name }) => name));
    const isShared = (name: string): boolean => Object.hasOwn(this.json, name) === Object.hasOwn(other.json, name);
    if (!this.#shape.declared.every(isShared)) return false;
    const rest = Object.keys(this.json).filter((name) => !known.has(name) || this.json[name] === null);
    return rest.filter(isShared).every((name) => deepEqual(this.json[name], other.json[name]));
  }
}
