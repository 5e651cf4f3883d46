import { UserError } from '../../../base/user-error.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { WrongDataDirError } from '../../../raft/runtime/disk/disk-error.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { Backend } from '../../backend/backend.ts';
import {
  type Bootstrap,
  type BootstrapOptions,
  type EtcdMemberOptions,
  bootstrapOf,
  memberDefaults,
  urlsText,
} from '../options/member-options.ts';
import type { HoldPorts } from './hold-ports.ts';
import type { PeerAddresses } from './peer-addresses.ts';
import { MemberRemovedError } from '../driver/membership.ts';
import type { CallPeer } from '../driver/ask-peer.ts';
import { membersPath, type ClusterInfo } from './peer-service.ts';
import {
  identityKey,
  jsonValue,
  nameOfKey,
  parseJson,
  prefixes,
  rangeOf,
  removedKey,
  readJson,
} from '../state-machine/records.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import type { MemberRecord } from '../options/member-record.ts';
import type { Identity } from '../state-machine/identity.ts';

/** The identity with which a member starts. */
export interface MemberIdentity extends Bootstrap {
  readonly initialState: 'new' | 'existing';
  /** only in a restored cluster: the cluster id computed from the flags. A joining member gets it from its peers */
  readonly restoredFor: string | undefined;
}

export interface IdentityParts {
  readonly options: EtcdMemberOptions;
  readonly backend: Backend;
  readonly callPeer: CallPeer | undefined;
  readonly holdPorts?: HoldPorts | undefined;
  readonly clock: Clock;
  /** if absent, peer URLs are compared as plain strings */
  readonly addresses?: PeerAddresses;
}

/** the timeout for asking a peer about its cluster, like etcd's --bootstrap-timeout */
const askTimeoutMs = 1000;
/** A joining member asks this many times, because a peer may not yet know that it was added. */
const joinAttempts = 10;
const joinPauseMs = 300;

/**
 * The number of attempts to ask a slow peer. The peer may know that this member was removed or has lost its data, so
 * its answer is worth a slower start.
 */
const slowAttempts = 5;

const joins = ({ initialClusterState: state }: Pick<EtcdMemberOptions, 'initialClusterState'>): boolean =>
  (state ?? memberDefaults.initialClusterState) !== 'new';

const memberIdentityOf = (
  { memberId, clusterId, restoredFor, joined }: Identity,
  bootstrap: Bootstrap,
): MemberIdentity => ({
  memberId,
  clusterId,
  restoredFor,
  members: joined ? new Map(joined.map(({ id, ...record }) => [id, record])) : bootstrap.members,
  initialState: joined ? 'existing' : 'new',
});

const sameUrls = (a: readonly string[], b: readonly string[]): boolean => urlsText(a) === urlsText(b);

/** The ids of all current and former members. */
export type KnownIds = Pick<ReadonlySet<string>, 'has'>;

/** The current and former members in a store. */
export interface KnownMembers {
  readonly members: ReadonlyMap<string, MemberRecord>;
  readonly removed: ReadonlySet<string>;
}

export const knownIdsOf = ({ members, removed }: KnownMembers): KnownIds => new Set([...members.keys(), ...removed]);

/**
 * True if the data belongs to the cluster that the flags describe.
 *
 * Kuorum 0.1.0 did not tell joining members that a cluster was restored. So such a member's data also matches if it has
 * all member ids derived from the flags. Other cluster tokens or peer URLs give other ids.
 */
export function isOfCluster(
  { clusterId, restoredFor, joined }: Identity,
  known: KnownIds,
  described: Pick<Bootstrap, 'clusterId' | 'members'>,
): boolean {
  if ((restoredFor ?? clusterId) === described.clusterId) return true;
  if (joined === undefined) return false;
  const told = new Set(joined.map(({ id }) => id));
  return [...described.members.keys()].every((id) => known.has(id) || told.has(id));
}

