import type { GrpcServerOptions } from '../../../wire/grpc/server.ts';
import type { Backend } from '../../backend/backend.ts';
import { checkDataVersion, stampDataVersion } from '../machine/data-version.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import type { EtcdMemberOptions } from '../options/member-options.ts';
import { systemMemberPlatform } from './member-platform.ts';
import type { MemberPlatform } from './member-platform.ts';
import { openMember } from './open-member.ts';
import type { EtcdMember } from './etcd-member.ts';
import { holdsMember } from './survivor.ts';

export type { EtcdMemberOptions } from '../options/member-options.ts';
export type { EtcdMember } from './etcd-member.ts';
export { forceNewCluster } from './force-new-cluster.ts';
export { bestSurvivor, holdsMember, readSurvivor } from './survivor.ts';
export type { Survivor } from './survivor.ts';
export type { MemberDescription } from '../services/describe.ts';
export { etcdVersion } from '../options/version.ts';

const ioThreadsMax = 64;

/** Records our version after we have locked the directory, and before we write anything else. */
async function openStamped(dataDir: string, openBackend: () => Promise<Backend>): Promise<Backend> {
  const backend = await openBackend();
  try {
    await stampDataVersion(dataDir);
    return backend;
  } catch (error) {
    await backend.close();
    throw error;
  }
}

/**
 * Starts a member of a store cluster in this process: Raft, the store, and the etcd v3 API on the client URLs. Pass a
 * `platform` to inject faults.
 */
export async function startEtcdMember(
  options: EtcdMemberOptions,
  platform: MemberPlatform = systemMemberPlatform,
): Promise<EtcdMember> {
  const { dataDir, forceNewCluster: alone = false, log } = options;
  checkDataVersion(dataDir);
  if (alone && holdsMember(dataDir)) await forceNewCluster(dataDir, log);
  const stamping: MemberPlatform = {
    ...platform,
    openBackend: (dir) => openStamped(dataDir, () => platform.openBackend(dir, log)),
  };
  const serve = await otherServer(options);
  if (serve === undefined) return openMember(options, stamping);
  return openMember(options, { ...stamping, serve, serveHttp: (http: GrpcServerOptions) => platform.serve(http) });
}

/** Loads the server of the client port if it is not the usual one. */
async function otherServer({
  grpcServer,
  ioThreads = 0,
}: EtcdMemberOptions): Promise<MemberPlatform['serve'] | undefined> {
  if (grpcServer === 'grpc-js') {
    if (ioThreads > 0) throw new Error('--io-threads does not work with --grpc-server=grpc-js');
    return (await import('../../../wire/grpc/grpc-js-server.ts')).serveGrpcJs;
  }
  if (ioThreads === 0) return undefined;
  const { canSharePorts, serveInThreads } = await import('../../../wire/grpc/threads/threaded-server.ts');
  if (ioThreads > ioThreadsMax) throw new Error(`--io-threads must be at most ${ioThreadsMax}, not ${ioThreads}`);
  if (ioThreads > 1 && !canSharePorts()) {
    throw new Error(`--io-threads=${ioThreads} needs Linux and Node.js 22.12 or later; use --io-threads=1`);
  }
  return (options) => serveInThreads(options, ioThreads);
}
