import type { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { startTimeout } from '../../../base/time/timeout.ts';
import { NetworkDialer } from '../pod/network-dialer.ts';
import { passInput } from './remote-command.ts';
import { serveSpdy, type SpdyStream, type StreamListener } from './spdy-server.ts';

const loopback = ['127.0.0.1', '::1'];

/**
 * How long the server in the pod may keep answering after kubectl half-closes the stream (containerd allows 1 s). We
 * need a limit, because kubectl sends nothing but a half-close even if its local client is completely gone. After a
 * client disconnects, the server has the same time to read the last input.
 */
const lastAnswerMs = 5000;

/** A connection has a data stream and an error stream. One waits this long for the other, as in Kubernetes. */
const partnerMs = 30_000;

interface PodNetwork {
  /** the folder for the dialer's socket */
  readonly folder: string;
  readonly networkNamespace: string;
}

/** Connects the client's `data` stream to a port in the pod, and reports failures on the `error` stream. */
async function forward(dialer: NetworkDialer, port: number, data: Duplex, error: Duplex): Promise<void> {
  try {
    const socket = await dialer.dial(port, ...loopback);
    socket.on('error', () => {}); // 'close' follows
    const closeSoon = (): void =>
      void socket.once(
        'close',
        startTimeout(lastAnswerMs, () => socket.destroy()),
      );
    const leave = (): void => {
      if (socket.destroyed) return;
      socket.unpipe(data).resume();
      closeSoon();
    };
    socket.once('finish', closeSoon).pipe(data, { end: false });
    if (data.destroyed) leave();
    else data.once('close', leave);
    passInput(data, socket);
    await finished(socket, { writable: false }).catch(() => {});
  } catch (problem) {
    data.resume();
    error.write(`error forwarding port ${port} to the pod: ${messageOf(problem)}`);
  } finally {
    data.end();
    error.end();
  }
}

/**
 * Serves the older WebSocket protocol, in which the request lists the ports.
 * Each port gets one connection, with a data channel and an error channel. Each channel starts with the port number.
 */
export async function servePortChannels(
  streams: readonly Duplex[],
  ports: readonly number[],
  { folder, networkNamespace }: PodNetwork,
): Promise<void> {
  const dialer = await NetworkDialer.start(folder, networkNamespace);
  const serve = async (port: number, i: number): Promise<void> => {
    const [data, error] = streams.slice(2 * i) as [Duplex, Duplex];
    for (const stream of [data, error]) stream.write(Buffer.from([port & 0xff, port >> 8]));
    await forward(dialer, port, data, error.resume());
    await Promise.allSettled([data, error].map((stream) => finished(stream, { readable: false })));
  };
  await Promise.allSettled(ports.map(serve));
  await dialer.close();
}

/**
 * The client opens a data and an error stream for each connection. Their headers name the port and the connection.
 * Returns a listener that calls `onPair` once it has both. It resets a stream whose partner does not arrive in time.
 */
export function pairStreams(
  onPair: (port: number, data: Duplex, error: Duplex) => void,
  clock: Clock = systemClock,
): StreamListener {
  const waiting = new Map<string, SpdyStream>();
  return (stream) => {
    const port = stream.headers.get('port') ?? '';
    const key = `${port} ${stream.headers.get('requestid') ?? ''}`;
    const other = waiting.get(key);
    if (other === undefined) {
      waiting.set(key, stream);
      const isWaiting = (): boolean => waiting.get(key) === stream;
      const cancel = startTimeout(partnerMs, () => isWaiting() && stream.destroy(), clock);
      stream.once('close', () => {
        cancel();
        if (isWaiting()) waiting.delete(key);
      });
      return;
    }
    waiting.delete(key);
    const [data, error] = stream.headers.get('streamtype') === 'data' ? [stream, other] : [other, stream];
    onPair(Number(port), data, error);
  };
}

/** Serves the portforward.k8s.io protocol. */
export async function servePortForward(
  socket: Duplex,
  head: Buffer,
  { folder, networkNamespace }: PodNetwork,
): Promise<void> {
  const dialer = await NetworkDialer.start(folder, networkNamespace);
  const open = new Set<Promise<void>>();
  const onStream = pairStreams((port, data, error) => {
    const forwarding = forward(dialer, port, data, error.resume()).finally(() => open.delete(forwarding));
    open.add(forwarding);
  });
  try {
    await serveSpdy(socket, head, onStream);
  } finally {
    await Promise.allSettled(open); // the pod may not have read the last input yet
    await dialer.close();
  }
}
