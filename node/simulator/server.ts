import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { socketPathFor } from '../../base/net/socket-path.ts';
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
  /** `unix:///…/runtime.sock` */
  readonly endpoint: string;
  /** returns true if there is a sandbox or container with this id */
  has(id: string): boolean;
  readonly resume: (pod: EarlierPod) => void;
  /** stops the server. The simulated containers resume when a server starts again with the same `dataDir` */
  close(): Promise<void>;
}

/** Serves CRI v1 on a unix socket, with simulated containers. */
export async function startEmbeddedRuntime(options: EmbeddedRuntimeServerOptions): Promise<EmbeddedRuntimeServer> {
  await mkdir(options.dataDir, { recursive: true, mode: 0o700 });
  const socketPath = socketPathFor(join(options.dataDir, 'runtime.sock'));
  const runtime = await EmbeddedRuntime.open({
    statePath: join(options.dataDir, 'runtime-state.json'),
    podCidr: options.podCidr,
    clock: options.clock ?? systemClock,
    log: options.log,
  });
  await rm(socketPath, { force: true }); // a killed process may have left the socket
  const endpoint = `unix://${socketPath}`;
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
      await rm(socketPath, { force: true });
    },
  };
}
