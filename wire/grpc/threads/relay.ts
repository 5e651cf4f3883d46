import type { HeaderFields } from '../../http2/hpack.ts';
import { SendingStream } from '../../http2/sending-stream.ts';
import type { Call } from '../frames/call.ts';
import { MessageQueue } from '../frames/message-queue.ts';
import type { PlainHead } from '../frames/plain-http.ts';
import { GrpcError, grpcCode } from '../server.ts';
import type { GrpcCode, HttpAnswer, HttpRequest, Method, ServerStream } from '../server.ts';
import { jsonBytes, recordKind, roomStepBytes, textOf, weightOf } from './batch.ts';
import type { BatchWriter, Caller, PlainRequest, RecordKind } from './batch.ts';

interface Unary {
  readonly call: Call;
  resolve(answer: Uint8Array): void;
  reject(error: GrpcError): void;
}

/** The client's side of a streaming call or of a plain HTTP request. */
interface Client extends Pick<ServerStream<Uint8Array, Uint8Array>, 'requests' | 'signal' | 'drained'> {
  send(answer: Uint8Array): unknown;
}

interface Streaming {
  readonly client: Client;
  /** counts the requests that the handler has not read */
  readonly requests: SendingStream;
  end(error?: GrpcError): void;
}

const asIs = { decode: (bytes: Uint8Array) => bytes, encode: (bytes: Uint8Array) => bytes };
/** ids stay small integers */
const idsMax = 2 ** 30;

/** True if both have the same fields, apart from the time limit, which the I/O thread enforces. */
const sameFields = (a: HeaderFields, b: HeaderFields): boolean =>
  a === b ||
  (a.length === b.length && a.every((text, i) => text === b[i] || (i % 2 === 1 && a[i - 1] === 'grpc-timeout')));

/** The handlers of an I/O thread. They pass calls to the main thread, and its answers back. */
export class Relay {
  readonly #out: BatchWriter;
  readonly #unary = new Map<number, Unary>();
  readonly #streaming = new Map<number, Streaming>();
  #caller: Caller | undefined;
  #lastId = 0;

  constructor(out: BatchWriter) {
    this.#out = out;
  }

  /** Returns the stand-in for the main thread's method with this index. */
  method({ path, kind }: Pick<Method, 'path' | 'kind'>, index: number): Method {
    const method = { path, request: asIs, response: asIs };
    if (kind === 'unary') {
      return { ...method, kind, handle: (request: Uint8Array, call) => this.#call(index, request, call as Call) };
    }
    const handle = (stream: ServerStream<Uint8Array, Uint8Array>): Promise<void> =>
      this.#stream(this.#begin(stream as Call, recordKind.begin, index), stream);
    return { ...method, kind, handle };
  }

  readonly http = async (request: HttpRequest): Promise<HttpAnswer> => {
    const { method, path, encrypted, parts, signal } = request;
    const plain: PlainRequest = { method, path, encrypted };
    const id = this.#begin(request, recordKind.beginPlain, 0, jsonBytes(plain));
    const answers = new MessageQueue<Uint8Array>();
    const send = (part: Uint8Array): void => answers.push(part, weightOf(part));
    const ended = this.#stream(id, { requests: parts, signal, send, drained: () => answers.drained() });
    ended.finally(() => answers.end()).catch(() => {}); // `body` throws the error
    async function* body(): AsyncGenerator<Uint8Array, undefined> {
      yield* answers;
      await ended;
    }
    const rest = body();
    const head = JSON.parse(textOf((await rest.next()).value!)) as PlainHead;
    return { ...head, body: 'content-length' in head.headers ? (await rest.next()).value! : rest };
  };

  /** Handles a record from the main thread. */
  readonly take = (kind: RecordKind, id: number, number: number, bytes: Uint8Array): void => {
    const unary = this.#unary.get(id);
    if (unary !== undefined) return this.#takeUnary(unary, id, kind, number, bytes);
    const stream = this.#streaming.get(id);
    if (stream === undefined) return;
    if (kind === recordKind.message) stream.client.send(bytes);
    else if (kind === recordKind.end) stream.end(number === grpcCode.ok ? undefined : errorOf(number, bytes));
    else if (kind === recordKind.askRoom) {
      void stream.client.drained().then(() => this.#out.add(recordKind.room, id, number));
    } else if (kind === recordKind.room) {
      stream.requests.outboundBytes -= number;
      stream.requests.wentOn();
    }
  };

  #takeUnary(unary: Unary, id: number, kind: RecordKind, number: number, bytes: Uint8Array): void {
    if (kind !== recordKind.askCancel) this.#unary.delete(id);
    if (kind === recordKind.message) unary.resolve(bytes);
    else if (kind === recordKind.end) unary.reject(errorOf(number, bytes));
    else onAbort(unary.call.signal, () => this.#out.add(recordKind.cancel, id));
  }

  #begin(caller: Caller, kind: RecordKind, number: number, bytes?: Uint8Array): number {
    const { peer, peerCommonName, fields } = caller;
    const last = this.#caller;
    if (last?.peer !== peer || last.peerCommonName !== peerCommonName || !sameFields(last.fields, fields)) {
      this.#caller = { peer, peerCommonName, fields };
      this.#out.add(recordKind.caller, 0, 0, jsonBytes(this.#caller));
    }
    do this.#lastId = (this.#lastId + 1) % idsMax;
    while (this.#streaming.has(this.#lastId) || this.#unary.has(this.#lastId));
    this.#out.add(kind, this.#lastId, number, bytes);
    return this.#lastId;
  }

  #call(index: number, request: Uint8Array, call: Call): Promise<Uint8Array> {
    const id = this.#begin(call, recordKind.begin, index, request);
    return new Promise((resolve, reject) => this.#unary.set(id, { call, resolve, reject }));
  }

  /** Resolves when the main thread has ended the call. */
  #stream(id: number, client: Client): Promise<void> {
    const requests = new SendingStream(id, 0);
    const cancel = (): void => this.#out.add(recordKind.cancel, id);
    return new Promise((resolve, reject) => {
      const end = (error?: GrpcError): void => {
        this.#streaming.delete(id);
        requests.dropOutbound();
        if (error === undefined) resolve();
        else reject(error);
      };
      this.#streaming.set(id, { client, requests, end });
      onAbort(client.signal, cancel);
      this.#passRequests(client, requests).catch(cancel);
    });
  }

  async #passRequests(client: Client, requests: SendingStream): Promise<void> {
    const { id } = requests;
    // not `for await`: leaving that loop would close the socket of an HTTP/1.1 request before its answer
    const reader = client.requests[Symbol.asyncIterator]();
    for (let unasked = 0; this.#streaming.has(id); await requests.drained()) {
      const next = await reader.next();
      if (next.done === true) return this.#out.add(recordKind.end, id);
      this.#out.add(recordKind.message, id, 0, next.value);
      requests.outboundBytes += weightOf(next.value);
      unasked += weightOf(next.value);
      if (unasked < roomStepBytes) continue;
      this.#out.add(recordKind.askRoom, id, unasked);
      unasked = 0;
    }
  }
}

const errorOf = (code: number, text: Uint8Array): GrpcError => new GrpcError(code as GrpcCode, textOf(text));

function onAbort(signal: AbortSignal, action: () => void): void {
  if (signal.aborted) action();
  else signal.addEventListener('abort', action, { once: true });
}