async function readKnownIds(backend: Backend): Promise<KnownIds> {
  const ids = new Set<string>();
  for (const prefix of [prefixes.member, prefixes.removed]) {
    for await (const batch of backend.entries(rangeOf(prefix))) for (const { key } of batch) ids.add(nameOfKey(key));
  }
  return ids;
}

async function readPeerUrls(backend: Backend): Promise<(readonly string[])[]> {
  const urls: (readonly string[])[] = [];
  for await (const batch of backend.entries(rangeOf(prefixes.member))) {
    urls.push(...batch.map((entry) => parseJson<MemberRecord>(entry.value).peerUrls));
  }
  return urls;
}

/**
 * Returns the identity found in the data directory, with `restoredFor` set if the cluster was restored. Refuses
 * another cluster's data. It does not check which member the data belongs to, because only the store shows
 * that; see `checkOwner`.
 */
async function checkFound(
  found: Identity,
  bootstrap: Bootstrap,
  { options, backend }: IdentityParts,
): Promise<Identity> {
  if (joins(options) || found.clusterId === bootstrap.clusterId) return found;
  const known = await readKnownIds(backend);
  if (isOfCluster(found, known, bootstrap)) return { ...found, restoredFor: bootstrap.clusterId };
  // operators update --initial-cluster after member changes. One known id shows that the token is still the same
  const hasSameToken = options.founders === undefined && [...bootstrap.members.keys()].some((id) => known.has(id));
  const listed = Object.values(options.initialCluster).flat();
  if (hasSameToken && sameUrls(listed, (await readPeerUrls(backend)).flat())) return found;
  throw new Error(
    `${options.dataDir} holds data of cluster ${found.clusterId}, and the flags describe cluster ${bootstrap.clusterId}: ` +
      'use the right data directory or an empty one, the --initial-cluster that the data was created with, ' +
      'or --initial-cluster-state existing if the membership has changed since then',
  );
}

/**
 * Throws if the data directory belongs to another member, judging by the members in the store. A joined member may have
 * got a new name or new peer URLs since it last ran, so it is refused only if both are those of another member.
 */
export function checkOwner(
  options: BootstrapOptions & Pick<EtcdMemberOptions, 'dataDir' | 'initialClusterState'>,
  { memberId }: Pick<MemberIdentity, 'memberId'>,
  members: ReadonlyMap<string, MemberRecord>,
): void {
  const { name, initialAdvertisePeerUrls: urls } = options;
  const flags = joins(options)
    ? [...members].find(([, other]) => other.name === name && sameUrls(other.peerUrls, urls))?.[0]
    : bootstrapOf(options).memberId;
  const own = members.get(memberId);
  if (flags === undefined || flags === memberId || own === undefined || sameUrls(own.peerUrls, urls)) return;
  throw new Error(
    `${options.dataDir} holds data of member ${memberId}, and ${name} is ${flags}: ` +
      'each member needs a data directory of its own',
  );
}

/** Collects the last error of each peer URL. */
type Causes = Map<string, string>;

/**
 * Asks a peer about its cluster. Returns undefined if the peer is down or still starting. Retries if the peer is slow.
 */
async function infoFrom(
  peerUrls: readonly string[],
  callPeer: CallPeer,
  causes?: Causes,
): Promise<ClusterInfo | undefined> {
  for (let attempt = 0; attempt < slowAttempts; attempt++) {
    let slow = false;
    for (const url of peerUrls) {
      try {
        return (await callPeer(url, membersPath, {}, askTimeoutMs)) as ClusterInfo;
      } catch (error) {
        causes?.set(url, `${url}: ${messageOf(error)}`);
        slow ||= error instanceof GrpcError && error.code === grpcCode.deadlineExceeded;
      }
    }
    if (!slow) break;
  }
  return undefined;
}

