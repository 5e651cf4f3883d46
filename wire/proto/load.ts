/**
 * Turns proto3 sources into codecs. For each message an encode and a decode function is generated once, on first use.
 *
 * How values look in JavaScript:
 *   field names        camelCase (`range_end` → `rangeEnd`; `peerURLs`, `ID` stay)
 *   bytes              Uint8Array; decoded ones are views of the input, so copy them to keep them
 *   64-bit integers    bigint; with `[jstype = JS_NUMBER]` a number (exact to 2^53)
 *   enums              numbers
 *   map<K, V>          a plain object
 *   absent fields      proto3's default ('', 0, 0n, false, [], {}, empty bytes), but `undefined` for messages, oneof
 *                      members and `optional` fields
 * To encode, any field may be left out or undefined.
 */
import protobuf from 'protobufjs';
import { WireError, WireReader } from './wire-reader.ts';
import { WireWriter } from './wire-writer.ts';

type Primitive = string | number | bigint | boolean | undefined | null;
/** A message to encode. All fields are optional at every depth. */
export type Loose<T> = T extends Primitive | Uint8Array
  ? T
  : T extends readonly (infer U)[]
    ? readonly Loose<U>[] | (U extends Primitive | Uint8Array ? never : LazyList<Loose<U>>)
    : { readonly [K in keyof T]?: Loose<T[K]> };

/** An encoder accepts this in place of an array of messages. */
export interface LazyList<T> {
  readonly length: number;
  read(index: number): T;
  /** the message's bytes, if it is already encoded */
  encoded(index: number): Uint8Array | undefined;
}

export interface ProtoCodec<T> {
  readonly name: string;
  encode(message: Loose<T>): Uint8Array;
  /** returns the same bytes in parts, without copying large fields; those must not change while the parts are in use */
  encodeParts(message: Loose<T>): Uint8Array[];
  /** throws WireError on malformed input */
  decode(bytes: Uint8Array): T;
}

export interface ProtoMethod {
  /** `/etcdserverpb.KV/Range` */
  readonly path: string;
  readonly kind: 'unary' | 'server-stream' | 'client-stream' | 'bidi-stream';
  readonly request: ProtoCodec<unknown>;
  readonly response: ProtoCodec<unknown>;
}

export interface LoadedProto {
  /** returns a codec by the full name, `etcdserverpb.RangeRequest`; its first use throws if there is no such message */
  codec<T = Record<string, unknown>>(fullName: string): ProtoCodec<T>;
  /** returns the definition of a message by its full name; throws for an unknown name */
  type(fullName: string): protobuf.Type;
  /** every method of every service, by path */
  readonly methods: ReadonlyMap<string, ProtoMethod>;
}

type Encode = (message: never, writer: WireWriter) => void;
type Decode = (reader: WireReader, end: number) => unknown;
interface Generated {
  encode: Encode;
  decode: Decode;
}

/** A scalar's wire type, its method name in WireReader and WireWriter, and its default value as JavaScript source. */
interface Scalar {
  readonly wire: 0 | 1 | 2 | 5;
  readonly method: string;
  readonly zero: string;
}

const scalars: Readonly<Record<string, Scalar>> = {
  int32: { wire: 0, method: 'int32', zero: '0' },
  uint32: { wire: 0, method: 'uint32', zero: '0' },
  bool: { wire: 0, method: 'bool', zero: 'false' },
  double: { wire: 1, method: 'double', zero: '0' },
  float: { wire: 5, method: 'float', zero: '0' },
  fixed64: { wire: 1, method: 'fixed64Big', zero: '0n' },
  string: { wire: 2, method: 'string', zero: "''" },
  bytes: { wire: 2, method: 'bytesField', zero: 'noBytes' },
};
const wide = new Set(['int64', 'uint64']);

function scalarOf(field: protobuf.FieldBase, type: string): Scalar | undefined {
  if (field.resolvedType instanceof protobuf.Enum && type === field.type) return scalars['int32'];
  if (!wide.has(type)) return scalars[type];
  const asNumber = field.options?.['jstype'] === 'JS_NUMBER';
  return asNumber ? { wire: 0, method: type, zero: '0' } : { wire: 0, method: `${type}Big`, zero: '0n' };
}

const hasPresence = (field: protobuf.Field): boolean => field.partOf !== null && field.partOf !== undefined;

