import { assert } from '../../../base/assert.ts';
import { decodeConfChange, RawNode, type MemoryStorage } from '../index.ts';
import type { ConfState, Entry, LogIndex, Message, NodeId, RaftConfig, ReadState, Ready } from '../types.ts';

export type MemberConfig = Omit<RaftConfig, 'id' | 'storage' | 'applied'>;

export const defaultMemberConfig: MemberConfig = {
  electionTicks: 10,
  heartbeatTicks: 1,
  random: () => 0,
  preVote: true,
  checkQuorum: true,
  maxSizePerMessageBytes: 1 << 20,
  maxInflightMessages: 64,
  maxInflightBytes: 0,
  maxUncommittedBytes: 1 << 30,
  maxCommittedBytesPerReady: 1 << 20,
  disableProposalForwarding: false,
  stepDownOnRemoval: true,
};

export interface MemberOptions {
  /** true if committed entries are not applied until the test calls `completeApply` */
  readonly asyncApply?: boolean;
  readonly onApply?: (entry: Entry) => void;
}

/**
 * A Raft member for tests: the core, a disk with delayed writes, and a state machine that keeps a
 * list of the applied entries. Only data on the disk survives `restart`.
 */
export class TestMember {
  readonly id: NodeId;
  readonly storage: MemoryStorage;
  readonly readStates: ReadState[] = [];
  /** each Ready whose write has not reached the disk, the oldest first */
  writes: Ready[] = [];
  /** entries that wait to be applied, the oldest first */
  applies: (readonly Entry[])[] = [];
  appliedIndex: LogIndex;
  confState: ConfState;
  node: RawNode;
  config: MemberConfig;
  readonly #options: MemberOptions;

  constructor(id: NodeId, storage: MemoryStorage, config: MemberConfig, options: MemberOptions = {}) {
    this.id = id;
    this.storage = storage;
    this.config = config;
    this.#options = options;
    this.appliedIndex = storage.firstIndex() - 1;
    this.confState = storage.initialState().confState;
    this.node = this.#open();
  }

  /**
   * Returns the next Ready, after applying or queuing its committed entries and queuing its disk write. The caller
   * sends the Ready's `messages`.
   */
  takeReady(): Ready {
    const ready = this.node.ready();
    this.writes.push(ready);
    this.readStates.push(...ready.readStates);
    // Drop the unapplied entries: the snapshot covers them, and the core already uses the snapshot's configuration.
    if (ready.snapshot) this.applies = [];
    if (ready.committed.length > 0) this.applies.push(ready.committed);
    if (!this.#options.asyncApply) this.completeApply();
    return ready;
  }

  /** Applies the oldest waiting batch. Returns false if there is none. */
  completeApply(): boolean {
    const batch = this.applies.shift();
    if (!batch) return false;
    for (const entry of batch) this.#apply(entry);
    this.node.applied(this.appliedIndex);
    return true;
  }

  /** Completes the oldest write, and returns the messages that waited for it. */
  completeWrite(): readonly Message[] {
    const write = this.writes.shift();
    if (!write) return [];
    if (write.snapshot) {
      this.storage.applySnapshot(write.snapshot);
      this.appliedIndex = write.snapshot.index;
      this.confState = write.snapshot.confState;
    }
    this.storage.append(write.entries);
    if (write.hardState) this.storage.setHardState(write.hardState);
    const last = write.entries.at(-1);
    if (last) this.node.appended(last.index, last.term);
    if (write.snapshot) this.node.snapshotRestored(write.snapshot.index);
    for (const message of write.afterAppend) if (message.to === this.id) this.node.step(message);
    return write.afterAppend.filter((message) => message.to !== this.id);
  }

  /** Simulates a power failure, which loses unfinished writes. */
  restart(): void {
    this.writes = [];
    this.applies = [];
    this.readStates.length = 0;
    this.node = this.#open();
  }

  /** Takes a snapshot of the state and compacts the log, except for the last `keep` entries. */
  compact(keep = 0): void {
    const index = this.appliedIndex;
    if (index < this.storage.firstIndex()) return;
    this.storage.setSnapshot({ index, term: this.storage.term(index), confState: this.confState });
    this.storage.compact(index - keep);
  }

  /** Returns the term at each log index, as if all unfinished writes had reached the disk. */
  logTerms(): Map<LogIndex, number> {
    const terms = new Map<LogIndex, number>();
    const { storage } = this;
    for (let i = storage.firstIndex() - 1; i <= storage.lastIndex(); i++) terms.set(i, storage.term(i));
    for (const { entries, snapshot } of this.writes) {
      if (snapshot) {
        terms.clear();
        terms.set(snapshot.index, snapshot.term);
      }
      const first = entries[0]?.index;
      if (first === undefined) continue;
      for (let i = first; terms.has(i); i++) terms.delete(i);
      for (const { index, term } of entries) terms.set(index, term);
    }
    return terms;
  }

  #apply(entry: Entry): void {
    assert(entry.index === this.appliedIndex + 1, `${this.id} applies ${entry.index} after ${this.appliedIndex}`);
    assert(entry.index <= this.storage.lastIndex(), `${this.id} applies ${entry.index}, which is not on its disk`);
    this.appliedIndex = entry.index;
    if (entry.type === 'conf-change') {
      this.confState = this.node.applyConfChange(decodeConfChange(entry.data));
    }
    this.storage.setConfState(this.confState);
    this.#options.onApply?.(entry);
  }

  #open(): RawNode {
    return new RawNode({ ...this.config, id: this.id, storage: this.storage, applied: this.appliedIndex });
  }
}
