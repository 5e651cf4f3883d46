/**
 * Reads a message in protobuf's JSON mapping (https://protobuf.dev/programming-guides/json/): fields by their proto
 * name or in lowerCamel, bytes in base64, 64-bit integers as strings or numbers, enums by name or number.
 * Unknown fields are ignored. Error messages match those of Go's protojson, which etcd's gateway uses.
 */
import protobuf from 'protobufjs';
import { memoizedByObject } from '../../base/memoized.ts';
import { JsonCursor } from '../../base/text/json-cursor.ts';

export class FromJsonError extends Error {
  override name = 'FromJsonError';
}

/** the maximum nesting depth of messages; each level needs two or three stack frames */
const depthMax = 1000;
const integerForm = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([-+]?\d+))?$/;
const exponentMax = 40;

type Range = readonly [min: bigint, max: bigint];
const ranges: Readonly<Record<string, Range>> = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};
const safeMax = BigInt(Number.MAX_SAFE_INTEGER);

const fieldsOf = memoizedByObject((type: protobuf.Type): ReadonlyMap<string, protobuf.Field> => {
  const fields = new Map<string, protobuf.Field>();
  for (const field of type.fieldsArray) {
    field.resolve();
    fields.set(protoNameOf(field), field);
    fields.set(jsonNameOf(field), field);
  }
  return fields;
});

type Named = protobuf.Field & { protoName?: string; jsonName?: string };
export const protoNameOf = (field: protobuf.Field): string => (field as Named).protoName ?? field.name;
const jsonNameOf = (field: protobuf.Field): string => (field as Named).jsonName ?? field.name;

