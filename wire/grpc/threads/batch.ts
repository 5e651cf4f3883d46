/**
 * An I/O thread and the main thread exchange batches of records. One batch has all records of a turn of the event loop, so it
 * costs one wake-up. Numbers are little-endian.
 *
 *     record:   | kind u8 | call u32 | number u32 | length u32 | bytes |
 */
export const recordKind = {
  /** to the main thread. The bytes are a `Caller` in JSON, who makes all calls up to the next record of this kind */
  caller: 0,
  /** to the main thread. The number is the method's index; the bytes are the request of a unary call */
  begin: 1,
  /** to the main thread. Begins plain HTTP; the bytes are a `PlainRequest` in JSON */
  beginPlain: 2,
  message: 3,
  /** ends the requests, or the call. The number is the status code, and the bytes are the error's text */
  end: 4,
  /** asks for `room` when the stream's reader has caught up. The number counts the bytes since the last request */
  askRoom: 5,
  room: 6,
  /** to the I/O thread. Asks for `cancel` if the client stops waiting for a unary call */
  askCancel: 7,
  cancel: 8,
} as const;
export type RecordKind = (typeof recordKind)[keyof typeof recordKind];

export interface Caller {
  readonly peer: string;
  readonly peerCommonName: string | undefined;
  /** names and values in turn */
  readonly fields: readonly string[];
}

export interface PlainRequest {
  readonly method: string;
  readonly path: string;
  readonly encrypted: boolean;
}

const headerBytes = 13;
/** a batch of this size leaves at once */
const batchBytesMax = 256 * 1024;
/** a stream asks for room after this many bytes */
export const roomStepBytes = 64 * 1024;
const noBytes = new Uint8Array(0);

/** The size of a message for flow control. Empty messages count too. */
export const weightOf = (message: Uint8Array): number => message.length + 64;

export const jsonBytes = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

export class BatchWriter {
  readonly #post: (batch: ArrayBuffer) => void;
  readonly #soon: (action: () => void) => void;
  readonly #bytes = new Uint8Array(batchBytesMax);
  readonly #view = new DataView(this.#bytes.buffer);
  #size = 0;

  /** `soon` runs the action at the end of the current turn */
  constructor(post: (batch: ArrayBuffer) => void, soon: (action: () => void) => void) {
    this.#post = post;
    this.#soon = soon;
  }

  add(kind: RecordKind, call: number, number = 0, bytes: Uint8Array = noBytes): void {
    const size = headerBytes + bytes.length;
    if (this.#size + size > batchBytesMax) this.flush();
    const alone = size > batchBytesMax ? new Uint8Array(size) : undefined;
    const view = alone === undefined ? this.#view : new DataView(alone.buffer);
    const at = this.#size;
    view.setUint8(at, kind);
    view.setUint32(at + 1, call, true);
    view.setUint32(at + 5, number, true);
    view.setUint32(at + 9, bytes.length, true);
    (alone ?? this.#bytes).set(bytes, at + headerBytes);
    if (alone !== undefined) return this.#post(alone.buffer);
    if (at === 0) this.#soon(this.flush);
    this.#size += size;
  }

  readonly flush = (): void => {
    if (this.#size === 0) return;
    const batch = this.#bytes.buffer.slice(0, this.#size);
    this.#size = 0;
    this.#post(batch);
  };
}

/** Calls `take` for each record. Its bytes are a view of the batch. */
export function readBatch(
  batch: ArrayBuffer,
  take: (kind: RecordKind, call: number, number: number, bytes: Uint8Array) => void,
): void {
  const view = new DataView(batch);
  for (let at = 0, end = batch.byteLength; at < end;) {
    const length = view.getUint32(at + 9, true);
    const bytes = length === 0 ? noBytes : new Uint8Array(batch, at + headerBytes, length);
    take(view.getUint8(at) as RecordKind, view.getUint32(at + 1, true), view.getUint32(at + 5, true), bytes);
    at += headerBytes + length;
  }
}
