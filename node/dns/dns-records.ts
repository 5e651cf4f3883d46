/**
 * Shortens DNS messages (RFC 1035): a repeated name becomes a pointer, and an answer that is too long is cut between
 * records. In these examples, a 2-byte pointer replaces the part in brackets:
 *
 *     [web.shop.svc.cluster.local]         2 bytes instead of 28
 *     db-0.[web.shop.svc.cluster.local]    7 bytes instead of 33
 */
import { emptyAnswer, flagTruncated, headerBytes, questionEnd, typeOpt } from './dns-message.ts';

interface PlacedRecord {
  readonly start: number;
  /** the offset of the record's type field, which follows its name */
  readonly type: number;
  readonly end: number;
}

const typeSrv = 33;
const pointerBits = 0xc0;
const pointerBytes = 2;
/** The size of a record's fixed fields: type, class, TTL and data length. */
const fixedBytes = 10;
/** The largest offset that a compression pointer can refer to, because it has 14 bits. */
const pointedMax = 0x3fff;

function nameEnd(message: Buffer, start: number): number {
  let at = start;
  for (let length = message.readUInt8(at); length !== 0; length = message.readUInt8(at)) {
    if (length >= pointerBits) return at + pointerBytes;
    at += length + 1;
  }
  return at + 1;
}

/** Yields the records. Throws a RangeError if the message is incomplete. */
function* recordsFrom(message: Buffer, start: number): Generator<PlacedRecord> {
  const count = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(10);
  let at = start;
  for (let i = 0; i < count; i++) {
    const type = nameEnd(message, at);
    const end = type + fixedBytes + message.readUInt16BE(type + fixedBytes - 2);
    if (end > message.length) throw new RangeError('the message is cut off');
    yield { start: at, type, end };
    at = end;
  }
}

class NamePointers {
  readonly #offsets = new Map<string, number>();

  /**
   * Records a name's position in the compressed message, so that later names can point to it. `from` is its position
   * in the original. `literalBytes` is the length of the part that no pointer has replaced.
   */
  note(message: Buffer, from: number, at: number, literalBytes = Infinity): void {
    const end = nameEnd(message, from);
    for (let label = from; message[label] !== 0 && label - from < literalBytes; label += (message[label] ?? 0) + 1) {
      const offset = at + label - from;
      const rest = message.toString('latin1', label, end);
      if (offset <= pointedMax && !this.#offsets.has(rest)) this.#offsets.set(rest, offset);
    }
  }

  /** Compresses a name: replaces its longest suffix that the new message already contains with a pointer. */
  short(message: Buffer, from: number, end: number): Buffer {
    for (let label = from; message[label] !== 0; label += (message[label] ?? 0) + 1) {
      const offset = this.#offsets.get(message.toString('latin1', label, end));
      if (offset === undefined) continue;
      const pointer = Buffer.from([pointerBits | (offset >> 8), offset & 0xff]);
      return Buffer.concat([message.subarray(from, label), pointer]);
    }
    return message.subarray(from, end);
  }
}

/** Compresses the names in an answer. `message` must have one question and no pointers. */
export function withShortNames(message: Buffer): Buffer {
  const names = new NamePointers();
  names.note(message, headerBytes, headerBytes);
  const start = questionEnd(message) ?? headerBytes;
  const parts = [message.subarray(0, start)];
  let at = start;
  for (const record of recordsFrom(message, start)) {
    const name = names.short(message, record.start, record.type);
    parts.push(name, message.subarray(record.type, record.end));
    const isWhole = name.length === record.type - record.start;
    names.note(message, record.start, at, isWhole ? name.length : name.length - pointerBytes);
    const data = record.type + fixedBytes;
    // remember where each SRV target is, so that additional records can point to it.
    // The target itself must stay uncompressed
    if (message.readUInt16BE(record.type) === typeSrv) {
      names.note(message, data + 6, at + name.length + fixedBytes + 6);
    }
    at += name.length + record.end - record.type;
  }
  return Buffer.concat(parts);
}

/** Keeps as many records as fit in `bytesMax`. A client that cannot retry over TCP can at least use those. */
function cut(answer: Buffer, bytesMax: number): Buffer {
  const start = questionEnd(answer);
  if (start === undefined) throw new RangeError('the answer has no question');
  const answers = answer.readUInt16BE(6);
  const records = [...recordsFrom(answer, start)];
  const opt = records.find(({ type }) => answer.readUInt16BE(type) === typeOpt);
  const tail = opt === undefined ? Buffer.alloc(0) : answer.subarray(opt.start, opt.end);
  const kept = records.slice(0, answers).filter(({ end }) => end + tail.length <= bytesMax);
  const short = Buffer.concat([answer.subarray(0, kept.at(-1)?.end ?? start), tail]);
  if (kept.length < answers) short.writeUInt8(short.readUInt8(2) | flagTruncated, 2);
  short.writeUInt16BE(kept.length, 6);
  short.writeUInt16BE(0, 8);
  short.writeUInt16BE(opt === undefined ? 0 : 1, 10);
  return short;
}

/** Truncates an answer that exceeds `bytesMax`. Over UDP, the truncation flag tells the client to use TCP. */
export function truncate(answer: Buffer, bytesMax: number): Buffer {
  if (answer.length <= bytesMax) return answer;
  try {
    return cut(answer, bytesMax);
  } catch {
    const short = emptyAnswer(answer); // an external nameserver sent unreadable records
    short.writeUInt8(short.readUInt8(2) | flagTruncated, 2);
    return short;
  }
}
