import { mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { socketPathFor } from '../../base/net/socket-path.ts';
import { hasProc } from '../../base/system/process-table.ts';
import { serveGrpc } from '../../wire/grpc/frames/grpc-server.ts';
import { criServices } from './cri-services.ts';
import { EmbeddedRuntime } from './embedded-runtime.ts';
import type { EarlierPod } from './earlier-pod.ts';

export interface EmbeddedRuntimeServerOptions {
  /** the folder for the socket and the state */
  readonly dataDir: string;
  readonly podCidr?: string;
  readonly clock?: Clock;
  readonly log: Log;
}

export interface EmbeddedRuntimeServer {
  /** `unix:///…/runtime.sock`, for clients in this process */
  readonly endpoint: string;
  /** returns true if there is a sandbox or container with this id */
  has(id: string): boolean;
  readonly resume: (pod: EarlierPod) => void;
  /** stops the server. The simulated containers resume when a server starts again with the same `dataDir` */
  close(): Promise<void>;
}

/**
 * Returns a path for the socket that is short enough for the kernel, and valid until `release`. If possible, the socket
 * stays in `folder`, because nothing would delete it from the temporary folder after a kill.
 */
async function socketPlaceIn(folder: string): Promise<{ readonly path: string; release(): Promise<void> }> {
  const inFolder = join(folder, 'runtime.sock');
  const path = socketPathFor(inFolder);
  if (path === inFolder || !hasProc) return { path, release: () => Promise.resolve() };
  const opened = await open(folder, 'r');
  return { path: `/proc/self/fd/${opened.fd}/runtime.sock`, release: () => opened.close() };
}

/** Serves CRI v1 on a unix socket, with simulated containers. */
export async function startEmbeddedRuntime(options: EmbeddedRuntimeServerOptions): Promise<EmbeddedRuntimeServer> {
  await mkdir(options.dataDir, { recursive: true, mode: 0o700 });
  const runtime = await EmbeddedRuntime.open({
    statePath: join(options.dataDir, 'runtime-state.json'),
    podCidr: options.podCidr,
    clock: options.clock ?? systemClock,
    log: options.log,
  });
  const socket = await socketPlaceIn(options.dataDir);
  await rm(socket.path, { force: true }); // a killed process may have left the socket
  const endpoint = `unix://${socket.path}`;
  const server = await serveGrpc({
    urls: [endpoint],
    methods: criServices(runtime),
    maxRequestBytes: 16 * 1024 * 1024,
  });
  return {
    endpoint,
    has: (id) => runtime.sandboxes.has(id) || runtime.containers.has(id),
    resume: (pod) => runtime.resume(pod),
    async close() {
      await server.close();
      await runtime.close();
      await rm(socket.path, { force: true });
      await socket.release();
    },
  };
}
