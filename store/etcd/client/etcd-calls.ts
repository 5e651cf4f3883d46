import * as grpc from '@grpc/grpc-js';
import { systemClock } from '../../../base/clock.ts';
import { etcdProto } from '../../../wire/proto/etcd.ts';
import { loadProto } from '../../../wire/proto/load.ts';
import type { ProtoMethod } from '../../../wire/proto/load.ts';

const { methods } = loadProto(etcdProto);

export type Fields = Readonly<Record<string, string>>;
export interface StartedCall<Res> {
  readonly answer: Promise<Res>;
  cancel(): void;
}

/**
 * Returns a method's path. `KV/Put` belongs to etcdserverpb, and others have their full name: `/v3lockpb.Lock/Lock`.
 */
const pathOf = (method: string): string => (method.startsWith('/') ? method : `/etcdserverpb.${method}`);

export function codecOf(path: string): ProtoMethod {
  const found = methods.get(path);
  if (found === undefined) throw new Error(`no method ${path}`);
  return found;
}

/**
 * Calls one member's etcd API by grpc-js, without retries.
 * The clients of tests and of `kuorum chaos` use this class, so that they do not share code with the tested server.
 */
export class EtcdCalls {
  readonly #client: grpc.Client;

  constructor(url: string, credentials = grpc.credentials.createInsecure(), options: grpc.ClientOptions = {}) {
    this.#client = new grpc.Client(new URL(url).host, credentials, {
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_retries': 0,
      'grpc.service_config_disable_resolution': 1,
      ...options,
    });
  }

  /** Starts a call with one answer. It rejects with grpc's ServiceError. */
  start<Res>(method: string, request: object, timeoutMs: number, metadata: Fields = {}): StartedCall<Res> {
    const path = pathOf(method);
    const codec = codecOf(path);
    let call: grpc.ClientUnaryCall | undefined;
    const answer = new Promise<Res>((resolve, reject) => {
      call = this.#client.makeUnaryRequest(
        path,
        (message: object) => Buffer.from(codec.request.encode(message as never)),
        (bytes: Buffer) => codec.response.decode(bytes) as Res,
        request,
        grpc.Metadata.fromHttp2Headers({ ...metadata }),
        { deadline: systemClock.nowMs() + timeoutMs },
        (error, value) => (error ? reject(error) : resolve(value as Res)),
      );
    });
    return { answer, cancel: () => call?.cancel() };
  }

  /** Starts a call with a streamed answer. */
  serverStream<Res>(method: string, request: object): grpc.ClientReadableStream<Res> {
    const path = pathOf(method);
    const codec = codecOf(path);
    return this.#client.makeServerStreamRequest(
      path,
      (message: object) => Buffer.from(codec.request.encode(message as never)),
      (bytes: Buffer) => codec.response.decode(bytes) as Res,
      request,
    );
  }

  /** Starts a call that streams in both directions. Its 'status' reports errors. */
  stream<Res>(method: string, metadata: Fields = {}): grpc.ClientDuplexStream<object, Res> {
    const path = pathOf(method);
    const codec = codecOf(path);
    const call = this.#client.makeBidiStreamRequest(
      path,
      (message: object) => Buffer.from(codec.request.encode(message as never)),
      (bytes: Buffer) => codec.response.decode(bytes) as Res,
      grpc.Metadata.fromHttp2Headers({ ...metadata }),
    );
    call.on('error', () => {});
    return call;
  }

  /** Calls a method without a request, and returns the bytes of its answer. */
  raw(path: string): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const same = (buffer: Buffer): Buffer => buffer;
      this.#client.makeUnaryRequest(path, same, same, Buffer.alloc(0), (error, value) =>
        error ? reject(error) : resolve(value!),
      );
    });
  }

  close(): void {
    this.#client.close();
  }
}
