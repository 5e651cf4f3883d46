import { createHash } from 'node:crypto';
import { memoized } from '../../../base/memoized.ts';

function firstEightBytes(...parts: (string | Buffer)[]): string {
  const hash = createHash('sha1');
  for (const part of parts) hash.update(part);
  // encode only 8 bytes instead of slicing the hex string: V8 compares sliced strings slowly, and ids are compared
  // often
  return hash.digest().toString('hex', 0, 8);
}

/** Derives a member's id from its peer URLs and the cluster's token, like etcd. 16 hex digits. */
export const memberIdOf = (peerUrls: readonly string[], token: string): string =>
  firstEightBytes([...peerUrls].sort().join(''), token);

/**
 * The id of a member that is added to a running cluster. It depends on the time (`nowMs`, Unix time), so it differs
 * from the id of a removed member with the same URLs.
 */
export const newMemberId = (peerUrls: readonly string[], nowMs: number): string =>
  memberIdOf(peerUrls, String(Math.floor(nowMs / 1000)));

/** Derives the cluster's id from the ids of its first members, like etcd. 16 hex digits. */
export const clusterIdOf = (memberIds: readonly string[]): string =>
  firstEightBytes(...[...memberIds].sort().map((id) => Buffer.from(id, 'hex')));

/**
 * The id of a restored cluster. It depends on the backup's hash and the salt, so it differs from the id of the original
 * cluster, even with the same members. 16 hex digits.
 */
export const idOfRestored = (clusterId: string, sha256: string, salt: string): string =>
  firstEightBytes(clusterId, 'restored', sha256, salt);

export const idToBigint = (id: string): bigint => (id === '' ? 0n : BigInt(`0x${id}`));
/** Cached, because a member converts the session id of each entry that it applies. */
export const idToHex = memoized(64, (id: bigint) => BigInt.asUintN(64, id).toString(16).padStart(16, '0'));

/** etcd writes ids in hex without leading zeros, in backups and in the labels of metrics */
export const etcdIdText = (id: string): string => idToBigint(id).toString(16);
