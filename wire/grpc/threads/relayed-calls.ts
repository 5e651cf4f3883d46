import { Call, decoded } from '../frames/call.ts';
import type { CallOutlet } from '../frames/call.ts';
import { plainMethod } from '../frames/plain-http.ts';
import { grpcCode } from '../server.ts';
import type { GrpcCode, HttpHandler, Method } from '../server.ts';
import { jsonBytes, recordKind, roomStepBytes, textOf, weightOf } from './batch.ts';
import type { BatchWriter, Caller, PlainRequest, RecordKind } from './batch.ts';

/** The I/O thread has checked the headers and joined the messages. */
const head = { contentLength: undefined, encoding: undefined };

/** Runs the handlers for the calls of one I/O thread, on the main thread. */
export class RelayedCalls implements CallOutlet {
  readonly #out: BatchWriter;
  readonly #methods: readonly Method[];
  readonly #http: HttpHandler;
  /** streaming calls, and unary calls whose handler uses the signal */
  readonly #calls = new Map<number, Call>();
  /** the bytes that each stream has sent since it asked for room */
  readonly #unasked = new Map<Call, number>();
  #caller: Caller = { peer: '', peerCommonName: undefined, fields: [] };

  constructor(out: BatchWriter, methods: readonly Method[], http: HttpHandler) {
    this.#out = out;
    // the only request of a server stream also arrives as a message
    this.#methods = methods.map((method) => (method.kind === 'unary' ? method : { ...method, kind: 'bidi-stream' }));
    this.#http = http;
  }

  /** Handles a record from the I/O thread. */
  readonly take = (kind: RecordKind, id: number, number: number, bytes: Uint8Array): void => {
    if (kind === recordKind.begin) this.#begin(id, this.#methods[number]!, bytes);
    else if (kind === recordKind.caller) this.#caller = JSON.parse(textOf(bytes)) as Caller;
    else if (kind === recordKind.beginPlain) {
      const request = JSON.parse(textOf(bytes)) as PlainRequest;
      const { encrypted } = request;
      this.#begin(id, plainMethod({ http: this.#http, encrypted }, request, this.#caller.fields), bytes);
    } else {
      const call = this.#calls.get(id);
      if (call !== undefined) this.#continue(call, kind, number, bytes);
    }
  };

  send(call: Call, message: Uint8Array): void {
    if (call.closed) return;
    const bytes = call.plain && !call.headersSent ? jsonBytes(message) : message;
    call.headersSent = true;
    this.#out.add(recordKind.message, call.id, 0, bytes);
    if (call.method.kind === 'unary') return;
    call.outboundBytes += weightOf(bytes);
    const unasked = (this.#unasked.get(call) ?? 0) + weightOf(bytes);
    if (unasked >= roomStepBytes) this.#out.add(recordKind.askRoom, call.id, unasked);
    this.#unasked.set(call, unasked < roomStepBytes ? unasked : 0);
  }

  finish(call: Call, code: GrpcCode, message: string): void {
    if (call.closed) return;
    // the answer of a unary call has ended it
    if (code !== grpcCode.ok || call.method.kind !== 'unary') {
      this.#out.add(recordKind.end, call.id, code, Buffer.from(message));
      this.#unasked.delete(call);
    }
    this.#calls.delete(call.id);
    call.close();
  }

  taken(): void {}

  usesSignal(call: Call): void {
    if (call.closed || call.method.kind !== 'unary') return;
    this.#calls.set(call.id, call);
    this.#out.add(recordKind.askCancel, call.id);
  }

  /** Call it when the I/O thread has ended. */
  cancelAll(): void {
    for (const call of this.#calls.values()) this.#cancel(call);
  }

  #begin(id: number, method: Method, bytes: Uint8Array): void {
    const caller = this.#caller;
    const request = { method, caller, head, headers: caller.fields, deadlineMs: Infinity, maxRequestBytes: 0 };
    const call = new Call(this, id, request, 0);
    if (method.kind === 'unary') call.unaryRequest = bytes;
    else this.#calls.set(id, call);
    call.run();
  }

  #continue(call: Call, kind: RecordKind, number: number, bytes: Uint8Array): void {
    if (kind === recordKind.message) {
      try {
        call.requests.push(decoded(call.method, bytes), weightOf(bytes));
      } catch (error) {
        call.fail(error);
      }
    } else if (kind === recordKind.end) call.requests.end();
    else if (kind === recordKind.cancel) this.#cancel(call);
    else if (kind === recordKind.askRoom) {
      void call.requests.drained().then(() => this.#out.add(recordKind.room, call.id, number));
    } else {
      call.outboundBytes -= number;
      call.wentOn();
    }
  }

  #cancel(call: Call): void {
    call.abort();
    this.finish(call, grpcCode.cancelled, 'context canceled');
  }
}
