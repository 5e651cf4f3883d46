import { gunzipSync, inflateSync } from 'node:zlib';
import { lookupTable } from '../../../base/lookup-table.ts';
import { uint32At } from '../../http2/frame.ts';
import { GrpcError, grpcCode, tooLarge } from '../server.ts';

/** The bytes before each message: a flag for compression, and the length. */
export const prefixBytes = 5;
const noBytes = Buffer.alloc(0);

/** The values of `grpc-encoding` that a client may use. */
const decompressors = lookupTable<(bytes: Buffer, options: { maxOutputLength: number }) => Buffer>({
  gzip: gunzipSync,
  deflate: inflateSync,
});

/** Returns the message if the frame holds exactly one uncompressed message, as most frames do. */
export function wholeMessage(data: Buffer): Buffer | undefined {
  const length = data.length - prefixBytes;
  return length >= 0 && data[0] === 0 && uint32At(data, 1) === length ? data.subarray(prefixBytes) : undefined;
}

/** Joins the content of a call's DATA frames into messages. */
export interface RequestAssembler {
  /** the number of buffered bytes of an incomplete message */
  readonly pendingBytes: number;
  /** Calls `take` for each complete message. Throws GrpcError if one is too large or cannot be decompressed. */
  add(data: Buffer, take: (message: Buffer) => void): void;
  /** Called when the client has finished sending. Returns false if a message is incomplete. */
  end(): boolean;
}

/** For plain HTTP: passes each chunk of the body on unchanged. */
export class PartsAssembler implements RequestAssembler {
  readonly pendingBytes = 0;

  add(data: Buffer, take: (message: Buffer) => void): void {
    take(data);
  }

  end(): boolean {
    return true;
  }
}

/** For gRPC: each message has a prefix of five bytes. */
export class MessageAssembler implements RequestAssembler {
  readonly #bytesMax: number;
  readonly #encoding: string | undefined;
  #parts: Buffer[] = [];
  #have = 0;
  /** the length of the current message with its prefix; 0 if unknown */
  #need = 0;

  constructor(bytesMax: number, encoding: string | undefined) {
    this.#bytesMax = bytesMax;
    this.#encoding = encoding;
  }

  get pendingBytes(): number {
    return this.#have;
  }

  end(): boolean {
    return this.#have === 0;
  }

  add(data: Buffer, take: (message: Buffer) => void): void {
    let bytes = data;
    if (this.#have > 0) {
      this.#parts.push(data);
      this.#have += data.length;
      if (this.#have < Math.max(this.#need, prefixBytes)) return;
      bytes = Buffer.concat(this.#parts);
      this.#parts = [];
      this.#have = 0;
      this.#need = 0;
    }
    let at = 0;
    while (bytes.length - at >= prefixBytes) {
      const length = uint32At(bytes, at + 1);
      if (length > this.#bytesMax) throw tooLarge(length, this.#bytesMax);
      this.#need = prefixBytes + length;
      if (bytes.length - at < this.#need) break;
      const message = bytes.subarray(at + prefixBytes, at + this.#need);
      take(bytes[at] === 0 ? message : this.#decompress(message, bytes[at]!));
      at += this.#need;
      this.#need = 0;
    }
    if (at === bytes.length) return;
    this.#parts = [at === 0 ? bytes : bytes.subarray(at)];
    this.#have = bytes.length - at;
  }

  #decompress(message: Buffer, flag: number): Buffer {
    const decompress = flag === 1 ? decompressors[this.#encoding ?? ''] : undefined;
    if (decompress === undefined) {
      const text = `grpc: Decompressor is not installed for grpc-encoding "${this.#encoding ?? 'identity'}"`;
      throw new GrpcError(grpcCode.unimplemented, text);
    }
    try {
      return message.length === 0 ? noBytes : decompress(message, { maxOutputLength: this.#bytesMax });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(`more than ${this.#bytesMax}`, this.#bytesMax);
      throw new GrpcError(grpcCode.internal, `grpc: failed to decompress the message: ${String(error)}`);
    }
  }
}
