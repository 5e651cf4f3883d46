import { rm } from 'node:fs/promises';
import { serveGrpc } from '../../wire/grpc/frames/grpc-server.ts';
import { removeStaleSocket } from '../../wire/grpc/stale-socket.ts';
import { ociCriServices } from './cri-services.ts';
import { OciContainerRuntime, type OciContainerRuntimeOptions } from './oci-container-runtime.ts';
import { streamingHandlers } from './streaming/open-streams.ts';
import { StreamingServer } from './streaming/streaming-server.ts';

export interface OciRuntimeServer {
  readonly runtime: OciContainerRuntime;
  /** Stops the server. Pods and containers keep running, and the next server with the same folder adopts them. */
  close(): Promise<void>;
}

const requestBytesMax = 16 * 1024 * 1024;

/**
 * Serves CRI v1 on a unix socket, and runs the containers with this machine's OCI runtime. Works as root, and rootless
 * in a user namespace. The server may run inside the kubelet's process; even then, the kubelet connects through the
 * socket.
 */
export async function startOciRuntime(
  endpoint: `unix://${string}`,
  options: OciContainerRuntimeOptions,
): Promise<OciRuntimeServer> {
  // with a stricter umask, containers that do not run as root cannot read their own files
  process.umask(0o022);
  const path = endpoint.slice('unix://'.length);
  await removeStaleSocket(path);
  const runtime = await OciContainerRuntime.open(options);
  const streaming = await StreamingServer.start(options.clock, options.streaming);
  const server = await serveGrpc({
    urls: [endpoint],
    methods: ociCriServices(runtime, streamingHandlers(runtime, streaming)),
    maxRequestBytes: requestBytesMax,
  });
  return {
    runtime,
    async close() {
      await server.close();
      await streaming.close();
      await runtime.close();
      await rm(path, { force: true });
    },
  };
}