/** Rejects if one of `members` lists this member as removed. */
export async function refuseIfRemoved(
  { memberId, clusterId, dataDir }: Pick<Identity, 'memberId' | 'clusterId'> & { readonly dataDir: string },
  members: ReadonlyMap<string, MemberRecord>,
  callPeer: CallPeer | undefined,
): Promise<void> {
  if (callPeer === undefined) return;
  const others = [...members].filter(([id]) => id !== memberId);
  const infos = await Promise.all(others.map(([, { peerUrls }]) => infoFrom(peerUrls, callPeer)));
  if (infos.some((info) => info?.clusterId === clusterId && info.removed.includes(memberId))) {
    throw new MemberRemovedError(memberId, dataDir);
  }
}

/** Asks the other members of the initial cluster, and returns the responses that arrive. */
async function askOthers({ options, callPeer }: IdentityParts, causes?: Causes): Promise<ClusterInfo[]> {
  if (callPeer === undefined) return [];
  const others = Object.entries(options.initialCluster).filter(([name]) => name !== options.name);
  const answers = await Promise.all(others.map(([, urls]) => infoFrom(urls, callPeer, causes)));
  return answers.filter((info) => info !== undefined);
}

/** Returns the id of the member with our peer URLs. Throws if the flags do not match the running cluster. */
function ownMemberId(info: ClusterInfo, options: EtcdMemberOptions): string {
  const { initialCluster, initialClusterState, initialAdvertisePeerUrls: own } = options;
  const described = Object.values(initialCluster);
  const urls = info.members.map(({ peerUrls }) => peerUrls);
  const text = `error validating peerURLs ${urls.map((u) => u.join()).join(' ')}`;
  if (initialClusterState === 'existing' && described.length !== urls.length) {
    const advice = described.length > urls.length ? '. Run `etcdctl member add` before you start a new member' : '';
    throw new Error(
      `${text}: member count is unequal: --initial-cluster has ${described.length}, the cluster has ${urls.length}${advice}`,
    );
  }
  const unlistedUrls = urls.find((one) => !described.some((other) => sameUrls(one, other)));
  if (unlistedUrls !== undefined)
    throw new Error(`${text}: --initial-cluster has no member with ${unlistedUrls.join()}`);
  const place = info.members.find(({ peerUrls }) => sameUrls(peerUrls, own));
  if (place === undefined) throw new Error(`${text}: none of them is ${own.join()}`);
  return place.id;
}

class DataLostError extends Error {
  override name = 'DataLostError';
}

/**
 * Rethrows an error from opening a log. If the store is empty and the log seems to be another member's, adds that the
 * store may be lost: a member without a store derives its id from its flags, which is wrong if it joined later.
 */
export function explainForeignLog(error: unknown, { appliedIndex, mvcc }: StoreState, dataDir: string): never {
  if (!(error instanceof WrongDataDirError) || appliedIndex > 0 || mvcc.revision > 1) throw error;
  throw new DataLostError(`the store in ${dataDir} was lost, or the log is not this member's: ${error.message}`);
}

/**
 * Refuses to start a former member without its data, because it could vote twice in a term or lack
 * entries that it acknowledged.
 */
function checkNeverRan(infos: readonly ClusterInfo[], memberId: string, options: EtcdMemberOptions): void {
  const { name, dataDir, initialAdvertisePeerUrls: ownUrls } = options;
  const ran = infos.some(({ members, removed }) => {
    const known = members.find(({ id }) => id === memberId);
    return removed.includes(memberId) || (known !== undefined && known.clientUrls.length > 0);
  });
  if (!ran) return;
  const isAddedAgain = infos.some(({ members }) =>
    members.some(({ peerUrls, clientUrls }) => clientUrls.length === 0 && sameUrls(peerUrls, ownUrls)),
  );
  const advice = isAddedAgain
    ? 'A new member was added in its place, so start it with --initial-cluster-state existing'
    : 'Restore the data, or remove the member and add a new one in its place';
  throw new DataLostError(
    `member ${memberId} has already been bootstrapped: ${name} was part of this cluster, and its data is not in ${dataDir}. ${advice}`,
  );
}