function mapSource(field: protobuf.MapField): { write: string; read: string } {
  const key = scalarOf(field, field.keyType);
  if (key === undefined) throw new WireError(`${field.fullName}: unsupported key type ${field.keyType}`);
  const value = scalarOf(field, field.type);
  const access = `m.${field.name}`;
  const keyOf = key.zero === "''" ? 'k' : key.zero === '0n' ? 'BigInt(k)' : 'Number(k)';
  const valueTag = (2 << 3) | (value?.wire ?? 2);
  const writeValue =
    value === undefined
      ? `{ const b = w.mark(); ${nested(field)}.encode(${access}[k], w); w.length(b); }`
      : `w.${value.method}(${access}[k]);`;
  const write =
    `if (${access} != null) { for (const k of Object.keys(${access}).reverse()) { const a = w.mark(); ${writeValue} ` +
    `w.uint32(${valueTag}); w.${key.method}(${keyOf}); w.uint32(${(1 << 3) | key.wire}); w.length(a); ` +
    `w.uint32(${(field.id << 3) | 2}); } }`;
  const readValue =
    value === undefined ? `{ const e2 = r.end(); v = ${nested(field)}.decode(r, e2); }` : `v = r.${value.method}();`;
  const zero = value?.zero ?? `${nested(field)}.decode(r, r.pos)`;
  const read =
    `{ const e1 = r.end(); let k = ${key.zero}, v; while (r.pos < e1) { const t1 = r.uint32(); ` +
    `if (t1 >>> 3 === 1) k = r.${key.method}(); else if (t1 >>> 3 === 2) ${readValue} else r.skip(t1 & 7); } ` +
    `${access}[k] = v === undefined ? ${zero} : v; }`;
  return { write, read };
}

function typeName(field: protobuf.FieldBase): string {
  const name = field.resolvedType?.fullName;
  if (name === undefined) throw new WireError(`${field.fullName}: unknown type ${field.type}`);
  return name.slice(1);
}

/**
 * The name of the variable in which generated code caches the codec of a field's message type.
 * The variable is set on first use, because messages can contain each other.
 */
const slotOf = (field: protobuf.FieldBase): string => `$${typeName(field).replaceAll('.', '_')}`;
const nested = (field: protobuf.FieldBase): string =>
  `(${slotOf(field)} ??= types.get(${JSON.stringify(typeName(field))}))`;

function messageSource(field: protobuf.Field): { write: string; read: string } {
  const access = `m.${field.name}`;
  const type = nested(field);
  const tag = (field.id << 3) | 2;
  const one = (value: string): string =>
    `{ const a = w.mark(); ${type}.encode(${value}, w); w.length(a); w.uint32(${tag}); }`;
  if (field.repeated) {
    const loop = `for (let i = ${access}.length - 1; i >= 0; i--)`;
    const lazy =
      `{ const bytes = ${access}.encoded(i); if (bytes === undefined) ${one(`${access}.read(i)`)} ` +
      `else { w.bytesField(bytes); w.uint32(${tag}); } }`;
    return {
      write: `if (Array.isArray(${access})) ${loop} ${one(`${access}[i]`)} else if (${access} != null) ${loop} ${lazy}`,
      read: `{ const e = r.end(); ${access}.push(${type}.decode(r, e)); }`,
    };
  }
  return {
    write: `if (${access} != null) ${one(access)}`,
    read: `{ const e = r.end(); ${access} = ${type}.decode(r, e); }`,
  };
}

function scalarSource(field: protobuf.Field, scalar: Scalar): { write: string; read: string } {
  const access = `m.${field.name}`;
  const tag = ((field.id << 3) | scalar.wire) >>> 0;
  if (!field.repeated) {
    const filled = scalar.method === 'bytesField' ? ` && ${access}.length > 0` : ` && ${access} !== ${scalar.zero}`;
    const guard = `${access} != null${hasPresence(field) ? '' : filled}`;
    return {
      write: `if (${guard}) { w.${scalar.method}(${access}); w.uint32(${tag}); }`,
      read: `${access} = r.${scalar.method}();`,
    };
  }
  if (scalar.wire === 2) {
    return {
      write: `if (${access} != null) for (let i = ${access}.length - 1; i >= 0; i--) { w.${scalar.method}(${access}[i]); w.uint32(${tag}); }`,
      read: `${access}.push(r.${scalar.method}());`,
    };
  }
  const packed = (field.id << 3) | 2;
  return {
    write:
      `if (${access} != null && ${access}.length > 0) { const a = w.mark(); for (let i = ${access}.length - 1; i >= 0; i--) ` +
      `w.${scalar.method}(${access}[i]); w.length(a); w.uint32(${packed}); }`,
    read:
      `if ((tag & 7) === 2) { const e = r.end(); while (r.pos < e) ${access}.push(r.${scalar.method}()); } ` +
      `else ${access}.push(r.${scalar.method}());`,
  };
}

/** Returns the tags that the decoder accepts for a field. A value with any other wire type is skipped. */
function tagsOf(field: protobuf.Field): number[] {
  const scalar = field instanceof protobuf.MapField ? undefined : scalarOf(field, field.type);
  const wires = new Set([scalar?.wire ?? 2, ...(field.repeated ? [2] : [])]);
  return [...wires].map((wire) => ((field.id << 3) | wire) >>> 0);
}

function initialValue(field: protobuf.Field): string {
  if (field instanceof protobuf.MapField) return '{}';
  if (field.repeated) return '[]';
  if (hasPresence(field)) return 'undefined';
  return scalarOf(field, field.type)?.zero ?? 'undefined';
}

