import { asError } from '../../base/message-of.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { latin1Of } from '../../base/text/latin1.ts';
import type { Backend, WriteOp } from './backend.ts';

export interface WriteBehindOptions {
  /** returns extra writes to append to each batch. They describe the state at `index`, the batch's last log index */
  readonly closing: (index: number) => readonly WriteOp[];
  /** called when everything up to `index` is on disk */
  readonly onDurable: (index: number) => void;
  /** called after a failed write or sync; nothing more will be written */
  readonly onFailed: (error: Error) => void;
  readonly durableIndex: number;
  readonly clock?: Clock;
  /** above this many unwritten bytes, `commit` returns a promise to wait for; default 32 MiB */
  readonly bufferBytesMax?: number;
  /** default 5000 */
  readonly syncEveryMs?: number;
}

interface Group {
  ops: WriteOp[];
  /** for keys staged with `stageLatest`: the last change of each */
  latest: Map<string, WriteOp>;
  bytes: number;
  index: number;
  /** the sequence number of the last commit in this batch */
  commit: number;
  /** true if the batch accepts no more changes */
  closed: boolean;
}

/** a batch that reaches this size accepts no more changes */
const batchBytes = 2 * 1024 * 1024;
const opOverheadBytes = 32;
const syncEveryIndexes = 10_000;
/** how long a batch collects changes; it is written sooner if it is large enough, or if a caller waits for it */
const gatherMs = 1_000;
const gatherBytes = 256 * 1024;

const emptyGroup = (): Group => ({ ops: [], latest: new Map(), bytes: 0, index: 0, commit: 0, closed: false });

/**
 * Writes changes to the backend after they are applied in memory. It writes ordered batches of whole log entries. After
 * a crash, unwritten changes are replayed from the Raft log, starting at the durable index.
 */
export class WriteBehind {
  readonly writeDurations = new DurationHistogram();
  readonly #backend: Backend;
  readonly #options: WriteBehindOptions;
  readonly #clock: Clock;
  readonly #bufferBytesMax: number;
  readonly #stopTimer: () => void;
  #staged = emptyGroup();
  #queue: Group[] = [];
  #queuedBytes = 0;
  #committed: number;
  /** the number of commits. One index can have several, because the clean-up after a compaction commits again */
  #commits = 0;
  #commitsWritten = 0;
  #written: number;
  #durable: number;
  #writing: Promise<void> | undefined;
  /** makes `#gather` stop waiting for more changes, so that the batch is written now */
  #hurry: (() => void) | undefined;
  #syncing: Promise<void> | undefined;
  /** see `holdUntilCommit` */
  #held: Promise<void> | undefined;
  #endHold = (): void => {};
  #failed: Error | undefined;
  #spaceWaiters: (() => void)[] = [];

