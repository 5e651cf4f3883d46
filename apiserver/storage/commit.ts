import { sleep, systemClock } from '../../base/clock.ts';
import type { CreateFence } from './create-fence.ts';
import {
  EtcdError,
  type EtcdClient,
  type Guard,
  type GuardedWriteResult,
  type KeyValue,
  type Operation,
  type RangeGuard,
} from './etcd-client.ts';

/** A change of an object, with other keys in the same transaction. */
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

/** Lets a commit repeat the creation of an object safely. */
export interface Creation {
  readonly fence: CreateFence;
  /** returns the revision up to `revision` at which this object was created, also if it is gone again */
  find(revision: number): Promise<number | undefined>;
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
/** the limit of later versions that we search for our own write */
const historyStepsMax = 16;

/**
 * Executes a commit exactly once. After a lost answer, it sends the same guarded write again. Either that succeeds, or
 * its guard fails, and the key's history shows if the first one had succeeded.
 * A creation's guard can hold twice, so it first ends the earlier write, and looks if that had succeeded.
 */
export async function commit(client: EtcdClient, change: Commit, creation?: Creation): Promise<CommitResult> {
  const { key, expected, value, lease, rangeGuard } = change;
  const own: Operation = value === undefined ? { delete: { key } } : { put: { key, value, lease } };
  const guards = [{ key, modRevision: expected }, ...(change.guards ?? [])];
  const operations = [own, ...(change.operations ?? [])];
  const deadlineMs = systemClock.monotonicMs() + commitTimeoutMs;
  let doubtful = false;
  for (;;) {
    try {
      if (doubtful && creation !== undefined) {
        const created = await creation.find(await creation.fence.raise());
        if (created !== undefined) return { done: true, revision: created };
        doubtful = false;
      }
      const fenced = creation?.fence.guard;
      const result = await client.write({ guards: fenced ? [...guards, fenced] : guards, rangeGuard, operations });
      if (result.succeeded) return { done: true, revision: result.revision };
      if (fenced && creation.fence.follow(fenced, result.current.at(-1))) continue;
      const earlier = doubtful ? await revisionOfOwn(client, change, result) : undefined;
      if (earlier !== undefined) return { done: true, revision: earlier };
      return { done: false, current: result.current[0], guarded: result.current.slice(1, guards.length) };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      const late = systemClock.monotonicMs() >= deadlineMs;
      if (error.kind === 'unknown-outcome' && !late) doubtful = true;
      else if (doubtful) throw new EtcdError('unknown-outcome', error.message, { cause: error });
      else throw error;
      await sleep(retryDelayMs);
    }
  }
}

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean =>
  a.length === b.length && Buffer.compare(Buffer.from(a.buffer, a.byteOffset, a.length), b) === 0;

/** Returns the revision of our write, if the key's history contains it. */
async function revisionOfOwn(
  client: EtcdClient,
  { key, expected, value }: Commit,
  { current, revision }: GuardedWriteResult,
): Promise<number | undefined> {
  let version = current[0];
  if (value === undefined) return version === undefined || version.createRevision > expected ? revision : undefined;
  for (let step = 0; step < historyStepsMax && version !== undefined && version.modRevision > expected; step++) {
    if (sameBytes(version.value, value)) return version.modRevision;
    const before: number = version.modRevision - 1;
    if (before === 0) return undefined;
    version = (await client.range({ key, revision: before })).kvs[0];
  }
  return undefined;
}
