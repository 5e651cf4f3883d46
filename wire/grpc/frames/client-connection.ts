import { TLSSocket } from 'node:tls';
import type { Socket } from 'node:net';
import { InFlight } from '../../../base/in-flight.ts';
import { systemClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { Connection, streamIdMax, type StreamTable } from '../../http2/connection.ts';
import { errorCode, protocolError } from '../../http2/frame.ts';
import type { DecodedBlock } from '../../http2/head-cache.ts';
import { fieldOf } from '../../http2/request-head.ts';
import { GrpcError, grpcCode, type GrpcCode } from '../server.ts';
import { callEnd, type CallEnd } from './call-end.ts';
import { headerListBytesMax } from './call-settings.ts';
import { ClientCall, type CallListener } from './client-call.ts';
import { ClientWriter } from './client-writer.ts';
import { MessageAssembler, wholeMessage } from './message-assembler.ts';

/** How many bytes of a response a server may send before the client reads them. */
const streamWindow = 8 * 1024 * 1024;
/** MaxInt32, as in etcd's own clients. */
const messageBytesMaxDefault = 0x7fffffff;

/** A call that failed. */
export class CallError extends GrpcError {
  /** true if the server never saw the call, so that the caller may retry it on any server */
  readonly unsent: boolean;
  constructor(code: GrpcCode, message: string, unsent = false, options?: ErrorOptions) {
    super(code, message, options);
    this.unsent = unsent;
  }
}

export interface ClientConnectionOptions {
  readonly onReceived?: (bytes: number) => void;
  readonly onClosed?: () => void;
  /** the maximum size of a response message */
  readonly messageBytesMax?: number;
  /**
   * Schedules a write of the buffered output.
   * By default it runs at the end of the event loop turn, so that all requests of that turn go out in one write.
   */
  readonly soon?: (write: () => void) => void;
}

/** One HTTP/2 connection to a gRPC server, and the calls that run on it. */
export class ClientConnection implements StreamTable<ClientCall, CallEnd> {
  readonly #socket: Socket;
  readonly #writer: ClientWriter;
  readonly #connection: Connection<ClientCall, CallEnd>;
  readonly #calls = new InFlight<number, ClientCall>();
  /** the assemblers of responses that span several frames */
  readonly #assemblers = new Map<ClientCall, MessageAssembler>();
  readonly #messageBytesMax: number;
  /**
   * The header blocks of calls that wait for the connection to open. A send window of zero holds back their requests,
   * so a call that is cancelled while it waits never reaches the server. Undefined once connected.
   */
  #early: Map<ClientCall, Buffer> | undefined = new Map();
  #isClosing = false;
  /** the socket's error, which becomes the cause of the calls' errors */
  #failure: ErrorOptions | undefined;

  constructor(socket: Socket, options: ClientConnectionOptions) {
    this.#socket = socket;
    this.#messageBytesMax = options.messageBytesMax ?? messageBytesMaxDefault;
    socket.setNoDelay(true);
    this.#writer = new ClientWriter(socket, options.soon ?? ((write) => void setImmediate(write)));
    this.#connection = new Connection(socket, {
      writer: this.#writer,
      streams: this,
      readHead: (_, fields) => callEnd(fields),
      nowMs: () => systemClock.monotonicMs(),
      onGoAway: (lastStreamId) => this.#goAway(lastStreamId),
      concurrentStreamsMax: 0,
      streamWindow,
      headerListBytesMax,
    });
    socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => this.#onConnected());
    socket.on('data', (chunk: Buffer) => {
      options.onReceived?.(chunk.length);
      this.#connection.receive(chunk);
    });
    socket.on('drain', () => this.#connection.drained());
    socket.on('error', (error) => {
      this.#failure = { cause: error };
      this.#connection.lost(messageOf(error));
    });
    socket.on('close', () => {
      this.#connection.lost();
      options.onClosed?.();
    });
  }

  get hasRoom(): boolean {
    return !this.#isClosing && this.#connection.hasRoom;
  }

  get heardAtMs(): number {
    return this.#connection.heardAtMs;
  }

  ping(): void {
    this.#connection.ping();
  }

  begin(headerBlock: Buffer, listener: CallListener, deadlineMs: number): ClientCall {
    const isEarly = this.#early !== undefined;
    const window = isEarly ? 0 : this.#writer.windows.initial;
    const call = new ClientCall(this.#connection.nextStreamId(), listener, deadlineMs, window);
    this.#calls.set(call.id, call);
    if (call.id >= streamIdMax) this.#isClosing = true;
    if (isEarly) this.#early?.set(call, headerBlock);
    else this.#writer.begin(call, headerBlock);
    return call;
  }

  /** Sends a request, unless the call is over. `last` means that no more requests follow. */
  send(call: ClientCall, request: Uint8Array, last: boolean): void {
    if (this.#calls.has(call.id)) this.#writer.send(call, request, last);
  }

  endRequests(call: ClientCall): void {
    if (this.#early?.has(call)) call.endsLater = true;
    else if (this.#calls.has(call.id)) this.#writer.end(call);
  }

  /** Replenishes the call's flow-control window. Call it whenever the listener has read a buffered message. */
  taken(call: ClientCall): void {
    if (this.#calls.has(call.id)) this.#writer.giveBack(call, streamWindow);
  }

  /** Cancels a call. Its listener gets no further events. */
  cancel(call: ClientCall): void {
    if (!this.#calls.has(call.id)) return;
    if (this.#early === undefined) this.#writer.reset(call.id, errorCode.cancel);
    this.#forget(call);
  }

  /** Returns the earliest call deadline after `afterMs`, or Infinity. */
  nextDeadlineMs(afterMs: number): number {
    let nextMs = Infinity;
    for (const { deadlineMs } of this.#calls.values()) {
      if (deadlineMs > afterMs && deadlineMs < nextMs) nextMs = deadlineMs;
    }
    return nextMs;
  }

  /** Ends calls whose deadline has passed. */
  expire(nowMs: number): void {
    for (const call of this.#calls.values()) {
      if (call.deadlineMs > nowMs) continue;
      this.cancel(call);
      call.listener.ended(
        new CallError(grpcCode.deadlineExceeded, 'context deadline exceeded', this.#early !== undefined),
      );
    }
  }

  destroy(why: string): void {
    this.cancelAll(why);
    this.#socket.destroy();
  }

  // The methods below implement StreamTable, and are called by `#connection`.

  get size(): number {
    return this.#calls.size;
  }

  get(streamId: number): ClientCall | undefined {
    return this.#calls.get(streamId);
  }

  values(): Iterable<ClientCall> {
    return this.#calls.values();
  }

  open(): never {
    throw protocolError('a server must not open streams');
  }

  receive(call: ClientCall, data: Buffer, frameBytes: number, endStream: boolean): void {
    if (data.length > 0) this.#receiveData(call, data);
    if (!this.#calls.has(call.id)) return;
    if (endStream) {
      this.#end(call, new CallError(grpcCode.internal, 'the server ended the call without a status'));
      return;
    }
    call.owedBytes += frameBytes;
    this.#writer.giveBack(call, streamWindow);
  }

  headers(call: ClientCall, block: DecodedBlock<CallEnd>, endStream: boolean): void {
    if (!endStream) {
      // the status follows in the trailers, unless these are the headers of an error page
      if (Number(fieldOf(block.fields, ':status') ?? 0) < 300) return;
      if (call.requestsEnded) this.#writer.reset(call.id, errorCode.cancel); // otherwise `#end` does it
    }
    const { code, message } = block.head(call.id);
    if (code !== grpcCode.ok) this.#end(call, new CallError(code, message));
    else if (this.#assemblers.get(call)?.end() === false) {
      this.#end(call, new CallError(grpcCode.internal, 'the server ended the call in the middle of a message'));
    } else this.#end(call, undefined);
  }

  drop(call: ClientCall, code: number): void {
    this.#forget(call);
    const status = code === errorCode.cancel ? grpcCode.cancelled : grpcCode.unavailable;
    const text = `the call was reset with HTTP/2 error code ${code}`;
    call.listener.ended(new CallError(status, text, code === errorCode.refusedStream));
  }

  cancelAll(why = 'the connection was closed'): void {
    this.#isClosing = true;
    this.#endAll(this.#calls.values(), why, this.#early !== undefined);
  }

  #onConnected(): void {
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const [call, headerBlock] of early) {
      this.#writer.begin(call, headerBlock);
      this.#writer.windows.grow(call, this.#writer.windows.initial);
      if (call.endsLater) this.#writer.end(call);
    }
  }

  #receiveData(call: ClientCall, data: Buffer): void {
    let assembler = this.#assemblers.get(call);
    if (assembler === undefined) {
      // most frames contain exactly one message
      const whole = wholeMessage(data);
      if (whole !== undefined && whole.length <= this.#messageBytesMax) {
        call.listener.message(whole);
        return;
      }
      assembler = new MessageAssembler(this.#messageBytesMax, undefined);
      this.#assemblers.set(call, assembler);
    }
    try {
      assembler.add(data, (message) => {
        if (this.#calls.has(call.id)) call.listener.message(message);
      });
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      this.#end(call, error);
    }
  }

  #end(call: ClientCall, error: GrpcError | undefined): void {
    if (!call.requestsEnded) this.#writer.reset(call.id, errorCode.cancel);
    this.#forget(call);
    call.listener.ended(error);
  }

  #forget(call: ClientCall): void {
    this.#calls.delete(call.id);
    this.#assemblers.delete(call);
    this.#early?.delete(call);
    this.#writer.windows.forget(call);
    call.dropOutbound();
    if (this.#isClosing && this.#calls.size === 0) this.#socket.end();
  }

  /** Handles a GOAWAY: the server finishes the calls up to `lastStreamId`. Later calls fail as `unsent`. */
  #goAway(lastStreamId: number): void {
    this.#isClosing = true;
    const unseen = [...this.#calls.values()].filter(({ id }) => id > lastStreamId);
    this.#endAll(unseen, 'the server is going away', true);
    if (this.#calls.size === 0) this.#socket.end();
  }

  #endAll(calls: Iterable<ClientCall>, why: string, unsent: boolean): void {
    for (const call of calls) {
      this.#forget(call);
      call.listener.ended(new CallError(grpcCode.unavailable, why, unsent, this.#failure));
    }
  }
}