  constructor(backend: Backend, options: WriteBehindOptions) {
    this.#backend = backend;
    this.#options = options;
    this.#bufferBytesMax = options.bufferBytesMax ?? 32 * 1024 * 1024;
    this.#committed = options.durableIndex;
    this.#written = options.durableIndex;
    this.#durable = options.durableIndex;
    this.#clock = options.clock ?? systemClock;
    this.#stopTimer = this.#clock.every(options.syncEveryMs ?? 5000, () => {
      if (this.#written > this.#durable) this.#startSync();
    });
  }

  get durableIndex(): number {
    return this.#durable;
  }

  get bufferedBytes(): number {
    return this.#queuedBytes + this.#staged.bytes;
  }

  /** Adds a change that belongs to the next `commit`. For a key that changes often, use `stageLatest` instead. */
  stage(op: WriteOp): void {
    this.#staged.ops.push(op);
    this.#staged.bytes += op.key.length + (op.value?.length ?? 0) + opOverheadBytes;
  }

  /** Like `stage`, but a batch keeps only the last such change of each key. */
  stageLatest(op: WriteOp): void {
    this.#staged.latest.set(latin1Of(op.key), op);
    this.#staged.bytes += op.key.length + (op.value?.length ?? 0) + opOverheadBytes;
  }

  /** Delays writes until the next `commit`. Until then the state matches no index, so `closing` cannot describe it. */
  holdUntilCommit(): void {
    this.#held = new Promise((resolve) => {
      this.#endHold = () => {
        this.#held = undefined;
        resolve();
      };
    });
  }

  /** Queues the staged changes under log index `index`. If the buffer is full, returns a promise to await. */
  commit(index: number): void | Promise<void> {
    this.#committed = index;
    const staged = this.#staged;
    // if one large deletion filled the buffer, no entry could be applied until all of it is written
    if (this.#held) staged.bytes = Math.min(staged.bytes, this.#bufferBytesMax / 2);
    this.#endHold();
    staged.index = index;
    staged.commit = ++this.#commits;
    this.#queuedBytes += staged.bytes;
    let last = this.#queue[this.#queue.length - 1];
    if (last?.closed === false) {
      append(last, staged);
      staged.ops.length = 0;
      if (staged.latest.size > 0) staged.latest.clear();
      staged.bytes = 0;
    } else {
      last = staged;
      this.#queue.push(staged);
      this.#staged = emptyGroup();
    }
    // close a full batch now, because `closing` must run while the in-memory state is still at this index
    if (last.bytes >= batchBytes) this.#close(last);
    this.#startWriting();
    if (this.#queuedBytes >= gatherBytes) this.#hurry?.();
    if (this.#queuedBytes > this.#bufferBytesMax && this.#failed === undefined) {
      return new Promise((resolve) => this.#spaceWaiters.push(resolve));
    }
  }

  /** Resolves when all commits are written to the backend. Does not wait for fsync. */
  async flush(): Promise<void> {
    if (this.#held) await this.#held;
    const until = this.#commits;
    while (this.#commitsWritten < until && this.#failed === undefined) {
      this.#startWriting();
      this.#hurry?.();
      await this.#writing;
    }
    if (this.#failed) throw this.#failed;
  }

  /** Resolves when all commits are on disk. */
  async sync(): Promise<void> {
    const until = this.#committed;
    await this.flush();
    while (this.#durable < until && this.#failed === undefined) {
      this.#startSync();
      await this.#syncing;
    }
    if (this.#failed) throw this.#failed;
  }

  /** Discards everything unwritten, because a change failed half-way and the state matches no index. */
  abandon(error: Error): void {
    this.#failed ??= error;
    this.#endHold();
    this.#releaseWaiters();
  }

  /** Finishes all writes, so that the backend can be replaced. Nothing may be committed until `restart`. */
  async pause(): Promise<void> {
    // sync too, so that the sync timer has nothing to do while the files are replaced
    await this.sync();
    await this.#syncing;
  }

  /** Resumes after the backend was replaced. The new backend must durably hold the state at `index`. */
  restart(index: number): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#staged = emptyGroup();
    this.#committed = index;
    this.#commitsWritten = this.#commits;
    this.#written = index;
    this.#durable = index;
  }

  /** Writes and syncs all commits, then stops. */
  async stop(): Promise<void> {
    this.#stopTimer();
    if (this.#failed === undefined) await this.sync();
  }

  #startWriting(): void {
    this.#writing ??= this.#write().finally(() => {
      this.#writing = undefined;
      // callers that waited for buffer space may have committed more changes by now
      if (this.#queue.length > 0 && this.#failed === undefined) this.#startWriting();
    });
  }

  async #write(): Promise<void> {
    await this.#gather();
    // small commits that arrive during a write wait for the next batch
    const until = this.#commits;
    while ((this.#commitsWritten < until || this.#queuedBytes >= gatherBytes) && this.#failed === undefined) {
      if (this.#held) {
        await this.#held;
        continue;
      }
      const group = this.#queue.shift()!;
      if (!group.closed) this.#close(group);
      const startMs = this.#clock.monotonicMs();
      try {
        await this.#backend.write(group.ops);
        this.writeDurations.observe(this.#clock.monotonicMs() - startMs);
      } catch (error) {
        this.#fail(error);
        return;
      }
      this.#written = group.index;
      this.#commitsWritten = group.commit;
      this.#queuedBytes -= group.bytes;
      if (this.#queuedBytes <= this.#bufferBytesMax / 2) this.#releaseWaiters();
      if (this.#written - this.#durable >= syncEveryIndexes) this.#startSync();
    }
  }

  #close(group: Group): void {
    group.closed = true;
    for (const op of group.latest.values()) group.ops.push(op);
    for (const op of this.#options.closing(group.index)) group.ops.push(op);
  }

  /** Waits for more changes, because a few large batches cost less than many small ones. */
  async #gather(): Promise<void> {
    await new Promise<void>((resolve) => {
      const cancel = this.#clock.after(gatherMs, resolve);
      this.#hurry = () => {
        cancel();
        resolve();
      };
    });
    this.#hurry = undefined;
  }

  #startSync(): void {
    this.#syncing ??= this.#syncOnce().finally(() => {
      this.#syncing = undefined;
    });
  }

  async #syncOnce(): Promise<void> {
    const until = this.#written;
    try {
      await this.#backend.sync();
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (until <= this.#durable) return;
    this.#durable = until;
    this.#options.onDurable(until);
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    const failed = asError(error);
    this.abandon(failed);
    this.#options.onFailed(failed);
  }

  #releaseWaiters(): void {
    const waiting = this.#spaceWaiters;
    this.#spaceWaiters = [];
    for (const resolve of waiting) resolve();
  }
}

function append(group: Group, more: Group): void {
  for (const op of more.ops) group.ops.push(op);
  for (const [name, op] of more.latest) group.latest.set(name, op);
  group.bytes += more.bytes;
  group.index = more.index;
  group.commit = more.commit;
}
