import type { LogIndex } from './types.ts';

/** A leader steps down when a majority has received none of its appends for this many election timeouts. */
const stalledTimeouts = 2;
/**
 * After stepping down, a leader does not campaign for this many election timeouts, multiplied by its number of recent
 * stalls (at most `doublingsMax`). That gives the others time to elect a leader even with slow disks.
 */
const abstainedTimeouts = 5;
/**
 * The cause of a stall may just be slow links.
 * So each stall doubles the time that the leader waits before it steps down again. This is the maximum number of
 * doublings. The wait is reset after `rememberedTimeouts` election timeouts without a stall.
 */
const doublingsMax = 4;
const rememberedTimeouts = 60;

/**
 * Tracks stalls. In a stall, a leader's heartbeats arrive but its appends do not, as on a link that loses large
 * packets. The leader must then step down by itself: check-quorum passes, and the followers would never campaign.
 */
export class StallGuard {
  readonly #electionTicks: number;
  #ticksSinceStall = Infinity;
  #doublings = 0;
  #committedAtStall: LogIndex | undefined;

  constructor(electionTicks: number) {
    this.#electionTicks = electionTicks;
  }

  /** Time stands still under a leader that has committed nothing, or two stalled members could lead in turn forever. */
  tick(hasLeader: boolean, committed: LogIndex): void {
    if (hasLeader && committed === this.#committedAtStall) return;
    if (++this.#ticksSinceStall > rememberedTimeouts * this.#electionTicks) this.#doublings = 0;
  }

  /** how many ticks a follower may go without receiving an append before it counts as starved of entries */
  get starvedTicksMax(): number {
    return stalledTimeouts * this.#electionTicks * 2 ** this.#doublings;
  }

  get abstains(): boolean {
    return this.#ticksSinceStall < abstainedTimeouts * this.#electionTicks * this.#doublings;
  }

  steppedDown(committed: LogIndex): void {
    this.#committedAtStall = committed;
    this.#ticksSinceStall = 0;
    this.#doublings = Math.min(doublingsMax, this.#doublings + 1);
  }
}
