/** For tests: etcd calls over real gRPC. */
import type { ChannelCredentials, ClientDuplexStream, ClientReadableStream } from '@grpc/grpc-js';
import type { LeaseKeepAliveResponse, WatchRequest, WatchResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { EtcdCalls, type Fields, type StartedCall } from '../client/etcd-calls.ts';
import { within } from '../../../testing/within.ts';

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
export const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();

export interface Received<Res> {
  /** the next response; rejects after a minute, or when the stream ends */
  next(): Promise<Res>;
  cancel(): void;
}
export interface WatchStream extends Received<WatchResponse> {
  send(request: Loose<WatchRequest>): void;
}

/** longer than any member's timeout, even on a busy machine */
const timeoutMs = 60_000;

function received<Res>(call: ClientReadableStream<Res> | ClientDuplexStream<object, Res>): Received<Res> {
  call.on('error', () => {});
  const iterator = call[Symbol.asyncIterator]() as AsyncIterator<Res>;
  return {
    next: async () => {
      const { done, value } = await within(iterator.next(), 'a response', timeoutMs);
      if (done) throw new Error('the stream ended');
      return value;
    },
    cancel: () => call.cancel(),
  };
}

export class TestClient {
  readonly #calls: EtcdCalls;

  constructor(url: string, credentials?: ChannelCredentials) {
    this.#calls = new EtcdCalls(url, credentials);
  }

  /** `method` is a name such as `KV/Put`, or a path such as `/v3lockpb.Lock/Lock`. Rejects with a ServiceError. */
  call<Res extends object = Record<string, never>>(
    method: string,
    request: object,
    metadata: Fields = {},
  ): Promise<Res> {
    return this.start<Res>(method, request, metadata).answer;
  }

  /** Starts a call that can be cancelled. */
  start<Res extends object = Record<string, never>>(
    method: string,
    request: object,
    metadata: Fields = {},
  ): StartedCall<Res> {
    return this.#calls.start<Res>(method, request, timeoutMs, metadata);
  }

  /** Starts a call with a streamed response. */
  serverStream<Res>(path: string, request: object): Received<Res> {
    return received(this.#calls.serverStream<Res>(path, request));
  }

  raw(path: string): Promise<Buffer> {
    return this.#calls.raw(path);
  }

  watch(metadata: Fields = {}): WatchStream {
    const call = this.#calls.stream<WatchResponse>('Watch/Watch', metadata);
    return { send: (message) => call.write(message), ...received(call) };
  }

  /** Sends one keep-alive on a new stream, and leaves the stream open. */
  keepAliveStream(ID: bigint, metadata: Fields = {}): Received<LeaseKeepAliveResponse> {
    const call = this.#calls.stream<LeaseKeepAliveResponse>('Lease/LeaseKeepAlive', metadata);
    call.write({ ID });
    return received(call);
  }

  /** Sends one keep-alive on a new stream. */
  async keepAlive(ID: bigint): Promise<LeaseKeepAliveResponse> {
    const answers = this.keepAliveStream(ID);
    return answers.next().finally(() => answers.cancel());
  }

  close(): void {
    this.#calls.close();
  }
}
