/** The program of an I/O thread. It owns connections, with their TLS and HTTP/2, and passes calls to the main thread. */
import { parentPort, workerData } from 'node:worker_threads';
import { startTimer, systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { serveGrpc } from '../frames/grpc-server.ts';
import type { GrpcServerOptions, Method, Traffic } from '../server.ts';
import { tlsFromFiles } from '../tls-files.ts';
import type { TlsSettings } from '../tls.ts';
import { BatchWriter, readBatch } from './batch.ts';
import { Relay } from './relay.ts';

export interface ThreadData extends Pick<GrpcServerOptions, 'urls' | 'limits' | 'maxRequestBytes' | 'reusePort'> {
  readonly methods: readonly Pick<Method, 'path' | 'kind'>[];
  readonly tls: Omit<TlsSettings, 'current' | 'refuses'> | undefined;
  /** in shared memory: the bytes of the batches that the main thread has not read */
  readonly unread: Int32Array;
}

export type ToThread = ArrayBuffer | { readonly closeWithinMs: number };
export type FromThread =
  | ArrayBuffer
  | { readonly kind: 'listening'; readonly ports: readonly number[] }
  | { readonly kind: 'traffic'; readonly traffic: Traffic }
  | { readonly kind: 'refused'; readonly remote: string; readonly reason: string }
  | { readonly kind: 'certificates-changed' };

/** The thread stops reading from its sockets while the main thread is this far behind. */
const unreadBytesMax = 16 * 1024 * 1024;
const trafficEveryMs = 250;

const port = parentPort!;
const { methods, tls, unread, ...options } = workerData as ThreadData;
const tell = (news: FromThread): void => port.postMessage(news, news instanceof ArrayBuffer ? [news] : []);

function post(batch: ArrayBuffer): void {
  Atomics.add(unread, 0, batch.byteLength);
  tell(batch);
  for (let bytes; (bytes = Atomics.load(unread, 0)) > unreadBytesMax;) Atomics.wait(unread, 0, bytes);
}

async function readTls(): Promise<TlsSettings | undefined> {
  if (tls?.files === undefined) return tls;
  const changed = (): void => tell({ kind: 'certificates-changed' });
  const log = { ...silentLog, info: changed, error: changed };
  return { ...tls, ...(await tlsFromFiles(tls.files.paths, log, tls.files.allowed)) };
}

async function serve(): Promise<void> {
  const relay = new Relay(new BatchWriter(post, (action) => systemClock.soon(action)));
  const server = await serveGrpc({
    ...options,
    tls: await readTls(),
    methods: methods.map((method, index) => relay.method(method, index)),
    http: relay.http,
    onRefused: (remote, reason) => tell({ kind: 'refused', remote, reason }),
  });
  let trafficTimer: unknown;
  let toldBytes = 0;
  const tellTraffic = (): void => {
    const traffic = server.traffic!();
    // long answers take a while to leave
    trafficTimer = traffic.sentBytes === toldBytes ? undefined : startTimer(trafficEveryMs, tellTraffic);
    toldBytes = traffic.sentBytes;
    tell({ kind: 'traffic', traffic });
  };
  port.on('message', (message: ToThread) => {
    if (message instanceof ArrayBuffer) readBatch(message, relay.take);
    else void server.close(message.closeWithinMs).then(() => process.exit());
    trafficTimer ??= startTimer(trafficEveryMs, tellTraffic);
  });
  tell({ kind: 'listening', ports: server.ports });
}

void serve();
