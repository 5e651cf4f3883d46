import { unlessAborted } from '../../../base/abort.ts';
import type { Clock } from '../../../base/clock.ts';
import { JsonSplitter } from '../../../base/text/json-splitter.ts';
import { MessageQueue } from '../../../wire/grpc/frames/message-queue.ts';
import { plainText } from '../../../wire/grpc/plain-text.ts';
import { GrpcError, grpcCode, tooLarge } from '../../../wire/grpc/server.ts';
import type {
  HttpAnswer,
  HttpHandler,
  HttpRequest,
  Method,
  StreamMethod,
  UnaryMethod,
} from '../../../wire/grpc/server.ts';
import { messageFromJson } from '../../../wire/proto/from-json.ts';
import { jsonPieces } from '../../../wire/proto/to-json.ts';
import { etcd } from '../state-machine/command.ts';
import { etcdError } from '../state-machine/errors.ts';
import { errorAnswer, gatewayStatus, single, StreamFailure } from './gateway-error.ts';
import { GatewayCall } from './gateway-call.ts';
import { responseBody } from './response-body.ts';
import { gatewayRoutes } from './routes.ts';
import type { MemberContext } from '../driver/member-context.ts';

export interface GatewayOptions {
  readonly methods: readonly Method[];
  /** the size limit of a request, measured in its protobuf encoding */
  readonly maxRequestBytes: number;
  readonly context: Pick<MemberContext, 'auth' | 'clock' | 'leaving'>;
}

/** the size limit is multiplied by this for JSON, which adds base64, field names and white space */
const jsonOverhead = 2;
const headers = { 'content-type': 'application/json', 'grpc-metadata-content-type': 'application/grpc' };

/** Wraps a gRPC method, and converts its messages from and to JSON. */
class Route {
  readonly method: Method;
  readonly #options: GatewayOptions;
  readonly #wire: NonNullable<ReturnType<typeof etcd.methods.get>>;

  constructor(method: Method, options: GatewayOptions) {
    const wire = etcd.methods.get(method.path);
    if (wire === undefined) throw new Error(`no method ${method.path}`);
    this.method = method;
    this.#wire = wire;
    this.#options = options;
  }

  /** Decodes a JSON request. It round-trips through protobuf, so that handlers get the same messages as from gRPC. */
  decode(text: string | undefined): unknown {
    const { request } = this.#wire;
    const message = text === undefined ? {} : messageFromJson(etcd.type(request.name), text);
    const bytes = request.encode(message);
    const { maxRequestBytes } = this.#options;
    if (bytes.length > maxRequestBytes) throw tooLarge(bytes.length, maxRequestBytes);
    return this.method.request.decode(bytes);
  }

  encode(message: unknown): Iterable<string> {
    const { response } = this.#wire;
    const decoded = response.decode(this.method.response.encode(message)) as Record<string, unknown>;
    return jsonPieces(etcd.type(response.name), decoded);
  }

