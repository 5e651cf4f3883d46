import type { Socket } from 'node:net';
import { frameFlag, frameType } from '../../http2/frame.ts';
import { answerBlock } from '../../http2/hpack.ts';
import { grpcCode, type GrpcCode } from '../server.ts';
import type { Call } from './call.ts';
import type { PlainHead } from './plain-http.ts';
import { MessageWriter } from './message-writer.ts';
import { errorTrailers, ResponseBlocks } from './response-blocks.ts';

const noBytes = Buffer.alloc(0);

/** Writes the responses of calls. */
export class AnswerWriter extends MessageWriter<Call> {
  readonly #blocks = new ResponseBlocks();
  readonly #onDone: (call: Call) => void;

  /** Calls `onDone` after the last frame of a call. */
  constructor(socket: Socket, soon: (action: () => void) => void, onDone: (call: Call) => void) {
    super(socket, soon);
    this.#onDone = onDone;
  }

  protected override sentAll(call: Call): void {
    if (call.status === undefined) return;
    const { code, message } = call.status;
    if (call.plain) this.frame(frameType.data, frameFlag.endStream, call.id, noBytes);
    else if (code === grpcCode.ok) {
      if (!call.headersSent) this.#writeHeaders(call);
      this.head(call.id, this.#blocks.okTrailers(this.usesTable), frameFlag.endStream);
    } else this.head(call.id, errorTrailers(code, message, !call.headersSent), frameFlag.endStream);
    this.excuse(call);
    this.#onDone(call);
  }

  /** Sends one message that consists of `parts`. */
  send(call: Call, parts: readonly Uint8Array[]): void {
    if (!call.headersSent) this.#writeHeaders(call);
    this.message(call, parts, 0);
  }

  /** Ends the call now, or, if flow control still blocks some of its data, after that data is sent. */
  finish(call: Call, code: GrpcCode, message: string): void {
    call.status = { code, message };
    if (call.outbound.length === 0) this.sentAll(call);
  }

  /** Sends an error for a request that was refused before a call was created. */
  refuse(streamId: number, code: GrpcCode, message: string, halfClosed: boolean): void {
    this.head(streamId, errorTrailers(code, message, true), frameFlag.endStream);
    this.excuse({ id: streamId, halfClosed });
  }

  /** Begins a plain HTTP response. `sendPlain` sends its body, and `finish` ends it. */
  sendPlainHead(call: Call, { status, headers }: PlainHead): void {
    call.headersSent = true;
    this.head(call.id, answerBlock(status, Object.entries(headers)));
  }

  sendPlain(call: Call, part: Uint8Array): void {
    if (part.length > 0) this.windows.queue(call, part);
  }

  #writeHeaders(call: Call): void {
    call.headersSent = true;
    this.head(call.id, this.#blocks.headers(this.usesTable));
  }
}
