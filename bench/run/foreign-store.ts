/** Measures a store that we did not start. The run must not fill the store's quota, and must remove all our keys. */
import { messageOf } from '../../base/message-of.ts';
import { nameSuffix } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { RangeResponse, StatusResponse } from '../../wire/proto/etcd-types.ts';
import { phaseCount } from '../load/measure.ts';
import { numberText } from '../report/bench-result.ts';
import type { StoreAccess } from '../targets/store-client.ts';
import { connect, foreignTarget, keysBelow, metricsOf, type StoreTarget } from '../targets/store-target.ts';
import type { StoreWorkload } from '../workloads/store-workloads.ts';
import type { BenchRun } from './bench-run.ts';

/** An upper bound for the size of one revision of our keys in etcd's database file. */
const writeBytes = 512;
/** An upper bound for the writes outside the measured phases: creating about 3,000 keys, and deleting them. */
const fixedWrites = 5000;
const phaseWritesMin = 200;
/** The limit for a run's writes, even with a large quota, because they take space until the next compaction. */
const writtenBytesMax = 512 * 2 ** 20;
const deletionsMax = 5;

interface Space {
  readonly usedBytes: number;
  /** Infinity if the store has no quota */
  readonly quotaBytes: number;
}

const mibText = (bytes: number): string => `${numberText(bytes / 2 ** 20)} MiB`;

async function call<Response>(target: StoreTarget, method: string, message: object): Promise<Response> {
  const [client] = await connect(target, 1);
  return client!.call<Response>(method, message).finally(() => client!.close());
}

/**
 * Returns a member's database size and quota. Rejects if the member has an alarm, or if it does not report size and
 * quota.
 */
async function spaceOf(target: StoreTarget, url: string): Promise<Space> {
  // some etcd versions allow Status only for the root user, and old ones omit the quota; /metrics is the fallback
  const status = await call<StatusResponse>({ ...target, urls: [url] }, 'Maintenance/Status', {}).catch(
    () => undefined,
  );
  const alarm = status?.errors.find((error) => error.includes('alarm'));
  if (alarm !== undefined) throw new Error(`it has an alarm: ${alarm.trim()}`);
  if (status?.dbSizeQuota)
    return { usedBytes: status.dbSize, quotaBytes: status.dbSizeQuota > 0 ? status.dbSizeQuota : Infinity };
  const metric = await metricsOf(url, target.access);
  const usedBytes = status?.dbSize ?? metric('etcd_mvcc_db_total_size_in_bytes');
  const quotaBytes = metric('etcd_server_quota_backend_bytes');
  if (Number.isNaN(usedBytes + quotaBytes))
    throw new Error('neither its status nor its /metrics report its size and quota. Name a member, not a proxy');
  return { usedBytes, quotaBytes: quotaBytes > 0 ? quotaBytes : Infinity };
}

/**
 * Returns the maximum number of writes per phase, chosen so that the whole run takes at most half of the free space.
 * Throws if that number is below `phaseWritesMin`.
 */
export function writesPerPhase({ usedBytes, quotaBytes }: Space, phases: number): number {
  const bytes = Math.min(writtenBytesMax, (quotaBytes - usedBytes) / 2);
  const writes = Math.floor((bytes / writeBytes - fixedWrites) / phases);
  if (writes >= phaseWritesMin) return writes;
  const needed = 2 * writeBytes * (fixedWrites + phases * phaseWritesMin);
  throw new Error(
    `it uses ${mibText(usedBytes)} of its quota of ${mibText(quotaBytes)}, and the run needs ${mibText(needed)} free. ` +
      'Compact and defragment it, or raise --quota-backend-bytes',
  );
}

/** Repeats the deletion until it finds nothing, because an in-flight put may arrive after a deletion. */
async function deleteKeys(target: StoreTarget): Promise<void> {
  for (let i = 0; i < deletionsMax; i++) {
    const { deleted } = await call<{ deleted: number }>(target, 'KV/DeleteRange', keysBelow(target.prefix));
    if (deleted === 0) return;
  }
  throw new Error('new keys appear after each deletion');
}