  /**
   * Decodes the body's first JSON value, or an empty request if there is none. Like grpc-gateway, it ignores the rest.
   */
  async first({ parts, signal }: HttpRequest): Promise<unknown> {
    const splitter = new JsonSplitter(this.#bytesMax);
    let found: string | undefined;
    let bytes = 0;
    // read the whole body, up to a limit, because some clients send everything before they read the response
    for await (const part of parts) {
      bytes += part.length;
      if (bytes > this.#bytesMax) throw tooLarge(bytes, this.#bytesMax);
      if (found === undefined) [found] = splitter.push(part);
    }
    found ??= splitter.end();
    signal.throwIfAborted();
    return this.decode(found);
  }

  async *all({ parts }: HttpRequest): AsyncIterable<unknown> {
    const splitter = new JsonSplitter(this.#bytesMax);
    for await (const part of parts) for (const text of splitter.push(part)) yield this.decode(text);
    const last = splitter.end();
    if (last !== undefined) yield this.decode(last);
  }

  get #bytesMax(): number {
    return this.#options.maxRequestBytes * jsonOverhead;
  }
}

async function unaryAnswer(
  route: Route,
  method: UnaryMethod<unknown, unknown>,
  request: HttpRequest,
  clock: Clock,
): Promise<HttpAnswer> {
  const call = new GatewayCall(request, clock);
  try {
    const message = await route.first(request);
    const answer = await unlessAborted(Promise.resolve(method.handle(message, call)), call.signal);
    return { status: 200, headers, body: responseBody(route.encode(answer), clock) };
  } finally {
    call.end();
  }
}

/** Yields the requests, and calls `onFault` if the very first one is invalid, before the method has seen any. */
async function* watched(requests: AsyncIterable<unknown>, onFault: () => void): AsyncIterable<unknown> {
  let count = 0;
  try {
    for await (const request of requests) {
      count++;
      yield request;
    }
  } catch (error) {
    if (count === 0) onFault();
    throw error;
  }
}

/**
 * Writes each message as a line `{"result":…}`.
 * An error after the first message becomes a line `{"error":…}`. An earlier error becomes an HTTP error response.
 */
async function streamAnswer(
  route: Route,
  method: StreamMethod<unknown, unknown>,
  request: HttpRequest,
  { clock, leaving }: GatewayOptions['context'],
): Promise<HttpAnswer> {
  const lines = new MessageQueue<Uint8Array>();
  const write = (line: string): void => {
    const bytes = Buffer.from(`${line}\n`);
    lines.push(bytes, bytes.length);
  };
  let begun = false;
  /** resolves when the first line is written, or when the stream ends without any */
  const { promise: beginning, resolve: onBegun } = Promise.withResolvers<void>();
  let asked = true;
  const requests =
    method.kind === 'server-stream'
      ? single(await route.first(request))
      : watched(route.all(request), () => (asked = false));
  const stream = Object.assign(new GatewayCall(request, clock), {
    requests,
    send: (message: unknown) => {
      const line = `{"result":${[...route.encode(message)].join('')}}`;
      begun = true;
      write(line);
      onBegun();
      return lines.hasRoom;
    },
    drained: () => lines.drained(),
  });
  const onLeaving = (): void => stream.cancel(etcdError('stopped'));
  leaving.addEventListener('abort', onLeaving);
  let failure: unknown;
  const finish = (error: unknown): void => {
    if (begun) write(JSON.stringify({ error: gatewayStatus(error) }));
    else failure = asked ? new StreamFailure(error) : error;
  };
  const served = async (): Promise<void> => {
    try {
      if (leaving.aborted) throw etcdError('stopped');
      await unlessAborted(method.handle(stream), stream.signal);
    } catch (error) {
      finish(error);
    }
    leaving.removeEventListener('abort', onLeaving);
    stream.end();
    lines.end();
    onBegun();
  };
  void served();
  await beginning;
  if (!begun && failure !== undefined) throw failure;
  return { status: 200, headers, body: lines };
}

/** etcd's error for a client certificate with a common name, because the gateway cannot authenticate by it */
const notByName = 'CommonName of client sending a request against gateway will be ignored and not used as expected';

/** etcd's JSON gateway: POST /v3/… calls the methods of the client port. */
export function gateway(options: GatewayOptions): HttpHandler {
  const methods = new Map(options.methods.map((method) => [method.path, method]));
  const routes = new Map<string, Route>();
  for (const [path, target] of gatewayRoutes) {
    const method = methods.get(target);
    if (method !== undefined) routes.set(path, new Route(method, options));
  }
  return async (request) => {
    try {
      if (request.peerCommonName && options.context.auth.usesCommonName) return plainText(400, notByName);
      const [path = ''] = request.path.split('?');
      const route = routes.get(path);
      if (route === undefined) throw new GrpcError(grpcCode.notFound, 'Not Found');
      if (request.method !== 'POST') throw new GrpcError(grpcCode.unimplemented, 'Method Not Allowed');
      const { method } = route;
      return method.kind === 'unary'
        ? await unaryAnswer(route, method, request, options.context.clock)
        : await streamAnswer(route, method, request, options.context);
    } catch (error) {
      return errorAnswer(error);
    }
  };
}
