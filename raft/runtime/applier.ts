import { messageOf } from '../../base/message-of.ts';
import { decodeConfChange } from '../core/conf-change-codec.ts';
import type { ConfState, Entry, LogIndex, RawNodeApi, SnapshotMeta } from '../core/types.ts';
import type { StateMachine } from './types.ts';

/** The maximum number of entries in one call of the state machine. */
const batchEntriesMax = 1024;
const batchBytesMax = 4 * 1024 * 1024;

export interface ApplierHost {
  readonly raw: Pick<RawNodeApi, 'applied' | 'applyConfChange'>;
  readonly stateMachine: StateMachine;
  /** called after each batch */
  onApplied(): void;
  onFailed(error: Error): void;
}

/** The state machine threw an error, so the member must stop. */
class StateMachineError extends Error {
  override name = 'StateMachineError';
}

/**
 * Gives committed entries to the state machine, in order and one batch at a time. It waits while the state machine's
 * buffer is full or a snapshot is being restored. The queue stays bounded, because the Raft core hands out only a
 * limited amount of unapplied entries.
 */
export class Applier {
  readonly #host: ApplierHost;
  #queue: Entry[] = [];
  #applied: LogIndex;
  /**
   * the last entry passed to the state machine. Entries that change no state, such as a new leader's
   * empty entry, are not passed
   */
  #lastGiven: LogIndex;
  #busy: Promise<void> | undefined;
  #stopped = false;
  /** each configuration with the index at which it takes effect, oldest first */
  #configurations: { index: LogIndex; confState: ConfState }[];

  constructor(host: ApplierHost, applied: LogIndex, confState: ConfState) {
    this.#host = host;
    this.#applied = applied;
    this.#lastGiven = applied;
    this.#configurations = [{ index: 0, confState }];
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get lastGiven(): LogIndex {
    return this.#lastGiven;
  }

  /** true while the state machine's buffer is full, or a snapshot is replacing its state */
  get isHeldUp(): boolean {
    return this.#busy !== undefined && this.#host.stateMachine.applying === undefined;
  }

  /** The configuration after all entries up to `index`. */
  confStateAt(index: LogIndex): ConfState {
    return this.#configurations.findLast((c) => c.index <= index)?.confState ?? this.#configurations[0]!.confState;
  }

  /** Drops configurations that were replaced at or before `index`. */
  forgetBefore(index: LogIndex): void {
    const current = this.#configurations.findLastIndex((c) => c.index <= index);
    if (current > 0) this.#configurations.splice(0, current);
  }

  enqueue(entries: readonly Entry[]): void {
    for (const entry of entries) this.#queue.push(entry);
    this.#pump();
  }

  /**
   * Restores a snapshot into the state machine. Queued entries wait, and those that the snapshot covers are dropped.
   * Rejects if the applier stops first, because the caller must then keep the snapshot's file.
   */
  async restore(meta: SnapshotMeta, image: () => Promise<AsyncIterable<Uint8Array>>): Promise<void> {
    while (this.#busy !== undefined) await this.#busy;
    if (this.#stopped) throw new Error('the member stopped before it restored the snapshot');
    const restoring = this.#restore(meta, image);
    this.#busy = restoring.catch(() => {});
    try {
      await restoring;
    } finally {
      this.#busy = undefined;
    }
    this.#pump();
  }

  async #restore(meta: SnapshotMeta, image: () => Promise<AsyncIterable<Uint8Array>>): Promise<void> {
    await this.#host.stateMachine.restore(meta, await image());
    this.#queue = this.#queue.filter((entry) => entry.index > meta.index);
    this.#applied = Math.max(this.#applied, meta.index);
    this.#lastGiven = Math.max(this.#lastGiven, meta.index);
    this.#configurations = [{ index: meta.index, confState: meta.confState }];
  }

  /** Stops applying; resolves when the state machine has finished its last batch. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#queue = [];
    while (this.#busy !== undefined) await this.#busy;
  }

  #pump(): void {
    try {
      while (!this.#stopped && this.#busy === undefined && this.#queue.length > 0) {
        if (this.#queue[0]!.type === 'conf-change') this.#applyConfChange(this.#queue.shift()!);
        else this.#applyBatch(this.#takeBatch());
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #takeBatch(): Entry[] {
    let count = 0;
    let bytes = 0;
    for (const entry of this.#queue) {
      bytes += entry.data.length;
      if (entry.type !== 'normal' || count >= batchEntriesMax || (count > 0 && bytes > batchBytesMax)) break;
      count++;
    }
    return this.#queue.splice(0, count);
  }

  #applyBatch(entries: readonly Entry[]): void {
    const batch = entries.filter(({ data }) => data.length > 0);
    const last = entries.at(-1)!.index;
    const pressure = batch.length > 0 ? this.#host.stateMachine.apply(batch) : undefined;
    const advance = (): void => {
      this.#lastGiven = batch.at(-1)?.index ?? this.#lastGiven;
      this.#advance(last);
    };
    const { applying } = this.#host.stateMachine;
    if (applying === undefined) advance();
    if (pressure instanceof Promise) this.#busy = this.#waitFor(Promise.all([applying?.then(advance), pressure]));
  }

  async #waitFor(pressure: Promise<unknown>): Promise<void> {
    try {
      await pressure;
    } catch (error) {
      this.#fail(error);
    }
    this.#busy = undefined;
    this.#pump();
  }

  #applyConfChange(entry: Entry): void {
    const change = decodeConfChange(entry.data);
    const confState = this.#host.raw.applyConfChange(change);
    this.#configurations.push({ index: entry.index, confState });
    this.#host.stateMachine.applyConfChange(entry.index, change, confState);
    this.#lastGiven = entry.index;
    this.#advance(entry.index);
  }

  #advance(index: LogIndex): void {
    this.#applied = index;
    this.#host.raw.applied(index);
    this.#host.onApplied();
  }

  #fail(error: unknown): void {
    this.#stopped = true;
    const message = `the state machine failed after entry ${this.#applied}: ${messageOf(error)}`;
    this.#host.onFailed(new StateMachineError(message, { cause: error }));
  }
}
