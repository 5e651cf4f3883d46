/**
 * Converts a protobuf message, as load.ts decodes it, to JSON, like etcd's gateway. Fields have their proto names and
 * order, and default values are omitted. Bytes are base64, 64-bit integers are strings, and enums are names.
 */
import protobuf from 'protobufjs';
import { memoizedByObject } from '../../base/memoized.ts';
import { protoNameOf } from './from-json.ts';

type Message = Readonly<Record<string, unknown>>;
/** returns a scalar as one string, and a message in pieces */
type Write = (value: unknown) => string | Generator<string>;
interface FieldWriter {
  /** the property name in JavaScript */
  readonly name: string;
  /** `"mod_revision":` */
  readonly label: string;
  readonly repeated: boolean;
  /** true if the field tracks presence, so it is written whenever it is set, even to a default value */
  readonly presence: boolean;
  readonly write: Write;
}

function writerOf(field: protobuf.Field): Write {
  const { resolvedType } = field.resolve();
  if (resolvedType instanceof protobuf.Type) return (value) => jsonPieces(resolvedType, value as Message);
  if (resolvedType instanceof protobuf.Enum) {
    const names = resolvedType.valuesById;
    return (value) => JSON.stringify(names[value as number] ?? value);
  }
  if (field.type === 'bytes') {
    return (value) => {
      const { buffer, byteOffset, byteLength } = value as Uint8Array;
      return `"${Buffer.from(buffer, byteOffset, byteLength).toString('base64')}"`;
    };
  }
  if (field.type === 'int64' || field.type === 'uint64') return (value) => `"${String(value)}"`;
  return (value) => JSON.stringify(value);
}

const writersOf = memoizedByObject((type: protobuf.Type): readonly FieldWriter[] =>
  type.fieldsArray.map((field) => ({
    name: field.name,
    label: `${JSON.stringify(protoNameOf(field))}:`,
    repeated: field.repeated,
    presence: field.partOf !== null || field.resolve().resolvedType instanceof protobuf.Type,
    write: writerOf(field),
  })),
);

const isDefault = (value: unknown): boolean =>
  value === 0 || value === 0n || value === '' || value === false || (value instanceof Uint8Array && value.length === 0);

/** Yields the JSON in pieces, because a large response does not fit into one string. */
export function* jsonPieces(type: protobuf.Type, message: Message): Generator<string> {
  let text = '{';
  let comma = '';
  for (const { name, label, repeated, presence, write } of writersOf(type)) {
    const value = message[name];
    if (value === undefined || value === null || (!presence && isDefault(value))) continue;
    const values = repeated ? (value as readonly unknown[]) : [value];
    if (values.length === 0) continue;
    let separator = comma + label + (repeated ? '[' : '');
    for (const each of values) {
      const json = write(each);
      if (typeof json === 'string') text += separator + json;
      else {
        yield text + separator;
        yield* json;
        text = '';
      }
      separator = ',';
    }
    if (repeated) text += ']';
    comma = ',';
  }
  yield `${text}}`;
}
