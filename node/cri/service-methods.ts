import { MessageQueue } from '../../wire/grpc/frames/message-queue.ts';
import { GrpcError, grpcCode, type CallContext, type Method, type ServerStream } from '../../wire/grpc/server.ts';
import { criMethods } from './codec.ts';
import type { ContainerEvent, CriMethodName, CriMethods } from './types.ts';

/** The maximum number of queued events per subscriber. A subscriber with more is disconnected, and must relist. */
const eventsQueuedMax = 10_000;

export type CriHandlers = {
  [M in CriMethodName]?: (request: CriMethods[M][0], call: CallContext) => CriMethods[M][1] | Promise<CriMethods[M][1]>;
};
/** Calls the listener with each new event. Returns a function that unsubscribes. */
export type Subscribe = (listener: (event: ContainerEvent) => void) => () => void;

/** Sends events until the client ends the call. */
async function streamEvents(subscribe: Subscribe, stream: ServerStream<unknown, ContainerEvent>): Promise<void> {
  const queue = new MessageQueue<ContainerEvent>();
  const stop = (): void => void queue.return();
  let lost = false;
  const unsubscribe = subscribe((event) => {
    if (queue.size < eventsQueuedMax) queue.push(event, 0);
    else {
      lost = true;
      stop();
    }
  });
  const { signal } = stream;
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  try {
    for await (const event of queue) if (!stream.send(event)) await stream.drained();
    if (lost) throw new GrpcError(grpcCode.resourceExhausted, `more than ${eventsQueuedMax} events are waiting`);
  } finally {
    unsubscribe();
  }
}

type Handler = (request: unknown, call: CallContext) => unknown;

/** For each streaming method, the list method that implements it, and the response field that holds the items. */
const streamedLists: Readonly<Record<string, readonly [CriMethodName, string]>> = {
  StreamPodSandboxes: ['ListPodSandbox', 'items'],
  StreamContainers: ['ListContainers', 'containers'],
  StreamContainerStats: ['ListContainerStats', 'stats'],
  StreamPodSandboxStats: ['ListPodSandboxStats', 'stats'],
  StreamPodSandboxMetrics: ['ListPodSandboxMetrics', 'podMetrics'],
  StreamImages: ['ListImages', 'images'],
};
/** The maximum number of items per message, so that no client refuses a message as too large. */
const itemsMax = 500;

async function streamList(list: Handler, field: string, stream: ServerStream<unknown, object>): Promise<void> {
  let items: unknown[] = [];
  for await (const request of stream.requests)
    items = ((await list(request, stream)) as Record<string, unknown[]>)[field] ?? [];
  for (let i = 0; i < items.length; i += itemsMax) {
    if (!stream.send({ [field]: items.slice(i, i + itemsMax) })) await stream.drained();
  }
}

/** Returns the methods of RuntimeService and ImageService. Those without a handler throw `unsupported(name)`. */
export function criServiceMethods(
  handlers: CriHandlers,
  subscribe: Subscribe,
  unsupported: (name: string) => GrpcError,
): Method[] {
  return [...criMethods().values()].map(({ name, path, request, response, serverStreams }): Method => {
    if (name === 'GetContainerEvents') {
      return { kind: 'server-stream', path, request, response, handle: (stream) => streamEvents(subscribe, stream) };
    }
    const handlerOf = (method: string): Handler | undefined => handlers[method as CriMethodName] as Handler | undefined;
    if (serverStreams) {
      const [list = '', field = ''] = streamedLists[name] ?? [];
      const handler = handlerOf(list);
      const handle = (stream: ServerStream<unknown, object>): Promise<void> =>
        handler === undefined ? Promise.reject(unsupported(name)) : streamList(handler, field, stream);
      return { kind: 'server-stream', path, request, response, handle };
    }
    const handle = handlerOf(name);
    return {
      kind: 'unary',
      path,
      request,
      response,
      handle: (message, call) => {
        if (handle === undefined) throw unsupported(name);
        return handle(message, call);
      },
    };
  });
}
