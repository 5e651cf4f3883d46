/**
 * Decodes JSON values against the API's type schemas, like Kubernetes' typed JSON decoder. A wrong type throws Go's
 * error. Unknown and duplicate fields are reported. The result is normalized as in Go (see go-values.ts).
 */
import { isObject } from '../../base/json-object.ts';
import { setOwn } from '../meta/clone.ts';
import { largeIntegerOf } from '../meta/large-integer.ts';
import { goQuote } from '../meta/go-text.ts';
import { formatQuantity, parseQuantity } from '../meta/quantity.ts';
import { formatMicroTime, formatTime, isNormalTime, parseMicroTime, parseTime, zeroTimeSeconds } from '../meta/time.ts';
import { jsonSchemaType, structOf, type StructSchema, type TypeNode } from '../schema/schema.ts';
import { fieldValue, finishStruct, omitted, writableInteger, zeroOf } from './go-values.ts';
import { JsonNumber, plain } from './json-scanner.ts';

/** A value of the wrong type; the message is Go's. */
export class DecodeError extends Error {
  override name = 'DecodeError';
}

export interface StructDecoding {
  object: Record<string, unknown>;
  /** `unknown field "spec.foo"`, `duplicate field "spec.replicas"` */
  strictErrors: string[];
}

/** the maximum number of reported errors */
export const strictErrorsMax = 100;

interface Context {
  readonly duplicates: ReadonlyMap<object, ReadonlySet<string>>;
  readonly strictErrors: Set<string>;
}

/** The location of a value: its parent and the last segment of its path. The whole path is built only for errors. */
interface Place {
  readonly parent: Place | undefined;
  /** the name of a field, the key of a map, or the index of an item */
  readonly step: string | number;
  /** for a field, the struct that has it */
  readonly struct: StructSchema | undefined;
}

const root: Place = { parent: undefined, step: '', struct: undefined };
const below = (parent: Place, step: Place['step'], struct?: StructSchema): Place => ({ parent, step, struct });

function stepsTo(place: Place): Place[] {
  const steps: Place[] = [];
  for (let at = place; at.parent !== undefined; at = at.parent) steps.push(at);
  return steps.reverse();
}

const noDuplicates: ReadonlyMap<object, ReadonlySet<string>> = new Map();

/** Decodes a struct. Throws DecodeError. `duplicates` come from scanJson. */
export function decodeStruct(
  value: unknown,
  schema: StructSchema,
  duplicates: ReadonlyMap<object, ReadonlySet<string>> = noDuplicates,
): StructDecoding {
  const context: Context = { duplicates, strictErrors: new Set() };
  const node: TypeNode = { kind: 'struct', name: schema.name, go: `v1.${schema.goName}` };
  const object = decodeNode(value, node, root, context) as Record<string, unknown> | undefined;
  return { object: object ?? finishStruct(schema, {}), strictErrors: [...context.strictErrors] };
}

