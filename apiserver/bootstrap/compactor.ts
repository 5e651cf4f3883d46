import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { EtcdError, type EtcdClient, type GuardedWriteResult } from '../storage/etcd-client.ts';

/** Kubernetes promises this much history, for example for paginated lists. */
const historyMs = 5 * 60_000;
/** We compact often, because our store keeps its history in memory. */
const periodMs = 30_000;
/**
 * The marker key, whose value is the revision of the last compaction. kube-apiserver uses the same key, so the two
 * coordinate if they share a store.
 */
const markKey = 'compact_rev_key';
/** No key has this mod revision, because the first write to a store gets revision 2. */
const impossibleRevision = 1;

const isOfKind = (error: unknown, kind: EtcdError['kind']): boolean =>
  error instanceof EtcdError && error.kind === kind;

/**
 * Drops history that is older than five minutes. Of several servers on one store, only the first to update the marker
 * key compacts. If the store is full, all history is dropped, so that deleting objects frees space.
 */
export function startCompactor(client: EtcdClient, prefix: string, log: Log, clock: Clock = systemClock): () => void {
  /** the store's revision in each earlier round, oldest first */
  let seen: { readonly revision: number; readonly atMs: number }[] = [];
  let hasReportedDenial = false;
  const currentRevision = async (): Promise<number> => (await client.range({ key: `${prefix}health` })).revision;
  const writeMark = (modRevision: number, value: number): Promise<GuardedWriteResult> =>
    client
      .write({
        guards: [{ key: markKey, modRevision }],
        operations: [{ put: { key: markKey, value: Buffer.from(String(value)) } }],
      })
      .catch(async (error: unknown) => {
        if (!isOfKind(error, 'denied')) throw error;
        // Our etcd user is not allowed to write the marker key, which is outside `prefix`. Compact without it.
        return { succeeded: true, revision: await currentRevision(), current: [] };
      });
  const runRound = async (): Promise<void> => {
    // The write's revision check always fails, so this only reads the marker key. We use a write because, unlike a
    // read, it throws if the store is full.
    const { revision, current } = await writeMark(impossibleRevision, 0);
    const [mark] = current;
    const nowMs = clock.monotonicMs();
    const target = seen.findLast(({ atMs }) => nowMs - atMs >= historyMs)?.revision ?? 0;
    seen = [...seen.filter(({ atMs }) => nowMs - atMs < historyMs), { revision, atMs: nowMs }];
    const marked = Number(new TextDecoder().decode(mark?.value));
    // Skip the round if no revision is old enough, or another server has compacted that far. After a restore, `target`
    // and `marked` may be above the store's revision: such a `target` is skipped, and such a `marked` is ignored.
    if (target === 0 || target > revision || (target <= marked && marked <= revision)) return;
    if ((await writeMark(mark?.modRevision ?? 0, target)).succeeded) await client.compact(target);
  };
  const freeSpace = async (error: unknown): Promise<void> => {
    if (!isOfKind(error, 'no-space')) throw error;
    await client.compact(await currentRevision());
  };
  const report = (error: unknown): void => {
    if (!isOfKind(error, 'denied')) log.warn({ err: error }, 'could not compact the store; trying again later');
    else if (!hasReportedDenial) {
      hasReportedDenial = true;
      log.warn(
        {},
        'our etcd user has no permission to compact; give it the root role, or start etcd with --auto-compaction-retention',
      );
    }
  };
  return clock.every(periodMs, () => {
    runRound().catch(freeSpace).catch(report);
  });
}
