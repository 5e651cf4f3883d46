import * as grpc from '@grpc/grpc-js';
import { keepAliveLimitsOf } from './frames/keep-alive.ts';
import { commonNameIn } from './common-name.ts';
import { systemClock } from '../../base/clock.ts';
import { PortMux } from './port-mux.ts';
import { asGrpcError, cancelledError } from './server.ts';
import type {
  CallContext,
  GrpcCode,
  GrpcServer,
  GrpcServerOptions,
  Method,
  ServerStream,
  StreamMethod,
  UnaryMethod,
} from './server.ts';

type AnyCall = grpc.ServerUnaryCall<unknown, unknown> | grpc.ServerDuplexStream<unknown, unknown>;

const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Converts our status code to grpc-js's enum, which has the same numbers under other names. */
const statusCode = (code: GrpcCode): grpc.status => grpc.status[grpc.status[code] as keyof typeof grpc.status];

function statusOf(error: unknown): { code: grpc.status; details: string } {
  const { code, message } = asGrpcError(error);
  return { code: statusCode(code), details: message };
}

/** A CallContext that computes rarely used fields on demand. */
class GrpcJsContext implements CallContext {
  readonly call: AnyCall;
  #abort: AbortController | undefined;

  constructor(call: AnyCall) {
    this.call = call;
  }

  metadata(name: string): string | undefined {
    return this.call.metadata.get(name)[0]?.toString();
  }

  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      const abort = new AbortController();
      this.#abort = abort;
      if (this.call.cancelled) abort.abort(cancelledError());
      else (this.call as NodeJS.EventEmitter).on('cancelled', () => abort.abort(cancelledError()));
    }
    return this.#abort.signal;
  }

  get peer(): string {
    return this.call.getPeer();
  }

  get peerCommonName(): string | undefined {
    return commonNameIn(this.call.getAuthContext().sslPeerCertificate?.subject);
  }
}

function unaryHandler(method: UnaryMethod<unknown, unknown>): grpc.handleUnaryCall<unknown, unknown> {
  const answerLater = async (result: Promise<unknown>, callback: grpc.sendUnaryData<unknown>): Promise<void> => {
    try {
      callback(null, await result);
    } catch (error) {
      callback(statusOf(error));
    }
  };
  return (call, callback) => {
    try {
      const result = method.handle(call.request, new GrpcJsContext(call));
      if (result instanceof Promise) void answerLater(result, callback);
      else callback(null, result);
    } catch (error) {
      callback(statusOf(error));
    }
  };
}

class GrpcJsStream extends GrpcJsContext implements ServerStream<unknown, unknown> {
  readonly requests: AsyncIterable<unknown>;
  readonly #duplex: grpc.ServerDuplexStream<unknown, unknown>;

  constructor(call: grpc.ServerDuplexStream<unknown, unknown>, requests: AsyncIterable<unknown>) {
    super(call);
    this.#duplex = call;
    this.requests = requests;
  }

  send(message: unknown): boolean {
    if (this.#duplex.cancelled || this.#duplex.destroyed) return true;
    return this.#duplex.write(message);
  }

  drained(): Promise<void> {
    if (!this.#duplex.writableNeedDrain || this.#duplex.cancelled) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        this.#duplex.off('drain', done);
        this.#duplex.off('cancelled', done);
        resolve();
      };
      this.#duplex.on('drain', done);
      this.#duplex.on('cancelled', done);
    });
  }
}

async function* single(value: unknown): AsyncIterable<unknown> {
  yield value;
}

/**
 * Yields the client's messages; ends without an error when the call is cancelled. Node's default iterator would destroy
 * the stream, and lose unsent responses, once the client half-closes or the handler stops reading.
 */
async function* received(call: grpc.ServerDuplexStream<unknown, unknown>): AsyncIterable<unknown> {
  try {
    for await (const message of call.iterator({ destroyOnReturn: false })) yield message;
  } catch (error) {
    if (!call.cancelled) throw error;
  }
}

function streamHandler(method: StreamMethod<unknown, unknown>) {
  return (call: grpc.ServerDuplexStream<unknown, unknown>): void => {
    call.on('error', () => {}); // the 'cancelled' event reports the same failure
    const { request } = call as unknown as { request: unknown };
    const stream = new GrpcJsStream(call, method.kind === 'server-stream' ? single(request) : received(call));
    Promise.resolve()
      .then(() => method.handle(stream))
      .then(
        () => call.end(),
        (error: unknown) => call.emit('error', statusOf(error)),
      );
  };
}

function register(server: grpc.Server, method: Method): void {
  const serialize = (message: unknown): Buffer => toBuffer(method.response.encode(message));
  const deserialize = (bytes: Buffer): unknown => method.request.decode(bytes) as unknown;
  const registration = server as unknown as {
    register(path: string, handler: unknown, s: typeof serialize, d: typeof deserialize, type: string): boolean;
  };
  if (method.kind === 'unary') {
    registration.register(method.path, unaryHandler(method), serialize, deserialize, 'unary');
  } else {
    // a client-streaming method has one response, but our handlers write it as on a bidirectional stream
    const type = method.kind === 'server-stream' ? 'serverStream' : 'bidi';
    registration.register(method.path, streamHandler(method), serialize, deserialize, type);
  }
}

/** Serves `methods` on every URL. If it cannot listen on one of the URLs, it closes the others and rejects. */
export async function serveGrpcJs(options: GrpcServerOptions): Promise<GrpcServer> {
  const maxRequestBytes = options.maxRequestBytes ?? 4 * 1024 * 1024;
  const { silenceMs, answerMs } = keepAliveLimitsOf(options.limits);
  const server = new grpc.Server({
    'grpc.max_receive_message_length': maxRequestBytes,
    'grpc.max_send_message_length': -1,
    'grpc.max_concurrent_streams': options.limits?.maxConcurrentCalls ?? 0xffffffff,
    ...(silenceMs > 0 && { 'grpc.keepalive_time_ms': silenceMs, 'grpc.keepalive_timeout_ms': answerMs }),
    'grpc.so_reuseport': 0,
  });
  for (const method of options.methods) register(server, method);
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  /** one promise for each open HTTP/2 connection, which resolves when it closes */
  const closings = new Set<Promise<unknown>>();
  // prefer HTTP/1.1 if a client such as curl offers both, because HTTP/2 goes to grpc-js, which serves only gRPC
  const mux = new PortMux(options, ['http/1.1', 'h2'], (socket, first) => {
    const closing = new Promise((resolve) => socket.once('close', resolve));
    closings.add(closing);
    void closing.then(() => closings.delete(closing));
    socket.unshift(first); // put the bytes back; Node.js' HTTP/2 reads buffered data first
    injector.injectConnection(socket);
  });
  const close = async (graceMs = 0): Promise<void> => {
    const closed = mux.stopListening();
    // the callback runs before the calls on injected connections end, so wait for the sockets to close
    server.tryShutdown(() => {});
    await new Promise<void>((resolve) => {
      const cancel = systemClock.after(graceMs, resolve);
      void Promise.all(closings).then(cancel).then(resolve);
    });
    server.forceShutdown();
    mux.cut();
    await closed;
  };
  try {
    return { ports: await mux.listen(options), traffic: () => mux.traffic(), close };
  } catch (error) {
    await close();
    throw error;
  }
}
