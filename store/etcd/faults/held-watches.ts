import type { Method, ServerStream } from '../../../wire/grpc/server.ts';
import type { ReachFaultPoint } from '../../../raft/runtime/fault-point.ts';

type Stream = ServerStream<unknown, unknown>;
type Reach = ReachFaultPoint<'beforeSendWatchResponse'>;

/**
 * Returns a stream that delays its responses while the fault point's action runs, as if the client were slow. The
 * responses stay in order.
 */
function held(stream: Stream, reach: Reach): Stream {
  let waiting: Promise<unknown> | undefined;
  return {
    metadata: (name) => stream.metadata(name),
    signal: stream.signal,
    peer: stream.peer,
    peerCommonName: stream.peerCommonName,
    requests: stream.requests,
    send: (message) => {
      const before = waiting ?? reach('beforeSendWatchResponse')?.catch(() => {});
      if (before === undefined) return stream.send(message);
      const sent = before.then(() => {
        if (waiting === sent) waiting = undefined;
        return void stream.send(message);
      });
      waiting = sent;
      return false;
    },
    drained: async () => {
      await waiting;
      await stream.drained();
    },
  };
}

/** Wraps the gRPC methods that a member serves to clients, adding a fault point before each watch response. */
export const withHeldWatches = (methods: readonly Method[], reach: Reach): Method[] =>
  methods.map((method) =>
    method.kind === 'unary' || method.path !== '/etcdserverpb.Watch/Watch'
      ? method
      : { ...method, handle: (stream: Stream) => method.handle(held(stream, reach)) },
  );
