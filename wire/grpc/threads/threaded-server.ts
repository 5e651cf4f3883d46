/**
 * A gRPC server whose connections belong to other threads. Its handlers run on the main thread, as with any other server.
 *
 *     sockets ── I/O thread: TLS, HTTP/2, Relay ══ batches ══ main thread: RelayedCalls, handlers
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { grpcOnly } from '../http-answer.ts';
import { PortMux } from '../port-mux.ts';
import type { GrpcServer, GrpcServerOptions, Traffic } from '../server.ts';
import { unixPathOf } from '../unix-path.ts';
import { BatchWriter, readBatch } from './batch.ts';
import type { FromThread, ThreadData, ToThread } from './io-thread.ts';
import { RelayedCalls } from './relayed-calls.ts';

function startWorker(workerData: ThreadData): Worker {
  if (import.meta.url === undefined) return new Worker(join(__dirname, 'io-thread.cjs'), { workerData });
  const source = fileURLToPath(new URL('io-thread.ts', import.meta.url));
  return new Worker(`require('tsx/cjs'); require(${JSON.stringify(source)})`, { eval: true, workerData });
}

function threadDataOf(options: GrpcServerOptions): ThreadData {
  const { urls, limits, maxRequestBytes, reusePort } = options;
  const methods = options.methods.map(({ path, kind }) => ({ path, kind }));
  const data = { urls, limits, maxRequestBytes, reusePort, methods, unread: new Int32Array(new SharedArrayBuffer(4)) };
  if (options.tls === undefined) return { ...data, tls: undefined };
  const { current, refuses, ...tls } = options.tls;
  if ((current ?? refuses) && tls.files === undefined) throw new Error('I/O threads need certificates in files');
  return { ...data, tls };
}

/** Rejects if the thread cannot listen. A later error of the thread ends the process, which would otherwise serve no clients. */
function serveInThread(options: GrpcServerOptions): Promise<Required<GrpcServer>> {
  const data = threadDataOf(options);
  const worker = startWorker(data);
  const tell = (message: ToThread): void =>
    worker.postMessage(message, message instanceof ArrayBuffer ? [message] : []);
  // after all resolved promises, so that their answers leave in one batch
  const out = new BatchWriter(tell, (action) => process.nextTick(action));
  const calls = new RelayedCalls(out, options.methods, options.http ?? grpcOnly);
  const ended = new Promise((resolve) => worker.once('exit', resolve)).then(() => calls.cancelAll());
  let traffic: Traffic = { receivedBytes: 0, sentBytes: 0 };
  const close = (closeWithinMs = 0): Promise<void> => {
    out.flush();
    tell({ closeWithinMs });
    return ended;
  };
  return new Promise((resolve, reject) => {
    worker.once('error', reject);
    worker.on('message', (news: FromThread) => {
      if (news instanceof ArrayBuffer) {
        readBatch(news, calls.take);
        Atomics.sub(data.unread, 0, news.byteLength);
        Atomics.notify(data.unread, 0);
      } else if (news.kind === 'traffic') traffic = news.traffic;
      else if (news.kind === 'refused') options.onRefused?.(news.remote, news.reason);
      // this logs the new certificate, or its fault
      else if (news.kind === 'certificates-changed') options.tls?.current?.();
      else {
        worker.off('error', reject);
        resolve({ ports: news.ports, traffic: () => traffic, close });
      }
    });
  });
}

/** True if several threads can listen on one port. */
export function canSharePorts(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return process.platform === 'linux' && (major > 23 || minor >= (major === 23 ? 1 : major === 22 ? 12 : Infinity));
}

/** Throws if a port is in use. Listeners that share their port would also share it with another process of this user. */
async function checkPortsFree(options: GrpcServerOptions): Promise<void> {
  const mux = new PortMux(options, [], (socket) => socket.destroy());
  try {
    await mux.listen(options);
  } finally {
    mux.cut();
    await mux.stopListening();
  }
}

/** Serves with `count` I/O threads. More than one need `canSharePorts`; the first alone serves unix sockets. */
export async function serveInThreads(options: GrpcServerOptions, count: number): Promise<GrpcServer> {
  if (count === 1) return serveInThread(options);
  await checkPortsFree(options);
  const first = await serveInThread({ ...options, reusePort: true });
  const urls = options.urls
    .map((url, i) => url.replace(/:0\/?$/, `:${first.ports[i]}`))
    .filter((url) => unixPathOf(url) === undefined);
  const others = await Promise.allSettled(
    Array.from({ length: count - 1 }, () => serveInThread({ ...options, urls, reusePort: true })),
  );
  const servers = [first, ...others.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))];
  const close = async (graceMs?: number): Promise<void> => {
    await Promise.all(servers.map((server) => server.close(graceMs)));
  };
  const failed = others.find((one) => one.status === 'rejected');
  if (failed !== undefined) {
    await close();
    throw failed.reason;
  }
  const sum = (key: keyof Traffic): number => servers.reduce((total, server) => total + server.traffic()[key], 0);
  const traffic = (): Traffic => ({ receivedBytes: sum('receivedBytes'), sentBytes: sum('sentBytes') });
  return { ports: first.ports, traffic, close };
}
