/** The parts of DNS messages that forwarding needs (RFC 1035, RFC 6891). */

export const headerBytes = 12;
export const typeOpt = 41;
/** The largest UDP answer for a client without EDNS. */
const plainBytesMax = 512;
/** The largest payload of a UDP datagram over IPv4. */
const datagramBytesMax = 65_507;
/** The largest message over TCP, because its length prefix has 16 bits. */
export const messageBytesMax = 65_535;
const nameBytesMax = 255;
const labelBytesMax = 63;
export const flagTruncated = 0x02;
const flagIsAnswer = 0x80;
const codeServerFailure = 2;

export const idOf = (message: Buffer): number => message.readUInt16BE(0);

export function withId(message: Buffer, id: number): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(id, 0);
  return copy;
}

/** True if a message can hold the name, which has no final dot. Kubernetes accepts names with longer labels. */
export const isEncodable = (name: string): boolean =>
  Buffer.byteLength(name) + 2 <= nameBytesMax &&
  name.split('.').every((label) => label !== '' && Buffer.byteLength(label) <= labelBytesMax);

/** Returns the offset after a message's question. Undefined unless it has exactly one valid question. */
export function questionEnd(message: Buffer): number | undefined {
  if (message.length < headerBytes || message.readUInt16BE(4) !== 1) return undefined;
  let at = headerBytes;
  for (let length = message[at]; length !== 0; length = message[at]) {
    if (length === undefined || length > labelBytesMax) return undefined; // cut off, or compressed (queries never are)
    at += length + 1;
  }
  const end = at + 5; // the empty root label (1 byte), type (2) and class (2)
  return end <= message.length && at - headerBytes < nameBytesMax ? end : undefined;
}

export const isQuery = (message: Buffer): boolean =>
  questionEnd(message) !== undefined && ((message[2] ?? 0) & flagIsAnswer) === 0;

/** Returns the largest UDP answer that the client accepts. With EDNS, the query's OPT record states that size. */
export function answerBytesMax(query: Buffer): number {
  const end = questionEnd(query);
  const hasOpt =
    end !== undefined && query.length >= end + 5 && query[end] === 0 && query.readUInt16BE(end + 1) === typeOpt;
  return hasOpt ? Math.min(datagramBytesMax, Math.max(plainBytesMax, query.readUInt16BE(end + 3))) : plainBytesMax;
}

/** Returns an answer without records: the header and question of `query`. */
export function emptyAnswer(query: Buffer): Buffer {
  const answer = Buffer.from(query.subarray(0, questionEnd(query) ?? headerBytes));
  answer[2] = (answer[2] ?? 0) | flagIsAnswer;
  answer.fill(0, 6, headerBytes);
  return answer;
}

/** Returns a SERVFAIL answer to `query`. Without an answer, the client would wait until it times out. */
export function failureOf(query: Buffer): Buffer {
  const answer = emptyAnswer(query);
  answer[3] = 0x80 | codeServerFailure; // recursion is available
  return answer;
}

export const isTruncated = (answer: Buffer): boolean => ((answer[2] ?? 0) & flagTruncated) !== 0;

/** Prefixes a message with its length, for DNS over TCP. */
export function framed(message: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(message.length + 2);
  frame.writeUInt16BE(message.length, 0);
  message.copy(frame, 2);
  return frame;
}

/** Collects the chunks of a stream, and calls `onMessage` with each complete message. */
export function messageReader(onMessage: (message: Buffer) => void): (chunk: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE(0)) {
      const end = 2 + rest.readUInt16BE(0);
      const message = rest.subarray(2, end);
      rest = rest.subarray(end);
      onMessage(message);
    }
  };
}