/** Tries one endpoint after the other, because a member may have failed during the run. */
async function cleanUp(target: StoreTarget): Promise<void> {
  try {
    await deleteKeys(target);
  } catch (error) {
    if (target.urls.length === 1) throw error;
    await cleanUp({ ...target, urls: target.urls.slice(1) });
  }
}

/**
 * Checks our permissions and the free space at each member, without changing any key.
 * Returns a function that runs the workloads under a new key prefix, and then deletes their keys.
 */
export async function prepareForeignStore(
  run: BenchRun,
  { urls, access }: { readonly urls: readonly string[]; readonly access: StoreAccess },
  workloads: readonly StoreWorkload[],
): Promise<() => Promise<void>> {
  const target = foreignTarget(urls, access, `/kuorum-bench/${nameSuffix(8)}/`);
  const phases = workloads.filter(({ callsMax }) => callsMax !== undefined).length * phaseCount(run.settings.rounds);
  const members: { url: string; header: RangeResponse['header']; writes: number; usedBytesMax: number }[] = [];
  for (const url of urls) {
    const refuse = (what: string, error: unknown): never => {
      throw new UserError(`${what} ${url}: ${messageOf(error)}`, 1, { cause: error });
    };
    const member = { ...target, urls: [url] };
    await deleteKeys(member).catch((error: unknown) => refuse('cannot write below /kuorum-bench/ at', error));
    const { header } = await call<RangeResponse>(member, 'KV/Range', keysBelow(target.prefix)).catch((error: unknown) =>
      refuse('cannot read below /kuorum-bench/ at', error),
    );
    const other = members.find((each) => each.header?.clusterId !== header?.clusterId);
    if (other !== undefined)
      throw new UserError(`${other.url} and ${url} belong to different stores. Name the members of one`);
    if (members.some((each) => each.header?.memberId === header?.memberId)) continue; // another URL of the same member
    try {
      const space = await spaceOf(target, url);
      const usedBytesMax = space.usedBytes + (space.quotaBytes - space.usedBytes) * 0.75;
      members.push({ url, header, writes: writesPerPhase(space, phases), usedBytesMax });
    } catch (error) {
      refuse('nothing was written to', error);
    }
  }
  const writes = Math.min(...members.map((member) => member.writes));
  const limited = workloads.map((one) => ({ ...one, callsMax: one.callsMax && Math.min(one.callsMax, writes) }));
  // check the free space again before each phase, because other clients write too
  const checkRoom = async (): Promise<void> => {
    for (const { url, usedBytesMax } of members) {
      const { usedBytes, quotaBytes } = await spaceOf(target, url);
      if (usedBytes > usedBytesMax)
        throw new Error(`${url} has grown to ${mibText(usedBytes)}, near its quota of ${mibText(quotaBytes)}`);
    }
  };
  return async () => {
    const { durationMs, progress } = run.settings;
    const side = { api: 'etcd', target: urls.join(',') } as const;
    progress(`writing below ${target.prefix}`);
    try {
      const distinct = foreignTarget(
        members.map(({ url }) => url),
        access,
        target.prefix,
      );
      await run.measureForeign(limited, { ...distinct, urls, checkRoom }, side);
      const puts = run.measurements.find((one) => one.target === side.target);
      if (((puts?.perSecond ?? 0) * durationMs) / 1000 > writes)
        run.warn(
          `To stay within the store's quota, a phase ended after ${numberText(writes)} writes, before --duration had passed.`,
        );
    } finally {
      await cleanUp(target).then(
        () => progress(`deleted the keys below ${target.prefix}`),
        (error: unknown) => run.leave(`the keys below ${target.prefix}`, error),
      );
    }
  };
}
