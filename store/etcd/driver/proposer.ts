import { InFlight } from '../../../base/in-flight.ts';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { DeadlineTimer } from '../../../base/time/deadline-timer.ts';
import type { RaftNode } from '../../../raft/runtime/types.ts';
import { type LooseCommand, commandCodec, entryCodec, type EntryIdentity } from '../state-machine/command.ts';
import { etcdError } from '../state-machine/errors.ts';
import { sessionWindow } from '../state-machine/sessions.ts';
import type { Outcome } from '../state-machine/state-machine-listener.ts';

export interface ProposerOptions {
  /** a random id that is new at each start of the member */
  readonly session: bigint;
  readonly maxRequestBytes: number;
  /** how long a caller waits for a command's outcome */
  readonly timeoutMs: number;
  readonly clock?: Clock;
}

interface Waiter {
  resolve(result: object): void;
  reject(error: unknown): void;
}
interface PendingEntry {
  readonly sequence: number;
  readonly commands: Uint8Array[];
  readonly bytes: number;
  readonly waiters: readonly Waiter[];
  readonly deadlineMs: number;
  readonly leaderChangesBefore: number;
  /** the id of the latest attempt to propose this entry; 0 while it waits for its first attempt or for a retry */
  proposal: number;
  proposedAtMs: number;
  repeats: number;
  /** the term in which this member appended the entry as the leader; 0 if it did not */
  ownTerm: number;
}

/** the maximum number of pending commands on this member */
export const pendingCommandsMax = 8192;
/** the maximum number of entries in flight. Duplicates are detected only among the last `sessionWindow` entries */
const pendingEntriesMax = sessionWindow / 2;
const entryBytesMax = 512 * 1024;
/** the maximum total size of the pending commands */
const pendingBytesMax = 128 * 1024 * 1024;
const sweepEveryMs = 250;
/** The delay before the first timeout check. Most entries have an outcome by then. */
const firstSweepMs = 1000;
/** We retry the oldest entry if it has no outcome after this time. Further retries use exponential backoff. */
const repeatAfterMs = 1500;

/**
 * Proposes commands and returns their outcomes. Commands submitted in one event loop turn share a log entry. An entry
 * that may have been lost when the leader changed is proposed again with the same sequence number, and is still applied
 * only once (see Sessions). So when the leader fails, the clients of the remaining members notice only a delay.
 *
 * Proposals reach the log in order. So if a later proposal is applied first, the earlier one was lost. We retry a
 * proposal when that happens, and after a change of leader. After a timeout we retry only the oldest entry: the others
 * may just be slow, and duplicates of them would add to the load. While the log is full, proposals wait in a queue.
 */