function sourceOf(field: protobuf.Field): { write: string; read: string } {
  if (field instanceof protobuf.MapField) return mapSource(field);
  const scalar = scalarOf(field, field.type);
  return scalar === undefined ? messageSource(field) : scalarSource(field, scalar);
}

/**
 * Generates a message's encoder and decoder. Decoding does not clear the other members of a oneof.
 * If two are present on the wire, which no encoder produces, both are set.
 */
function generate(type: protobuf.Type, types: { get(name: string): Generated }): Generated {
  const fields = type.fieldsArray.map((field) => field.resolve());
  const sources = fields.map((field) => ({ field, ...sourceOf(field) }));
  const writes = sources
    .toSorted((a, b) => b.field.id - a.field.id)
    .map((s) => s.write)
    .join('\n');
  const cases = sources
    .map(
      (s) =>
        `${tagsOf(s.field)
          .map((tag) => `case ${tag}:`)
          .join(' ')} ${s.read} break;`,
    )
    .join('\n');
  const initial = fields.map((field) => `${field.name}: ${initialValue(field)}`).join(', ');
  const slots = new Set(fields.filter((field) => scalarOf(field, field.type) === undefined).map(slotOf));
  const source = `${slots.size > 0 ? `let ${[...slots].join(', ')};` : ''} return {
    encode(m, w) { ${writes} },
    decode(r, end) {
      const m = { ${initial} };
      while (r.pos < end) {
        const tag = r.uint32();
        switch (tag) { ${cases} default: r.skipField(tag); }
      }
      if (r.pos !== end) throw new WireError('field of ${type.name} runs over the end of its message');
      return m;
    } };`;
  // The source is built only from our own schemas, never from input.
  // oxlint-disable-next-line no-new-func, no-implied-eval
  const make = new Function('types', 'noBytes', 'WireError', source) as (...args: unknown[]) => Generated;
  return make(types, new Uint8Array(0), WireError);
}

const writer = new WireWriter();

function kindOf(method: protobuf.Method): ProtoMethod['kind'] {
  if (method.requestStream) return method.responseStream ? 'bidi-stream' : 'client-stream';
  return method.responseStream ? 'server-stream' : 'unary';
}

function servicesOf(namespace: protobuf.NamespaceBase, out: protobuf.Service[] = []): protobuf.Service[] {
  for (const nested of namespace.nestedArray) {
    if (nested instanceof protobuf.Service) out.push(nested);
    else if (nested instanceof protobuf.Namespace) servicesOf(nested, out);
  }
  return out;
}

function parse(texts: readonly string[]): protobuf.Root {
  const root = new protobuf.Root();
  for (const text of texts) protobuf.parse(text, root, { keepCase: false });
  root.resolveAll();
  return root;
}

class Proto implements LoadedProto {
  readonly #texts: readonly string[];
  readonly #generated = new Map<string, Generated>();
  #root: protobuf.Root | undefined;
  #methods: ReadonlyMap<string, ProtoMethod> | undefined;

  constructor(texts: readonly string[]) {
    this.#texts = texts;
  }

  /** Parses on first use, because parsing takes 10 ms or more, and a program may load schemas that it never uses. */
  get #parsed(): protobuf.Root {
    return (this.#root ??= parse(this.#texts));
  }

  /** Returns a message's encoder and decoder, and generates them on first use. */
  get(fullName: string): Generated {
    return this.#generated.getOrInsertComputed(fullName, () => generate(this.type(fullName), this));
  }

  codec<T>(fullName: string): ProtoCodec<T> {
    let made: Generated | undefined;
    const write = (message: Loose<T>): WireWriter => {
      made ??= this.get(fullName);
      writer.reset();
      made.encode(message as never, writer);
      return writer;
    };
    return {
      name: fullName,
      encode: (message) => write(message).finish(),
      encodeParts: (message) => write(message).finishParts(),
      decode: (bytes) => {
        made ??= this.get(fullName);
        return made.decode(new WireReader(bytes), bytes.length) as T;
      },
    };
  }

  type(fullName: string): protobuf.Type {
    return this.#parsed.lookupType(fullName);
  }

  get methods(): ReadonlyMap<string, ProtoMethod> {
    return (this.#methods ??= this.#readMethods());
  }

  #readMethods(): Map<string, ProtoMethod> {
    const methods = new Map<string, ProtoMethod>();
    for (const service of servicesOf(this.#parsed)) {
      for (const method of service.methodsArray) {
        method.resolve();
        const path = `/${service.fullName.slice(1)}/${method.name}`;
        methods.set(path, {
          path,
          kind: kindOf(method),
          request: this.codec(method.resolvedRequestType?.fullName.slice(1) ?? method.requestType),
          response: this.codec(method.resolvedResponseType?.fullName.slice(1) ?? method.responseType),
        });
      }
    }
    return methods;
  }
}

/** The sources are parsed on first use. */
export const loadProto = (texts: string | readonly string[]): LoadedProto =>
  new Proto(typeof texts === 'string' ? [texts] : texts);