/** Returns a oneof's full name as the .proto file spells it: `request_union` instead of `requestUnion`. */
function unionName({ fullName }: protobuf.OneOf): string {
  const at = fullName.lastIndexOf('.') + 1;
  return fullName.slice(1, at) + fullName.slice(at).replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** Parses an integer in any JSON notation, including `1e3` and `10.0`; undefined if the value is not an integer. */
function integerOf(text: string): bigint | undefined {
  const match = integerForm.exec(text);
  if (match === null) return undefined;
  const [, sign = '', whole = '', fraction = '', exponentText = '0'] = match;
  const exponent = Number(exponentText);
  let digits = (whole + fraction).replace(/^0+(?=\d)/, '');
  if (/^0+$/.test(digits)) return 0n;
  if (Math.abs(exponent) > exponentMax) return undefined;
  const shift = exponent - fraction.length;
  if (shift >= 0) digits += '0'.repeat(shift);
  else {
    if (!/^0*$/.test(digits.slice(shift))) return undefined;
    digits = digits.slice(0, shift) || '0';
  }
  return BigInt(sign + digits);
}

function integer(field: protobuf.Field, token: string): number | bigint | undefined {
  const range = ranges[field.type];
  const text = token.startsWith('"') ? (JSON.parse(token) as string) : token;
  const value = integerOf(text);
  if (range === undefined || value === undefined || value < range[0] || value > range[1]) return undefined;
  if (field.type.endsWith('32')) return Number(value);
  if (field.options?.['jstype'] !== 'JS_NUMBER') return value;
  // clamp to the safe integer range, because clients send larger values only to mean "no limit"
  return Number(value > safeMax ? safeMax : value < -safeMax ? -safeMax : value);
}

const base64Form = /^[A-Za-z0-9+/]*={0,2}$/;

function bytesOf(token: string): Uint8Array | undefined {
  if (!token.startsWith('"')) return undefined;
  const text = (JSON.parse(token) as string).replace(/[\r\n]/g, '');
  // a string uses either the standard or the URL alphabet, not both
  const standard = /[-_]/.test(text)
    ? /[+/]/.test(text)
      ? '!'
      : text.replaceAll('-', '+').replaceAll('_', '/')
    : text;
  const bare = standard.replace(/==?$/, '');
  const padded = bare.length < standard.length;
  if (!base64Form.test(standard) || bare.length % 4 === 1 || (padded && standard.length % 4 !== 0)) return undefined;
  return new Uint8Array(Buffer.from(bare, 'base64'));
}

/** marks unknown enum names, which are ignored like unknown fields */
const skip = Symbol('skip');

function scalar(field: protobuf.Field, token: string): unknown {
  if (field.resolvedType instanceof protobuf.Enum) {
    if (token.startsWith('"')) {
      const name = JSON.parse(token) as string;
      return Object.hasOwn(field.resolvedType.values, name) ? field.resolvedType.values[name] : skip;
    }
    const value = integerOf(token);
    return value === undefined || value < -(2n ** 31n) || value >= 2n ** 31n ? undefined : Number(value);
  }
  switch (field.type) {
    case 'string':
      return token.startsWith('"') ? (JSON.parse(token) as string) : undefined;
    case 'bytes':
      return bytesOf(token);
    case 'bool':
      return token === 'true' ? true : token === 'false' ? false : undefined;
    default:
      return integer(field, token);
  }
}

class Reader {
  readonly #json: JsonCursor;

  constructor(text: string) {
    this.#json = new JsonCursor(text);
  }

  message(type: protobuf.Type, depth = 1): Record<string, unknown> {
    const json = this.#json;
    if (depth > depthMax) throw new FromJsonError('proto: exceeded max recursion depth');
    if (!json.take('{')) this.#unexpected();
    const fields = fieldsOf(type);
    const message: Record<string, unknown> = {};
    const seen = new Set<protobuf.Field | protobuf.OneOf>();
    for (let first = true; !json.take('}'); first = false) {
      if (!first) json.token(); // a comma
      json.peek();
      const at = json.pos;
      const name = json.token();
      json.token(); // a colon
      const field = fields.get(JSON.parse(name) as string);
      if (field === undefined) {
        json.skip();
        continue;
      }
      if (seen.has(field)) this.#refuse(at, `duplicate field ${name}`);
      seen.add(field);
      if (json.peek() === 'n') {
        json.skip();
        continue;
      }
      if (field.partOf !== null) {
        if (seen.has(field.partOf)) {
          this.#refuse(at, `error parsing ${name}, oneof ${unionName(field.partOf)} is already set`);
        }
        seen.add(field.partOf);
      }
      const value = field.repeated ? this.#list(field, depth) : this.#single(field, depth);
      if (value !== skip) message[field.name] = value;
    }
    return message;
  }

  #list(field: protobuf.Field, depth: number): unknown[] {
    const json = this.#json;
    if (!json.take('[')) this.#unexpected();
    const list: unknown[] = [];
    for (let first = true; !json.take(']'); first = false) {
      if (!first) json.token();
      const value = this.#single(field, depth);
      if (value !== skip) list.push(value);
    }
    return list;
  }

  #single(field: protobuf.Field, depth: number): unknown {
    const { resolvedType } = field;
    if (resolvedType instanceof protobuf.Type) return this.message(resolvedType, depth + 1);
    this.#json.peek();
    const at = this.#json.pos;
    const token = this.#json.token();
    const value = scalar(field, token);
    if (value === undefined) {
      const kind = resolvedType instanceof protobuf.Enum ? 'enum' : field.type;
      this.#refuse(at, `invalid value for ${kind} field ${jsonNameOf(field)}: ${token}`);
    }
    return value;
  }

  #unexpected(): never {
    const json = this.#json;
    json.peek();
    const at = json.pos;
    throw new FromJsonError(`proto: syntax error (${json.placeOf(at)}): unexpected token ${json.token()}`);
  }

  #refuse(at: number, what: string): never {
    throw new FromJsonError(`proto: (${this.#json.placeOf(at)}): ${what}`);
  }
}

/** Converts one complete JSON value into a message that the codecs of load.ts can encode. Throws FromJsonError. */
export const messageFromJson = (type: protobuf.Type, text: string): Record<string, unknown> =>
  new Reader(text).message(type);
