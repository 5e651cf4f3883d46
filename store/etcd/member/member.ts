import type { GrpcServerOptions } from '../../../wire/grpc/server.ts';
import type { Backend } from '../../backend/backend.ts';
import { checkDataVersion, stampDataVersion } from '../state-machine/data-version.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import type { EtcdMemberOptions } from '../options/member-options.ts';
import { systemMemberPlatform, type MemberPlatform } from './member-platform.ts';
import { openMember } from './open-member.ts';
import type { EtcdMember } from './etcd-member.ts';
import { holdsMember, holdsOnlyStore } from './survivor.ts';
import { checkOwner } from '../peers/member-identity.ts';

export type { EtcdMemberOptions } from '../options/member-options.ts';
export type { EtcdMember } from './etcd-member.ts';
export { bumpRevision } from './bump-revision.ts';
export { forceNewCluster } from './force-new-cluster.ts';
export { bestSurvivor, holdsMember, lacksMemberData, readStoredKey, readSurvivor, removalText } from './survivor.ts';
export type { Survivor } from './survivor.ts';
export type { MemberDescription } from '../services/describe.ts';
export { etcdVersion } from '../options/version.ts';

/** Opens the backend, which locks the directory, and then records our data format version before any other write. */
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

/** Removes the other members. Like etcd, it ignores the initial cluster, which often names only the survivor. */
async function continueAlone(given: EtcdMemberOptions): Promise<EtcdMemberOptions> {
  const options = { ...given, initialClusterState: 'existing' as const };
  await forceNewCluster(options.dataDir, options.log, 0, (found) => checkOwner(options, found, found.members));
  return options;
}

/**
 * Starts a member of a store cluster in this process: Raft, the store, and the etcd v3 API on the client URLs. Pass a
 * `platform` to inject faults.
 */
export async function startEtcdMember(
  given: EtcdMemberOptions,
  platform: MemberPlatform = systemMemberPlatform,
): Promise<EtcdMember> {
  const { dataDir, log } = given;
  checkDataVersion(dataDir);
  const stamping: MemberPlatform = {
    ...platform,
    openBackend: (dir) => openStamped(dataDir, () => platform.openBackend(dir, log)),
  };
  // a restored member gets its log at its first start, and the other members can be removed only through a log
  if (given.forceNewCluster && holdsOnlyStore(dataDir)) await (await openMember(given, stamping)).stop();
  const options = given.forceNewCluster && holdsMember(dataDir) ? await continueAlone(given) : given;
  if (options.grpcServer !== 'grpc-js') return openMember(options, stamping);
  // load grpc-js only if the options select it
  const { serveGrpcJs: serve } = await import('../../../wire/grpc/grpc-js-server.ts');
  return openMember(options, { ...stamping, serve, serveHttp: (http: GrpcServerOptions) => platform.serve(http) });
}