function strict(context: Context, what: 'unknown' | 'duplicate', place: Place, key: string): void {
  if (context.strictErrors.size >= strictErrorsMax) return;
  const steps = stepsTo(below(place, key)).map(({ step }) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
  context.strictErrors.add(`${what} field ${goQuote(steps.join('').slice(1))}`);
}

/** Names the type of a JSON value, as the errors of Go's decoder do. */
export function goJsonType(value: unknown): string {
  if (typeof value === 'number') return 'number';
  if (value instanceof JsonNumber) return 'number';
  if (typeof value === 'boolean') return 'bool';
  if (Array.isArray(value)) return 'array';
  return typeof value === 'string' ? 'string' : 'object';
}

function wrongType(value: unknown, node: TypeNode, place: Place, what = goJsonType(value)): DecodeError {
  // the path in Go's message has only field names, without list indexes and map keys
  const fields = stepsTo(place).filter(({ struct }) => struct !== undefined);
  const path = fields.map(({ step }) => step).join('.');
  const into = fields.length === 0 ? 'Go value' : `Go struct field ${fields.at(-1)?.struct?.goName}.${path}`;
  return new DecodeError(`json: cannot unmarshal ${what} into ${into} of type ${node.go}`);
}

/** Returns undefined for null, so that the caller treats it like a missing value. */
function decodeNode(value: unknown, node: TypeNode, place: Place, context: Context): unknown {
  if (value === null || value === undefined) return undefined;
  const large = largeIntegerOf(value);
  if (large !== undefined) return decodeNode(new JsonNumber(String(large)), node, place, context);
  switch (node.kind) {
    case 'struct':
      return decodeObject(value, node, place, context);
    case 'list':
      return decodeList(value, node, place, context);
    case 'map':
      return decodeMap(value, node, place, context);
    case 'schemaOr':
      return decodeSchemaOr(value, node, place, context);
    case 'fieldsV1':
      // no need for `plain`, which converts numbers: a valid FieldsV1 has no numbers, and readFieldSet checks that
      if (node.go === 'v1.FieldsV1') return value;
      return plain(value);
    case 'any':
    case 'rawExtension':
      return plain(value);
    default:
      return decodeScalar(value, node, place);
  }
}

const jsonSchema: TypeNode = { kind: 'struct', name: jsonSchemaType, go: 'v1.JSONSchemaProps' };

function decodeSchemaOr(
  value: unknown,
  node: TypeNode & { kind: 'schemaOr' },
  place: Place,
  context: Context,
): unknown {
  if (isObject(value) && !(value instanceof JsonNumber)) return decodeNode(value, jsonSchema, place, context);
  if (node.other === 'bool') {
    if (typeof value === 'boolean') return value;
    throw new DecodeError('boolean or JSON schema expected');
  }
  // Go silently ignores a value that is neither an object nor an array.
  if (!Array.isArray(value)) return undefined;
  if (node.other === 'strings') return plain(value);
  return value.map((item, i) => decodeNode(item, jsonSchema, below(place, i), context) ?? {});
}

function decodeObject(value: unknown, node: TypeNode & { kind: 'struct' }, place: Place, context: Context): unknown {
  if (!isObject(value) || value instanceof JsonNumber) throw wrongType(value, node, place);
  const schema = structOf(node.name);
  const duplicates = context.duplicates.get(value);
  const object: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    const field = schema.fields.get(key);
    if (field === undefined) {
      strict(context, 'unknown', place, key);
      continue;
    }
    if (duplicates?.has(key)) strict(context, 'duplicate', place, key);
    const decoded = fieldValue(field, decodeNode(value[key], field.node, below(place, key, schema), context));
    if (decoded !== omitted) object[key] = decoded;
  }
  return finishStruct(schema, object);
}

function decodeList(value: unknown, node: TypeNode & { kind: 'list' }, place: Place, context: Context): unknown {
  if (!Array.isArray(value)) throw wrongType(value, node, place);
  const { element } = node;
  return value.map((item, i) => {
    const at = element.kind === 'struct' || element.kind === 'map' ? below(place, i) : place;
    const decoded = decodeNode(item, element, at, context);
    return decoded === undefined ? zeroOf(element) : decoded;
  });
}

function decodeMap(value: unknown, node: TypeNode & { kind: 'map' }, place: Place, context: Context): unknown {
  if (!isObject(value) || value instanceof JsonNumber) throw wrongType(value, node, place);
  const duplicates = context.duplicates.get(value);
  const map: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    if (duplicates?.has(key)) strict(context, 'duplicate', place, key);
    const at = node.element.kind === 'struct' ? below(place, key) : place;
    const decoded = decodeNode(value[key], node.element, at, context);
    // null becomes '' in a map of bytes, because Kubernetes stores objects as protobuf, where bytes cannot be null
    const zero = node.element.kind === 'bytes' ? '' : zeroOf(node.element);
    setOwn(map, key, decoded === undefined ? zero : decoded);
  }
  return map;
}

