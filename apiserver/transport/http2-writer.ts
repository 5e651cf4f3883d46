import type { Socket } from 'node:net';
import { memoized } from '../../base/memoized.ts';
import { systemClock } from '../../base/clock.ts';
import { errorCode, frameFlag, frameType, type ErrorCode } from '../../wire/http2/frame.ts';
import { FrameWriter } from '../../wire/http2/frame-writer.ts';
import { answerBlock, type HeaderField } from '../../wire/http2/hpack.ts';
import { connectionFields } from '../../wire/http2/request-head.ts';
import type { AnswerHeaders } from './outlet.ts';
import type { RequestStream } from './http2-stream.ts';

const noBytes = Buffer.alloc(0);
const continueHead = answerBlock(100, []);

const dateOf = memoized(1, (second: number) => new Date(second * 1000).toUTCString());
const dateNow = (): string => dateOf(Math.floor(systemClock.nowMs() / 1000));

/** Responses to HEAD and responses with status 204 or 304 have no body (RFC 9110, section 6.4.1). */
const hasBody = (method: string, code: number): boolean => method !== 'HEAD' && code !== 204 && code !== 304;

/** Writes the responses to requests. */
export class ResponseWriter extends FrameWriter<RequestStream> {
  readonly #onDone: (stream: RequestStream) => void;

  /** Calls `onDone` after the last frame of a response. */
  constructor(socket: Socket, soon: (action: () => void) => void, onDone: (stream: RequestStream) => void) {
    super(socket, soon);
    this.#onDone = onDone;
  }

  protected override sentAll(stream: RequestStream): void {
    if (stream.isEnding) this.#endStream(stream);
  }

  /** Sends `100 Continue`, for clients that wait for it before they send the body. */
  sendContinue({ id }: RequestStream): void {
    this.head(id, continueHead);
  }

  writeHead(stream: RequestStream, code: number, headers: AnswerHeaders): void {
    stream.headersSent = true;
    const fields: HeaderField[] = 'date' in headers ? [] : [['date', dateNow()]];
    for (const [name, value] of Object.entries(headers)) {
      if (connectionFields.has(name)) continue;
      if (typeof value === 'string') fields.push([name, value]);
      else for (const each of value) fields.push([name, each]);
    }
    const block = answerBlock(code, fields);
    const isAll = !hasBody(stream.method, code);
    this.head(stream.id, block, isAll ? frameFlag.endStream : 0);
    if (isAll) this.#done(stream);
  }

  write(stream: RequestStream, piece: Uint8Array): void {
    this.windows.queue(stream, piece);
  }

  end(stream: RequestStream, last: Uint8Array = noBytes): void {
    if (last.length === 0 && stream.outboundBytes === 0) this.#endStream(stream);
    else if (last.length > 0 && this.windows.take(stream, last.length)) {
      this.out.frameHeader(last.length, frameType.data, frameFlag.endStream, stream.id);
      this.out.append(last);
      this.flushSoon();
      this.#done(stream);
    } else {
      stream.isEnding = true;
      if (last.length > 0) this.windows.queue(stream, last);
    }
  }

  cut(stream: RequestStream, code: ErrorCode = errorCode.internalError): void {
    this.reset(stream.id, code);
    this.windows.forget(stream);
    this.#onDone(stream);
  }

  #endStream(stream: RequestStream): void {
    this.frame(frameType.data, frameFlag.endStream, stream.id, noBytes);
    this.#done(stream);
  }

  #done(stream: RequestStream): void {
    // let the client send its whole body: JDK 17's HttpClient ignores RST_STREAM, and only then reads the response
    if (!stream.halfClosed) this.giveWindow(stream.id, 2 ** 30);
    this.excuse(stream);
    this.windows.forget(stream);
    this.#onDone(stream);
  }
}