export class Proposer {
  readonly #options: ProposerOptions;
  readonly #clock: Clock;
  readonly #sweeps: DeadlineTimer;
  readonly #pending = new InFlight<number, PendingEntry>();
  /** entries in flight, keyed and ordered by `PendingEntry.proposal` */
  readonly #inFlight = new InFlight<number, PendingEntry>();
  #node: RaftNode | undefined;
  #stopListening = (): void => {};
  #batch: { commands: Uint8Array[]; waiters: Waiter[]; bytes: number } = { commands: [], waiters: [], bytes: 0 };
  #scheduled = false;
  #sequence = 0;
  #proposals = 0;
  /** true while entries wait to be proposed; new ones then queue after them */
  #hasBacklog = false;
  #isResumeScheduled = false;
  #waiting = 0;
  #waitingBytes = 0;
  #failed = 0;
  #stopped = false;
  #leaderChanges = 0;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#sweeps = new DeadlineTimer(this.#clock, (nowMs) => {
      this.#sweep(nowMs);
      return this.#pending.size > 0 ? nowMs + sweepEveryMs : Infinity;
    });
  }

  /** the number of commands that this member gave up on, so that their callers got an error instead of an outcome */
  get failedCommands(): number {
    return this.#failed;
  }

  get pendingCommands(): number {
    return this.#waiting;
  }

  start(node: RaftNode): void {
    this.#node = node;
    this.#leaderChanges = node.status().leaderChanges;
    this.#stopListening = node.onLeaderChange((status) => {
      this.#leaderChanges = status.leaderChanges;
      if (status.leader === '') return;
      for (const entry of this.#inFlight.values()) entry.proposal = 0;
      this.#inFlight.clear();
      this.#hasBacklog = true;
      this.#proposeWaiting();
    });
  }

  /** Resolves with the state machine's answer; rejects with an error for the client. */
  submit(command: LooseCommand): Promise<object> {
    if (this.#stopped) return Promise.reject(etcdError('stopped'));
    const bytes = commandCodec.encode(command);
    if (bytes.length > this.#options.maxRequestBytes) return Promise.reject(etcdError('request-too-large'));
    const overtaken = this.#sequence - (this.#pending.oldest?.sequence ?? this.#sequence) >= pendingEntriesMax;
    const tooMany = this.#waiting >= pendingCommandsMax || this.#waitingBytes >= pendingBytesMax;
    if (tooMany || overtaken) return Promise.reject(etcdError('too-many-requests'));
    this.#waiting++;
    this.#waitingBytes += bytes.length;
    return new Promise((resolve, reject) => {
      this.#batch.commands.push(bytes);
      this.#batch.waiters.push({ resolve, reject });
      this.#batch.bytes += bytes.length;
      if (this.#batch.bytes >= entryBytesMax) this.#flush();
      else if (!this.#scheduled) {
        this.#scheduled = true;
        this.#clock.soon(() => {
          this.#scheduled = false;
          this.#flush();
        });
      }
    });
  }

  applied(session: bigint, { sequence, proposal }: EntryIdentity, outcomes: readonly Outcome[]): void {
    if (session !== this.#options.session) return;
    const entry = this.#pending.get(sequence);
    if (entry !== undefined) this.#remove(entry);
    // if the entry is missing, its callers have already given up
    for (const [i, waiter] of (entry?.waiters ?? []).entries()) {
      const outcome = outcomes[i]!;
      if ('error' in outcome) waiter.reject(outcome.error);
      else waiter.resolve(outcome.result);
    }
    this.#markLostBefore(proposal);
  }

  /**
   * Handles a duplicate of an entry that was applied before. If its callers are still waiting, this member never
   * applied the first copy itself, but received its effect in a snapshot. A snapshot has no outcomes, so the callers
   * get an error.
   */
  repeated(session: bigint, { sequence, proposal }: EntryIdentity): void {
    if (session !== this.#options.session) return;
    const entry = this.#pending.get(sequence);
    if (entry !== undefined) this.#giveUp(entry, etcdError('timeout-leader-failure'));
    this.#markLostBefore(proposal);
  }

  /**
   * Queues all in-flight proposals before `proposal` for a retry. They must be lost, because otherwise they would have
   * been applied before `proposal`.
   */
  #markLostBefore(proposal: number): void {
    for (const entry of this.#inFlight.values()) {
      if (entry.proposal >= proposal) break;
      this.#inFlight.delete(entry.proposal);
      entry.proposal = 0;
      this.#hasBacklog = true;
    }
    if (!this.#hasBacklog || this.#isResumeScheduled) return;
    this.#isResumeScheduled = true;
    this.#clock.soon(() => {
      this.#isResumeScheduled = false;
      if (!this.#stopped) this.#proposeWaiting();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#sweeps.stop();
    this.#stopListening();
    this.#flush();
    for (const entry of this.#pending.values()) this.#giveUp(entry, etcdError('stopped'));
  }

  #flush(): void {
    const { commands, waiters, bytes } = this.#batch;
    if (commands.length === 0) return;
    this.#batch = { commands: [], waiters: [], bytes: 0 };
    const entry: PendingEntry = {
      sequence: ++this.#sequence,
      commands,
      bytes,
      waiters,
      deadlineMs: this.#clock.monotonicMs() + this.#options.timeoutMs,
      leaderChangesBefore: this.#leaderChanges,
      proposal: 0,
      proposedAtMs: -Infinity,
      repeats: 0,
      ownTerm: 0,
    };
    this.#pending.set(entry.sequence, entry);
    if (this.#hasBacklog) this.#proposeWaiting();
    else this.#propose(entry);
    this.#sweeps.expect(this.#clock.monotonicMs() + firstSweepMs);
  }

  #propose(entry: PendingEntry): void {
    const { session } = this.#options;
    const { sequence, commands } = entry;
    const proposal = ++this.#proposals;
    this.#inFlight.delete(entry.proposal);
    // Record the proposal first: `propose` may report a new leader before it returns, and we then propose again.
    entry.proposal = proposal;
    entry.proposedAtMs = this.#clock.monotonicMs();
    entry.ownTerm = this.#ownTerm();
    this.#inFlight.set(proposal, entry);
    try {
      this.#node?.propose(entryCodec.encode({ session, sequence, commands, proposal }));
    } catch {
      this.#inFlight.delete(proposal);
      entry.proposal = 0;
      // There is no leader, or the log is full. Retry after the next election, applied entry or timeout check.
      this.#hasBacklog = true;
      this.#sweeps.expect(this.#clock.monotonicMs() + sweepEveryMs);
    }
  }

  /** Proposes waiting entries until one is refused. */
  #proposeWaiting(): void {
    if (!this.#hasBacklog) return;
    this.#hasBacklog = false;
    for (const entry of this.#pending.values()) {
      if (entry.proposal === 0) this.#propose(entry);
      if (entry.proposal === 0) return;
    }
  }

  /** the current term if this member is the leader; otherwise 0 */
  #ownTerm(): number {
    const standing = this.#node?.standing;
    return standing?.role === 'leader' ? standing.term : 0;
  }

  #sweep(now: number): void {
    for (const entry of this.#pending.values()) {
      if (entry.deadlineMs <= now) this.#giveUp(entry, this.#timeoutError(entry));
    }
    this.#proposeWaiting();
    this.#repeatOldest(now);
  }

  /**
   * Retries the oldest entry if it is overdue. One retry is enough: once it is applied, `#markLostBefore` retries all
   * other entries that were lost.
   */
  #repeatOldest(now: number): void {
    const { oldest } = this.#pending;
    if (
      oldest === undefined ||
      oldest.proposal === 0 ||
      now - oldest.proposedAtMs < repeatAfterMs * 2 ** oldest.repeats
    )
      return;
    // If we appended the entry as leader of the current term, it is still in our log: it is slow, but not lost.
    const ownTerm = this.#ownTerm();
    if (ownTerm > 0 && oldest.ownTerm === ownTerm) return;
    oldest.repeats++;
    this.#propose(oldest);
  }

  #timeoutError(entry: PendingEntry): unknown {
    const status = this.#node?.status();
    if (status === undefined || status.leader === '') return etcdError('timeout-connection-lost');
    return etcdError(status.leaderChanges === entry.leaderChangesBefore ? 'timeout' : 'timeout-leader-failure');
  }

  #giveUp(entry: PendingEntry, error: unknown): void {
    if (!this.#pending.has(entry.sequence)) return;
    this.#remove(entry);
    this.#failed += entry.waiters.length;
    for (const waiter of entry.waiters) waiter.reject(error);
  }

  #remove({ sequence, proposal, waiters, bytes }: PendingEntry): void {
    this.#pending.delete(sequence);
    this.#inFlight.delete(proposal);
    this.#waiting -= waiters.length;
    this.#waitingBytes -= bytes;
  }
}
