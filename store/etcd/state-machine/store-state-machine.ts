import { asError } from '../../../base/message-of.ts';
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/clock.ts';
import type { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import type { Log } from '../../../base/log.ts';
import type { ConfChange, SnapshotMeta } from '../../../raft/core/types.ts';
import type { AppliedEntry, StateMachine } from '../../../raft/runtime/types.ts';
import type { Backend, BackendEntry, BackendSnapshot, WriteOp } from '../../backend/backend.ts';
import { decodeImage, encodeImage } from '../../backend/image.ts';
import { WriteBehind } from '../../backend/write-behind.ts';
import type { Steps } from '../../mvcc/steps.ts';
import type { StoreSink } from '../../mvcc/types.ts';
import { alarmKind } from './alarms.ts';
import { applyCommand } from './apply.ts';
import type { ApplyObserver } from './apply-context.ts';
import type { Outcome, StateMachineListener } from './state-machine-listener.ts';
import { authRecord } from './auth-records.ts';
import { entryCodec } from './command.ts';
import { idToHex } from '../options/member-ids.ts';
import { applyChange, changeFault, fromConfChange, type ProposedChange } from './member-change.ts';
import { type EtcdMemberOptions, memberDefaults } from '../options/member-options.ts';
import {
  indexKey,
  jsonValue,
  leaseKey,
  leaseValue,
  localRange,
  metaKey,
  namedKey,
  recordKey,
  replicatedRange,
  readJson,
} from './records.ts';
import { OperationCounts } from './operation-counts.ts';
import { closingAfter, continuing, imageAsOf } from './state-image.ts';
import type { MemberRecord } from '../options/member-record.ts';
import { loadState, type StoreState } from './store-state.ts';

export interface StateMachineOptions extends Pick<
  EtcdMemberOptions,
  'maxLearners' | 'slowApplyMs' | 'storeSyncMs' | 'stepKeys'
> {
  readonly backend: Backend;
  readonly listener: StateMachineListener;
  readonly clock: Clock;
  readonly log: Log;
  /** the members of a new cluster; ignored if the backend already has members */
  readonly initialMembers: ReadonlyMap<string, MemberRecord>;
}

/** the number of changes that a compaction cleans up in one step */
const compactStepChanges = 2000;
/** the number of keys that `apply` deletes in one step */
const defaultStepKeys = 2000;

/** The store as Raft's state machine. It changes memory first and then writes to the backend. */
export class StoreStateMachine implements StateMachine {
  readonly operations = new OperationCounts();
  readonly #backend: Backend;
  readonly #listener: StateMachineListener;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #writer: WriteBehind;
  readonly #sink: StoreSink;
  readonly #observer: ApplyObserver;
  readonly #maxLearners: number;
  readonly #slowApplyMs: number;
  readonly #stepKeys: number;
  #state: StoreState;
  readonly #sessionsChanged = new Set<string>();
  #applying: Promise<void> | undefined;
  #compacting = false;
  /** true while a snapshot replaces the backend; meanwhile, changes of the old state must not be written */
  #restoring = false;
  #stopped = false;
  #bytesAtNoSpace = 0;

  private constructor(options: StateMachineOptions, state: StoreState, sink: StoreSink) {
    this.#backend = options.backend;
    this.#listener = options.listener;
    this.#log = options.log;
    this.#clock = options.clock;
    this.#maxLearners = options.maxLearners ?? memberDefaults.maxLearners;
    this.#slowApplyMs = options.slowApplyMs ?? 0;
    this.#stepKeys = options.stepKeys ?? defaultStepKeys;
    this.#state = state;
    this.#sink = sink;
    this.#writer = new WriteBehind(options.backend, {
      closing: (index) => this.#closing(index),
      durableIndex: state.appliedIndex,
      clock: options.clock,
      syncEveryMs: options.storeSyncMs,
      onDurable: (index) => this.#listener.durable(index),
      onFailed: (error) => this.#listener.failed(error),
    });
    this.#observer = {
      ranTxn: (result) => this.operations.ranTxn(result),
      leaseStarted: (lease) => this.#listener.leaseStarted(lease),
      leaseEnded: (id) => this.#listener.leaseEnded(id),
      alarmChanged: (name, active) => {
        if (active && name.endsWith(`/${alarmKind.noSpace}`)) this.#bytesAtNoSpace = this.#state.mvcc.sizeBytes;
        this.#stage(namedKey('a', name), active ? jsonValue(true) : undefined);
      },
      memberChanged: (id) => {
        this.#stageMember(id);
        this.#listener.membersChanged();
      },
      auth: (event) => {
        if (event.kind !== 'records') this.#listener.auth?.(event);
        else for (const change of this.#state.auth.takeChanges()) this.#writer.stage(authRecord(change));
      },
    };
  }

  static async open(options: StateMachineOptions): Promise<StoreStateMachine> {
    // The only writes during loading are deletions of records that an interrupted compaction left behind. Collect these
    // deletions, and stage them once the state machine exists
    const early: { key: Uint8Array; value: undefined }[] = [];
    let stateMachine: StoreStateMachine | undefined;
    const stage = (key: Uint8Array, value: Uint8Array | undefined): void => {
      if (stateMachine) stateMachine.#writer.stage({ key, value });
      else early.push({ key, value: undefined });
    };
    const sink: StoreSink = {
      putRecord: (record, message) => {
        stateMachine!.operations[record.version === 0 ? 'delete' : 'put']++;
        stage(recordKey(record), message);
      },
      dropRecord: (record) => stage(recordKey(record), undefined),
      putLease: (lease) => stateMachine!.#stage(leaseKey(lease.id), leaseValue(lease)),
      dropLease: (id) => stateMachine!.#stage(leaseKey(id), undefined),
    };
    const state = await loadState(options.backend, sink);
    stateMachine = new StoreStateMachine(options, state, sink);
    for (const { key } of early) stateMachine.#writer.stage({ key, value: undefined });
    if (state.members.size === 0) {
      for (const [id, member] of options.initialMembers) {
        // skip removed members. An offline recovery may have removed one before the initial members were saved
        if (state.removed.has(id)) continue;
        state.members.set(id, member);
        stateMachine.#stageMember(id);
      }
    }
    return stateMachine;
  }

  get state(): StoreState {
    return this.#state;
  }

  /** The store's size when NOSPACE was last raised; 0 if it has not been raised since this process started. */
  get bytesAtNoSpace(): number {
    return this.#bytesAtNoSpace;
  }

  /** the durations of writes to the backend */
  get writeDurations(): DurationHistogram {
    return this.#writer.writeDurations;
  }

  get durableIndex(): number {
    return this.#writer.durableIndex;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get applying(): Promise<void> | undefined {
    return this.#applying;
  }

  apply(entries: readonly AppliedEntry[]): void | Promise<void> {
    const startMs = this.#slowApplyMs > 0 ? this.#clock.monotonicMs() : 0;
    const steps = this.#applyEntries(entries);
    if (this.#step(steps)) return this.#endBatch(entries, startMs);
    this.#writer.holdUntilCommit();
    let full: void | Promise<void>;
    this.#applying = (async () => {
      do await nextTurn(this.#clock);
      while (!this.#step(steps));
      this.#applying = undefined;
      full = this.#endBatch(entries, startMs);
    })();
    return this.#applying.then(() => full);
  }

  /** Returns true after the last step. */
  #step(steps: Steps): boolean {
    return this.#abandonOnError(() => steps.next().done === true);
  }

  #endBatch(entries: readonly AppliedEntry[], startMs: number): void | Promise<void> {
    const full = this.#writer.commit(this.#state.appliedIndex);
    this.#listener.batchDone();
    this.#scheduleCompaction();
    if (this.#slowApplyMs > 0) this.#maybeWarn(entries, this.#clock.monotonicMs() - startMs);
    return full;
  }

  /** Stops all backend writes if `change` throws, because a half-changed state matches no log index. */
  #abandonOnError<T>(change: () => T): T {
    try {
      return change();
    } catch (error) {
      this.#writer.abandon(asError(error));
      throw error;
    }
  }

  #maybeWarn(entries: readonly AppliedEntry[], tookMs: number): void {
    if (tookMs < this.#slowApplyMs) return;
    const fields = { tookMs: Math.round(tookMs), entries: entries.length, index: this.#state.appliedIndex };
    this.#log.warn({ ...fields, expectedMs: this.#slowApplyMs }, 'applying took too long');
  }

  admitsConfChange(confChange: ConfChange): boolean {
    const change = fromConfChange(confChange);
    if (change === undefined || this.#state.sessions.seen(change.session, change.sequence)) return false;
    return changeFault(this.#state, change, this.#maxLearners) === undefined;
  }

  applyConfChange(index: number, confChange: ConfChange): void {
    const { state } = this;
    if (index <= state.appliedIndex) return;
    const change = fromConfChange(confChange);
    if (change !== undefined) this.#abandonOnError(() => this.#applyChange(index, change));
    state.appliedIndex = index;
    void this.#writer.commit(index);
    if (change !== undefined) this.#listener.membersChanged(change);
  }

  #applyChange(index: number, change: ProposedChange): void {
    const { state } = this;
    this.#admit(change.session, change.sequence, index);
    applyChange(state, change);
    this.#stageMember(change.id);
    if (state.removed.has(change.id)) this.#stage(namedKey('g', change.id), jsonValue(true));
  }

  /** Records the entry as applied in its session. Returns false if it was applied before. */
  #admit(session: string, sequence: number, index: number): boolean {
    const { sessions } = this.#state;
    if (!sessions.admit(session, sequence, index)) return false;
    this.#sessionsChanged.add(session);
    for (const old of sessions.prune()) this.#sessionsChanged.add(old);
    return true;
  }

  async openSnapshot(): Promise<{ index: number; chunks: AsyncIterable<Uint8Array> }> {
    await this.#writer.flush();
    const snapshot = this.#backend.snapshot();
    try {
      const index = (await readJson<number>(snapshot, indexKey)) ?? 0;
      const image = encodeImage(snapshot.entries(replicatedRange));
      return { index, chunks: closingAfter(image, () => snapshot.close()) };
    } catch (error) {
      await snapshot.close();
      throw error;
    }
  }

  /**
   * Opens a snapshot that is at least as new as the last `apply`; close it after use. `swept` is true if all records
   * that the last compaction made obsolete are already gone from the snapshot.
   */
  async openBackup(): Promise<{ snapshot: BackendSnapshot; swept: boolean }> {
    await this.#writer.flush();
    const swept = !this.#state.mvcc.compactPending && this.#writer.bufferedBytes === 0;
    return { snapshot: this.#backend.snapshot(), swept };
  }

  async restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#restoring = true;
    try {
      await this.#restore(meta, chunks);
    } finally {
      this.#restoring = false;
    }
    this.#listener.restored();
    this.#scheduleCompaction();
  }

  async #restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#writer.pause();
    const local: BackendEntry[] = [];
    for await (const batch of this.#backend.entries(localRange)) local.push(...batch);
    const image = continuing(this.#backend, decodeImage(chunks));
    async function* content(): AsyncIterable<readonly BackendEntry[]> {
      yield local;
      yield* imageAsOf(meta.index, image);
    }
    await this.#backend.replace(content());
    // restart the writer first, because loading stages deletions that must reach the backend
    this.#writer.restart(meta.index);
    const state = await loadState(this.#backend, this.#sink);
    assert(state.appliedIndex === meta.index, 'the restored state has the index of its snapshot');
    this.#state = state;
    this.#sessionsChanged.clear();
    this.#log.info({ index: meta.index, revision: state.mvcc.revision }, 'restored the store from a snapshot');
  }

  /** Compacts the backend's files without blocking other work. Resolves when the space is freed. */
  async compactBackend(): Promise<void> {
    await this.#writer.flush();
    await this.#backend.compact?.();
  }

  /** Resolves when everything applied is on disk. */
  sync(): Promise<void> {
    return this.#writer.sync();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#writer.stop();
  }

  /** Yields after about `stepKeys` deleted keys, so that the member still reacts to its peers. */
  *#applyEntries(entries: readonly AppliedEntry[]): Steps {
    const { state, operations } = this;
    const stepKeys = this.#stepKeys;
    let deletesMax = operations.delete + stepKeys;
    for (const { index, term, data } of entries) {
      // the log replays entries from the durable index on, so skip those that are already in memory (etcd 14685)
      if (index <= state.appliedIndex) continue;
      const entry = data.length === 0 ? undefined : entryCodec.decode(data);
      if (entry !== undefined && this.#admit(idToHex(entry.session), entry.sequence, index)) {
        const context = { state, observer: this.#observer, term, index, stepKeys };
        const outcomes: Outcome[] = [];
        for (const bytes of entry.commands) {
          outcomes.push(applyCommand(context, bytes));
          while (state.mvcc.writePending || operations.delete >= deletesMax) {
            this.#listener.batchDone();
            yield;
            deletesMax = operations.delete + stepKeys;
            if (state.mvcc.writePending) state.mvcc.writeStep();
          }
        }
        this.#listener.applied(entry.session, entry, outcomes);
      } else if (entry !== undefined) this.#listener.repeated(entry.session, entry);
      state.appliedIndex = index;
    }
  }

  #stage(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#writer.stageLatest({ key, value });
  }

  #stageMember(id: string): void {
    const member = this.#state.members.get(id);
    this.#stage(namedKey('m', id), member && jsonValue(member));
  }

  /**
   * Returns the writes that end a batch: changed sessions, the current and compaction revisions, and the applied index.
   * Writing them for every entry would be costly. A session's record can be large, because it lists each proposal that
   * was applied after a gap in the sequence numbers.
   */
  #closing(index: number): WriteOp[] {
    const { mvcc, sessions } = this.#state;
    const ops: WriteOp[] = [];
    for (const name of this.#sessionsChanged) {
      const record = sessions.record(name);
      ops.push({ key: namedKey('s', name), value: record && jsonValue(record) });
    }
    this.#sessionsChanged.clear();
    const { revision, compactRevision } = mvcc;
    ops.push(
      { key: metaKey, value: jsonValue({ revision, compactRevision }) },
      { key: indexKey, value: jsonValue(index) },
    );
    return ops;
  }

  /** Cleans up after a compaction in small steps between other work. */
  #scheduleCompaction(): void {
    if (this.#compacting || this.#restoring || !this.#state.mvcc.compactPending) return;
    this.#compacting = true;
    this.#clock.soon(() => {
      this.#compacting = false;
      if (this.#stopped || this.#restoring || this.#applying) return;
      this.#state.mvcc.compactStep(compactStepChanges);
      const full = this.#writer.commit(this.#state.appliedIndex);
      if (full) void full.then(() => this.#scheduleCompaction());
      else this.#scheduleCompaction();
    });
  }
}
