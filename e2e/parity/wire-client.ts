import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import * as grpc from '@grpc/grpc-js';
import { expectServerName } from '../../base/net/server-name.ts';
import { EtcdCalls, type Fields } from '../../store/etcd/client/etcd-calls.ts';
import { within } from '../../testing/within.ts';

/** Long enough for a busy machine. No test case expects to reach this timeout. */
const timeoutMs = 120_000;
const answerBytesMax = 64 * 1024 * 1024;

/** The final status of a call: gRPC's code and message. */
export interface CallEnd {
  readonly code: number;
  readonly details: string;
}
export type Answer = { readonly message: object } | { readonly end: CallEnd };

export interface Stream {
  send(request: object): void;
  /** resolves with the next message or the end of the call */
  next(): Promise<Answer>;
  halfClose(): void;
  cancel(): void;
}

export interface RawRequest {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}
export interface RawAnswer {
  /** headers and trailers together, with `reset` if RST_STREAM ended the stream */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** The PEM strings of a client's certificate. */
export interface ClientTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const credentialsOf = ({ hostname }: URL, tls: ClientTls | undefined): grpc.ChannelCredentials =>
  tls === undefined
    ? grpc.credentials.createInsecure()
    : grpc.credentials.createSsl(
        Buffer.from(tls.ca),
        Buffer.from(tls.key),
        Buffer.from(tls.cert),
        expectServerName(hostname),
      );

/** A client of the etcd API. It uses grpc-js for calls, and plain HTTP/2 for requests that grpc-js cannot send. */
export class WireClient {
  readonly #url: URL;
  readonly #calls: EtcdCalls;
  readonly #tls: ClientTls | undefined;
  #session: ClientHttp2Session | undefined;

  constructor(url: string, tls?: ClientTls) {
    this.#url = new URL(url);
    this.#tls = tls;
    this.#calls = new EtcdCalls(url, credentialsOf(this.#url, tls), {
      'grpc.max_receive_message_length': answerBytesMax,
    });
  }

  /** Makes a call, such as `call('KV/Put', {...})`. */
  async call(method: string, request: object, metadata: Fields = {}): Promise<Answer> {
    try {
      return { message: await this.#calls.start<object>(method, request, timeoutMs, metadata).answer };
    } catch (error) {
      const { code, details } = error as grpc.ServiceError;
      return { end: { code, details } };
    }
  }

  stream(method: string, metadata: Fields = {}): Stream {
    const call = this.#calls.stream<object>(method, metadata);
    const arrived: Answer[] = [];
    const waiting: ((answer: Answer) => void)[] = [];
    const deliver = (answer: Answer): void => {
      const first = waiting.shift();
      if (first === undefined) arrived.push(answer);
      else first(answer);
    };
    call.on('data', (message: object) => deliver({ message }));
    call.on('status', ({ code, details }: grpc.StatusObject) => deliver({ end: { code, details } }));
    return {
      send: (request) => void call.write(request),
      next: () => {
        const first = arrived.shift();
        if (first !== undefined) return Promise.resolve(first);
        return within(new Promise((resolve) => waiting.push(resolve)), method);
      },
      halfClose: () => call.end(),
      cancel: () => call.cancel(),
    };
  }

  /** Sends a request with any path, headers and body. */
  raw({ method = 'POST', path, headers = {}, body }: RawRequest): Promise<RawAnswer> {
    this.#session ??= connect(this.#url.origin, this.#tls);
    if (this.#session.listenerCount('error') === 0) this.#session.on('error', () => {}); // each stream reports its errors
    const stream = this.#session.request({ ':method': method, ':path': path, ...headers }, { endStream: !body });
    if (body) stream.end(body);
    const found: Record<string, string> = {};
    const keep = (fields: IncomingHttpHeaders): void => {
      for (const [name, value] of Object.entries(fields)) found[name] = String(value);
    };
    const parts: Buffer[] = [];
    stream.on('response', keep).on('trailers', keep);
    stream.on('data', (part: Buffer) => parts.push(part));
    const ended = new Promise<RawAnswer>((resolve) => {
      stream.on('error', () => {}); // 'close' follows, with the code
      stream.on('close', () => {
        if (stream.rstCode !== 0) found['reset'] = String(stream.rstCode);
        resolve({ headers: found, body: Buffer.concat(parts) });
      });
    });
    return within(ended, path);
  }

  close(): void {
    this.#session?.destroy();
    this.#calls.close();
  }
}

/** Adds gRPC's length prefix to a message. `compressed` only sets the prefix's flag; the bytes stay as they are. */
export function framed(bytes: Uint8Array, compressed = false): Buffer {
  const prefix = Buffer.alloc(5);
  prefix[0] = compressed ? 1 : 0;
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([prefix, bytes]);
}
