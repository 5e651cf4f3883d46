import type { Clock } from '../../../base/clock.ts';
import { DeadlineTimer } from '../../../base/time/deadline-timer.ts';
import { type RaftNode, RaftUnavailableError } from '../../../raft/runtime/types.ts';
import { etcdError } from '../state-machine/errors.ts';
import { idToHex } from '../options/member-ids.ts';
import { type MemberChange, type ProposedChange, changeFault, toConfChange } from '../state-machine/member-change.ts';
import type { StoreState } from '../state-machine/store-state.ts';

export interface ChangeProposerOptions {
  /** a random id that is new at each start of the member */
  readonly session: bigint;
  /** the maximum time that a caller waits */
  readonly timeoutMs: number;
  readonly maxLearners: number;
  readonly state: () => StoreState;
  readonly clock: Clock;
}

interface Pending {
  readonly change: ProposedChange;
  readonly deadlineMs: number;
  readonly leaderChangesBefore: number;
  resolve(): void;
  reject(error: unknown): void;
}

/** the maximum number of pending changes on this member */
const pendingMax = 64;
/** We propose a change again at this interval, because the leader may drop a proposal without telling us. */
const repeatEveryMs = 250;

/**
 * Proposes membership changes one after another, and reports when each is applied.
 * It retries a pending change with the same id, so the leader can detect duplicates and appends each change only once.
 */
export class ChangeProposer {
  readonly #options: ChangeProposerOptions;
  readonly #session: string;
  readonly #pending = new Map<number, Pending>();
  #node: RaftNode | undefined;
  #sequence = 0;
  #stopped = false;
  #stopListening = (): void => {};
  readonly #repeats: DeadlineTimer;

  constructor(options: ChangeProposerOptions) {
    this.#options = options;
    this.#session = idToHex(options.session);
    this.#repeats = new DeadlineTimer(options.clock, (nowMs) => {
      this.#repeat();
      return this.#pending.size > 0 ? nowMs + repeatEveryMs : Infinity;
    });
  }

  start(node: RaftNode): void {
    this.#node = node;
    this.#stopListening = node.onLeaderChange((status) => {
      if (status.leader !== '') this.#repeat();
    });
  }

  /** Call it after a ReadBarrier, so that the state is current. Resolves when this member has applied the change. */
  submit(change: MemberChange): Promise<void> {
    const { clock, timeoutMs } = this.#options;
    if (this.#stopped) return Promise.reject(etcdError('stopped'));
    if (this.#pending.size >= pendingMax) return Promise.reject(etcdError('too-many-requests'));
    const sequence = ++this.#sequence;
    return new Promise((resolve, reject) => {
      const pending: Pending = {
        change: { ...change, session: this.#session, sequence },
        deadlineMs: clock.monotonicMs() + timeoutMs,
        leaderChangesBefore: this.#node?.status().leaderChanges ?? 0,
        resolve,
        reject,
      };
      this.#pending.set(sequence, pending);
      this.#attempt(pending);
      this.#repeats.expect(clock.monotonicMs() + repeatEveryMs);
    });
  }

  /** Call it for each applied change. Resolves the matching `submit`, if any, and retries the pending changes. */
  applied({ session, sequence }: Pick<ProposedChange, 'session' | 'sequence'>): void {
    if (session === this.#session) this.#settle(sequence, (pending) => pending.resolve());
    if (this.#pending.size > 0) this.#options.clock.soon(() => this.#repeat());
  }

  /**
   * Call it after restoring a snapshot. Resolves the pending changes that the snapshot contains, and retries the
   * others.
   */
  restored(): void {
    this.#repeat();
  }

  stop(): void {
    this.#stopped = true;
    this.#repeats.stop();
    this.#stopListening();
    for (const sequence of this.#pending.keys()) this.#settle(sequence, (p) => p.reject(etcdError('stopped')));
  }

  #settle(sequence: number, how: (pending: Pending) => void): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return;
    this.#pending.delete(sequence);
    how(pending);
  }

  #repeat(): void {
    for (const pending of this.#pending.values()) this.#attempt(pending);
  }

  #attempt({ change, deadlineMs, leaderChangesBefore }: Pending): void {
    const { state, maxLearners, clock } = this.#options;
    const { sequence } = change;
    if (state().sessions.seen(this.#session, sequence)) {
      this.#settle(sequence, (pending) => pending.resolve());
      return;
    }
    const fault = changeFault(state(), change, maxLearners);
    if (fault !== undefined) {
      this.#settle(sequence, (pending) => pending.reject(etcdError(fault)));
      return;
    }
    if (clock.monotonicMs() >= deadlineMs) {
      const status = this.#node?.status();
      const sameLeader = status?.leaderChanges === leaderChangesBefore;
      this.#settle(sequence, (p) => p.reject(etcdError(sameLeader ? 'timeout' : 'timeout-leader-failure')));
      return;
    }
    try {
      this.#node?.proposeConfChange(toConfChange(change));
    } catch (error) {
      // there is no leader, or another change is under way, so try again
      if (error instanceof RaftUnavailableError && error.kind !== 'stopped') return;
      this.#settle(sequence, (pending) => pending.reject(error));
    }
  }
}
