import * as grpc from '@grpc/grpc-js';
import { namedLocalhost } from '../../../wire/grpc/grpc-js-client.ts';
import { systemClock } from '../../../base/clock.ts';
import { etcdProto } from '../../../wire/proto/etcd.ts';
import { loadProto, type ProtoMethod } from '../../../wire/proto/load.ts';

const { methods } = loadProto(etcdProto);

export type Fields = Readonly<Record<string, string>>;
export interface StartedCall<Res> {
  readonly answer: Promise<Res>;
  cancel(): void;
}

export function codecOf(path: string): ProtoMethod {
  const found = methods.get(path);
  if (found === undefined) throw new Error(`no method ${path}`);
  return found;
}

/**
 * Returns a method's path, encoder and decoder, as grpc-js takes them.
 * Methods of etcdserverpb have short names such as `KV/Put`. Others need their full path: `/v3lockpb.Lock/Lock`.
 */
function wireOf<Res>(method: string): [path: string, grpc.serialize<object>, grpc.deserialize<Res>] {
  const { path, request, response } = codecOf(method.startsWith('/') ? method : `/etcdserverpb.${method}`);
  return [path, (message) => Buffer.from(request.encode(message)), (bytes) => response.decode(bytes) as Res];
}

/**
 * Calls one member's etcd API through grpc-js, without retries.
 * The clients of tests and of `kuorum chaos` use this class, so that they do not share code with the tested server.
 */
export class EtcdCalls {
  readonly #client: grpc.Client;

  constructor(url: string, credentials = grpc.credentials.createInsecure(), options: grpc.ClientOptions = {}) {
    this.#client = new grpc.Client(new URL(url).host, credentials, {
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_retries': 0,
      'grpc.service_config_disable_resolution': 1,
      ...(new URL(url).hostname === '127.0.0.1' && namedLocalhost),
      ...options,
    });
  }

  /** Calls a method, as in `call('KV/Put', {...})`. Rejects with grpc's ServiceError. */
  call<Res extends object>(method: string, request: object, timeoutMs: number, metadata?: Fields): Promise<Res> {
    return this.start<Res>(method, request, timeoutMs, metadata).answer;
  }

  /** Starts a call that can be cancelled. */
  start<Res>(method: string, request: object, timeoutMs: number, metadata: Fields = {}): StartedCall<Res> {
    let call: grpc.ClientUnaryCall | undefined;
    const answer = new Promise<Res>((resolve, reject) => {
      call = this.#client.makeUnaryRequest(
        ...wireOf<Res>(method),
        request,
        grpc.Metadata.fromHttp2Headers({ ...metadata }),
        { deadline: systemClock.nowMs() + timeoutMs },
        (error, value) => (error ? reject(error) : resolve(value as Res)),
      );
    });
    return { answer, cancel: () => call?.cancel() };
  }

  /** Starts a call with a streamed response. */
  serverStream<Res>(method: string, request: object): grpc.ClientReadableStream<Res> {
    return this.#client.makeServerStreamRequest(...wireOf<Res>(method), request);
  }

  /** Starts a call that streams in both directions. Errors arrive in its 'status' event; 'error' events are ignored. */
  stream<Res>(method: string, metadata: Fields = {}): grpc.ClientDuplexStream<object, Res> {
    const call = this.#client.makeBidiStreamRequest(
      ...wireOf<Res>(method),
      grpc.Metadata.fromHttp2Headers({ ...metadata }),
    );
    call.on('error', () => {});
    return call;
  }

  /** Calls a method with an empty request, and returns the bytes of its response. */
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