/** Gets the identity of a member that was added to a running cluster, by asking the other members. */
async function fetchIdentity(parts: IdentityParts): Promise<Identity> {
  const { options, clock, addresses } = parts;
  let trouble: unknown;
  const causes = new Map<string, string>();
  for (let attempt = 0; attempt < joinAttempts; attempt++) {
    if (attempt > 0) await sleep(joinPauseMs, clock);
    const infos = await askOthers(parts, causes);
    if (infos.length === 0) {
      const reasons = ['could not retrieve cluster information from the given URLs', ...causes.values()].join('; ');
      // etcd's peer port speaks HTTP/1
      trouble = reasons.includes('HTTP')
        ? `${reasons}. All members must run Kuorum: it cannot join members of etcd`
        : reasons;
    }
    for (const info of infos) {
      try {
        const { clusterId, restoredFor, members: joined } = info;
        const urls = joined.map(({ peerUrls }) => peerUrls);
        const described = (await addresses?.described(options, urls)) ?? options;
        return { memberId: ownMemberId(info, described), clusterId, ...(restoredFor && { restoredFor }), joined };
      } catch (error) {
        trouble = error;
      }
    }
  }
  throw new Error(`cannot fetch cluster info from peer urls: ${messageOf(trouble)}`);
}

async function newIdentity(parts: IdentityParts, bootstrap: Bootstrap): Promise<Identity> {
  const { options, holdPorts } = parts;
  if (joins(options) || !bootstrap.members.has(bootstrap.memberId)) return join(parts);
  const free = bootstrap.members.size > 1 ? await holdPorts?.(options.listenPeerUrls) : undefined;
  checkNeverRan(await askOthers(parts).finally(free), bootstrap.memberId, options);
  return { memberId: bootstrap.memberId, clusterId: bootstrap.clusterId };
}

async function join(parts: IdentityParts): Promise<Identity> {
  const identity = await fetchIdentity(parts);
  checkNeverRan(
    [{ clusterId: identity.clusterId, members: identity.joined ?? [], removed: [] }],
    identity.memberId,
    parts.options,
  );
  return identity;
}

/** Replaces the flags' peer URLs with the equivalent URLs that the cluster has stored: ids depend on the exact text. */
export async function withKnownUrls({ options, backend, addresses }: IdentityParts): Promise<EtcdMemberOptions> {
  if (addresses === undefined) return options;
  const own = await addresses.advertised(options);
  const found = await readJson<Identity>(backend, identityKey);
  if (found === undefined || joins(options)) return own;
  if (bootstrapOf(own).clusterId === found.clusterId) return own;
  return addresses.described(own, await readPeerUrls(backend));
}

/** Determines and stores this member's identity. Refuses data of another cluster and of removed members. */
export async function identifyMember(parts: IdentityParts): Promise<MemberIdentity> {
  const { options, backend } = parts;
  const bootstrap = bootstrapOf(options);
  const found = await readJson<Identity>(backend, identityKey);
  if (found === undefined) {
    const identity = await newIdentity(parts, bootstrap);
    await backend.write([{ key: identityKey, value: jsonValue(identity) }]);
    await backend.sync();
    return memberIdentityOf(identity, bootstrap);
  }
  const refusal = options.refusalOf?.(found);
  if (refusal !== undefined) throw new UserError(refusal);
  if ((await backend.get(removedKey)) !== undefined) throw new MemberRemovedError(found.memberId, options.dataDir);
  return memberIdentityOf(await checkFound(found, bootstrap, parts), bootstrap);
}

/** Marks the data directory as that of a removed member. */
export async function keepRemoved(backend: Backend): Promise<void> {
  await backend.write([{ key: removedKey, value: jsonValue(true) }]);
  await backend.sync();
}
