import { sleep, systemClock } from '../../base/clock.ts';
import type { CreateFence } from './create-fence.ts';
import {
  EtcdError,
  type EtcdClient,
  type Guard,
  type KeyValue,
  type Operation,
  type RangeGuard,
} from './etcd-client.ts';

/** A write of one object. The same transaction may also check and write other keys. */
export interface Commit {
  readonly key: string;
  /** the expected mod revision of the object; 0 if it must not exist */
  readonly expected: number;
  /** undefined to delete the object */
  readonly value: Uint8Array | undefined;
  readonly lease?: string;
  readonly guards?: readonly Guard[];
  readonly rangeGuard?: RangeGuard;
  readonly operations?: readonly Operation[];
}

/** After a lost response, a commit uses this to find out whether its write took effect. */
export interface KeyHistory {
  readonly fence: CreateFence;
  /** returns the revisions at which the key has changed since the commit began, at least up to `revision` */
  changesUpTo(revision: number): Promise<readonly number[]>;
}

export type CommitResult =
  | { readonly done: true; readonly revision: number }
  | {
      readonly done: false;
      readonly current: KeyValue | undefined;
      /** the current values of the keys in `guards` */
      readonly guarded: readonly (KeyValue | undefined)[];
    };

const commitTimeoutMs = 12_000;
const retryDelayMs = 100;

/**
 * Executes a commit exactly once. After a lost response, it resends the same guarded write.
 * If the guard then fails, the key's history shows whether the first attempt succeeded.
 * That is not enough for a create, because its guard ("the key does not exist") holds again after a delete. So before
 * it resends a create, it makes any attempt still in flight fail (see create-fence.ts), and then checks
 * the history.
 */
export async function commit(client: EtcdClient, change: Commit, history: KeyHistory): Promise<CommitResult> {
  const { key, expected, value, lease, rangeGuard } = change;
  const own: Operation = value === undefined ? { delete: { key } } : { put: { key, value, lease } };
  const guards = [{ key, modRevision: expected }, ...(change.guards ?? [])];
  const operations = [own, ...(change.operations ?? [])];
  const fence = expected === 0 ? history.fence : undefined;
  const deadlineMs = systemClock.monotonicMs() + commitTimeoutMs;
  let isOutcomeUnknown = false;
  for (;;) {
    try {
      if (isOutcomeUnknown && fence !== undefined) {
        const created = await revisionOfOwn(client, change, await history.changesUpTo(await fence.raise()));
        if (created !== undefined) return { done: true, revision: created };
        isOutcomeUnknown = false;
      }
      const fenced = fence?.guard;
      const result = await client.write({ guards: fenced ? [...guards, fenced] : guards, rangeGuard, operations });
      if (result.succeeded) return { done: true, revision: result.revision };
      if (fenced && fence.follow(fenced, result.current.at(-1))) continue;
      const earlier = await revisionOfOwn(
        client,
        change,
        isOutcomeUnknown ? await history.changesUpTo(result.revision) : [],
      );
      if (earlier !== undefined) return { done: true, revision: earlier };
      return { done: false, current: result.current[0], guarded: result.current.slice(1, guards.length) };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      const late = systemClock.monotonicMs() >= deadlineMs;
      if (error.kind === 'unknown-outcome' && !late) isOutcomeUnknown = true;
      else if (isOutcomeUnknown) throw new EtcdError('unknown-outcome', error.message, { cause: error });
      else throw error;
      await sleep(retryDelayMs);
    }
  }
}

/**
 * Returns the revision of our write, if it is among the key's `changes`.
 * We recognize our write by its value, because each written value contains a unique mark (see write-mark.ts).
 */
async function revisionOfOwn(
  client: EtcdClient,
  { key, expected, value }: Commit,
  changes: readonly number[],
): Promise<number | undefined> {
  const later = changes.filter((revision) => revision > expected);
  // if our update or delete succeeded, it is the first change after `expected`; our create could be any change
  for (const revision of expected === 0 ? later : later.slice(0, 1)) {
    const [stored] = (await client.range({ key, revision })).kvs;
    const isOurs = stored && value ? Buffer.compare(stored.value, value) === 0 : stored === value;
    if (isOurs) return revision;
  }
  return undefined;
}
