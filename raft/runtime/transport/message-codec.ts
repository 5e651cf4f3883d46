// this import path omits the native string decoder, which costs more than it saves for our few short strings
import { Packr } from 'msgpackr/pack';
import type { Entry, EntryType, Message, MessageType, SnapshotMeta } from '../../core/types.ts';
import { messageOf } from '../../../base/message-of.ts';

/**
 * Encodes batches of messages as msgpack arrays. A field is identified by its position, and a type by a number.
 * Append new fields and types at the end; a field that an older sender omits is decoded as undefined.
 */
const messageTypes: readonly MessageType[] = [
  'pre-vote',
  'pre-vote-resp',
  'vote',
  'vote-resp',
  'app',
  'app-resp',
  'heartbeat',
  'heartbeat-resp',
  'snap',
  'prop',
  'read-index',
  'read-index-resp',
  'transfer-leader',
  'timeout-now',
  'forget-leader',
];
const entryTypes: readonly EntryType[] = ['normal', 'conf-change'];

const packr = new Packr({ useRecords: false, variableMapSize: true });

function toWire(m: Message): unknown[] {
  return [
    messageTypes.indexOf(m.type),
    m.from,
    m.to,
    m.term,
    m.index ?? null,
    m.logTerm ?? null,
    m.entries?.map((e) => [e.term, e.index, entryTypes.indexOf(e.type), e.data]) ?? null,
    m.commit ?? null,
    m.reject ?? null,
    m.rejectHint ?? null,
    m.context ?? null,
    m.snapshot ?? null,
    m.commitTerm ?? null,
  ];
}

function refuse(field: string): never {
  throw new RangeError(`a peer sent a message whose ${field} is invalid`);
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isIds = (value: unknown): boolean => Array.isArray(value) && value.every((id) => typeof id === 'string');
const count = (value: unknown, field: string): number => (isCount(value) ? value : refuse(field));
const string = (value: unknown, field: string): string => (typeof value === 'string' ? value : refuse(field));
const optionalCount = (value: unknown, field: string): number | undefined =>
  value == null ? undefined : count(value, field);

function entriesOf(wire: unknown): Entry[] {
  if (!Array.isArray(wire)) refuse('entries');
  const entries: Entry[] = [];
  for (const fields of wire as unknown[]) {
    if (!Array.isArray(fields)) refuse('entries');
    const index = count(fields[1], 'entries');
    const type = entryTypes[count(fields[2], 'entries')];
    const data: unknown = fields[3];
    if (type === undefined) throw new RangeError(`a peer sent an entry of the unknown type ${String(fields[2])}`);
    // indexes must be consecutive, except in proposals, whose index is still 0
    const hasGap = index !== 0 && entries.length > 0 && index !== entries[entries.length - 1]!.index + 1;
    if (hasGap || !(data instanceof Uint8Array)) refuse('entries');
    entries.push({ term: count(fields[0], 'entries'), index, type, data });
  }
  return entries;
}

function snapshotOf(wire: Partial<SnapshotMeta>): SnapshotMeta {
  const { voters, votersOutgoing, learners, learnersNext } = wire.confState ?? {};
  const isValid =
    isCount(wire.index) && isCount(wire.term) && [voters, votersOutgoing, learners, learnersNext].every(isIds);
  return isValid ? (wire as SnapshotMeta) : refuse('snapshot');
}

/**
 * Decodes a message and validates each field, because the Raft core trusts its input. The fields are in the same order
 * as in `wholeMessage`, so that V8 uses one hidden class for all messages.
 */
function fromWire(wire: unknown): Message {
  if (!Array.isArray(wire)) throw new RangeError('a peer sent something other than a message');
  const w = wire as unknown[];
  const type = messageTypes[count(w[0], 'type')];
  if (type === undefined) throw new RangeError(`a peer sent a message of the unknown type ${String(w[0])}`);
  const reject = w[8] ?? undefined;
  return {
    type,
    from: string(w[1], 'from'),
    to: string(w[2], 'to'),
    term: count(w[3], 'term'),
    index: optionalCount(w[4], 'index'),
    logTerm: optionalCount(w[5], 'logTerm'),
    entries: w[6] == null ? undefined : entriesOf(w[6]),
    commit: optionalCount(w[7], 'commit'),
    commitTerm: optionalCount(w[12], 'commitTerm'),
    reject: reject === undefined || typeof reject === 'boolean' ? reject : refuse('reject'),
    rejectHint: optionalCount(w[9], 'rejectHint'),
    context: w[10] == null ? undefined : string(w[10], 'context'),
    snapshot: w[11] == null ? undefined : snapshotOf(w[11]),
  };
}

export const encodeMessages = (messages: readonly Message[]): Uint8Array => packr.pack(messages.map(toWire));

/** Throws RangeError if the bytes are not a valid batch. */
export function decodeMessages(bytes: Uint8Array): Message[] {
  let wire: unknown;
  try {
    wire = packr.unpack(bytes);
  } catch (error) {
    throw new RangeError(`a peer sent data that is not msgpack: ${messageOf(error)}`, { cause: error });
  }
  if (!Array.isArray(wire)) throw new RangeError('a peer sent something other than a batch of messages');
  return wire.map(fromWire);
}

/** The approximate size of a message on the wire and in a queue. */
export function messageBytes(message: Message): number {
  let bytes = 128;
  for (const entry of message.entries ?? []) bytes += entry.data.length + 32;
  return bytes;
}