const int32Range: [bigint, bigint] = [-(2n ** 31n), 2n ** 31n - 1n];
const int64Range: [bigint, bigint] = [-(2n ** 63n), 2n ** 63n - 1n];

function decodeInteger(value: unknown, node: TypeNode, place: Place, range: [bigint, bigint]): number {
  if (typeof value === 'number' && value === (value | 0)) return value | 0; // an int32 fits both ranges
  if (typeof value !== 'number' && !(value instanceof JsonNumber)) throw wrongType(value, node, place);
  const text = value instanceof JsonNumber ? value.text : String(value);
  if (!/^-?[0-9]{1,20}$/.test(text)) throw wrongType(value, node, place, `number ${text}`);
  const exact = BigInt(text);
  const [low, high] = range;
  if (exact < low || exact > high) throw wrongType(value, node, place, `number ${text}`);
  return writableInteger(Number(exact));
}

type Scalar = Exclude<TypeNode, { kind: 'struct' | 'list' | 'map' | 'any' | 'fieldsV1' | 'rawExtension' | 'schemaOr' }>;

function decodeScalar(value: unknown, node: Scalar, place: Place): unknown {
  switch (node.kind) {
    case 'string':
      if (typeof value !== 'string') throw wrongType(value, node, place);
      return value;
    case 'bool':
      if (typeof value !== 'boolean') throw wrongType(value, node, place);
      return value;
    case 'int32':
      return decodeInteger(value, node, place, int32Range);
    case 'int64':
      return decodeInteger(value, node, place, int64Range);
    case 'float64': {
      const float = value instanceof JsonNumber ? Number(value.text) : value;
      if (typeof float !== 'number') throw wrongType(value, node, place);
      if (!Number.isFinite(float)) throw wrongType(value, node, place, `number ${(value as JsonNumber).text}`);
      return float;
    }
    case 'bytes':
      if (typeof value !== 'string') throw wrongType(value, node, place);
      return checkedBase64(value);
    case 'quantity':
      return decodeQuantity(value);
    case 'intOrString':
      if (typeof value === 'string') return value;
      return decodeInteger(value, { kind: 'int32', go: 'int32' }, place, int32Range);
    default:
      return decodeTime(value, node, place);
  }
}

/** Decodes a quantity, which can also be a number: `cpu: 1`, `cpu: 0.5`. */
function decodeQuantity(value: unknown): string {
  const text =
    typeof value === 'string' ? value.trim() : value instanceof JsonNumber ? value.text : JSON.stringify(plain(value));
  return formatQuantity(parseQuantity(text));
}

function decodeTime(value: unknown, node: Scalar, place: Place): unknown {
  if (typeof value !== 'string') throw wrongType(value, { kind: 'string', go: 'string' }, place);
  if (node.kind === 'duration' || isNormalTime(value, node.kind === 'microTime')) return value;
  const instant = node.kind === 'microTime' ? parseMicroTime(value) : parseTime(value);
  if (instant.seconds === zeroTimeSeconds && instant.nanos === 0) return null;
  return node.kind === 'microTime' ? formatMicroTime(instant) : formatTime(instant);
}

const base64Alphabet = /[^A-Za-z0-9+/]/;

/** Checks base64 like Go: it requires padding and the standard alphabet, and ignores newlines. */
function checkedBase64(text: string): string {
  const compact = text.replaceAll(/[\r\n]/g, '');
  const body = compact.replace(/={0,2}$/, '');
  const wrong = base64Alphabet.exec(body);
  if (wrong !== null) throw new DecodeError(`illegal base64 data at input byte ${wrong.index}`);
  if (compact.length % 4 !== 0) {
    throw new DecodeError(`illegal base64 data at input byte ${Math.floor(compact.length / 4) * 4}`);
  }
  return compact;
}
