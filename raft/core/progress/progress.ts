import type { LogIndex, ProgressState, ProgressStatus } from '../types.ts';
import type { Inflights } from './inflights.ts';

/**
 * The leader's knowledge of one member's log.
 *
 *     probe      one append at a time, until the place where the logs agree is found
 *     replicate  optimistic: `next` runs ahead of `match` by what is in flight
 *     snapshot   no append is sent until the snapshot transfer ends or the member acknowledges the snapshot
 *
 * Invariant: match < next.
 */
export class Progress {
  match: LogIndex = 0;
  next: LogIndex;
  state: ProgressState = 'probe';
  /** true if the member has responded since the leader's last quorum check */
  recentActive = false;
  /** true if the member responded between the last two quorum checks */
  #wasActive = false;
  /** the number of ticks for which the member has lagged without any sign that it receives our appends */
  starvedTicks = 0;
  isLearner: boolean;
  /** in state 'snapshot': the index of the snapshot that is being sent */
  pendingSnapshot: LogIndex = 0;
  readonly inflights: Inflights;
  /** true while appends are held back until the member answers the previous append or a heartbeat */
  #paused = false;

  constructor(next: LogIndex, inflights: Inflights, isLearner: boolean) {
    this.next = next;
    this.inflights = inflights;
    this.isLearner = isLearner;
  }

  get isPaused(): boolean {
    return this.state === 'snapshot' || this.#paused;
  }

  get isAlive(): boolean {
    return this.recentActive || this.#wasActive;
  }

  /** Starts a new period for the quorum check. */
  restartActivity(active: boolean): void {
    this.#wasActive = this.recentActive;
    this.recentActive = active;
  }

  /** Allows one more append, because any response shows that the member is reachable. */
  resume(): void {
    this.#paused = false;
  }

  becomeProbe(): void {
    // After a snapshot, the follower has all entries up to the snapshot's index.
    const next = this.state === 'snapshot' ? Math.max(this.match, this.pendingSnapshot) + 1 : this.match + 1;
    this.#become('probe');
    this.next = next;
  }

  becomeReplicate(): void {
    this.#become('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: LogIndex): void {
    this.#become('snapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
  }

  /** The snapshot transfer has finished or failed. Probing stays paused until the follower's next response. */
  snapshotReported(outcome: 'finished' | 'failed'): void {
    if (outcome === 'failed') this.pendingSnapshot = 0;
    this.becomeProbe();
    this.#paused = true;
  }

  sentEntries(count: number, bytes: number): void {
    if (this.state === 'replicate') {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      this.#paused = this.inflights.full;
    } else {
      this.#paused = true;
    }
  }

  /** Records an acknowledgement up to `index`. Returns false if the response is stale. */
  maybeUpdate(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.resume();
    return true;
  }

  /**
   * Handles a rejected append whose previous index was `rejected`; `hint` is the index to try next. Returns false if
   * the response is stale.
   */
  maybeDecreaseTo(rejected: LogIndex, hint: LogIndex): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.resume();
    return true;
  }

  status(): ProgressStatus {
    const { match, next, state, recentActive, isLearner } = this;
    return { match, next, state, recentActive, isLearner };
  }

  #become(state: ProgressState): void {
    this.#paused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }
}
