import type { RandomBelow } from './types.ts';

export type CampaignReason = 'election timeout' | 'peer connection closed';

/** How often we campaign early (before the election timeout) after the leader's connection has closed. */
const earlyAttemptsMax = 8;
/** The number of quick retries if the campaign after an election timeout fails. */
const retriesAfterTimeout = 3;
/**
 * Members start early campaigns one after another, this many countdown steps apart, so that each can collect its
 * pre-votes before the next one starts. They go by "rank": a member's position when sorted by id.
 */
const stepsPerRank = 3;
/** The delay between retries doubles at most this many times. */
const backoffMax = 4;

/**
 * Decides when to campaign. It counts the ticks since the leader was last heard, up to a random
 * timeout in [electionTicks, 1.5 * electionTicks) (section 5.2). The range can be narrow, because
 * quick retries resolve split votes.
 *
 * If the leader's connection closes, a shorter countdown to an "early campaign" starts: a killed process closes its
 * connections at once, so there is no need to wait for the timeout. That countdown is not random, but depends on the
 * member's rank, so votes do not split as long as a pre-vote takes less than a few steps. A step is one tick, or less
 * if the driver calls `tickEarly` between ticks.
 */
export class ElectionTimer {
  elapsed = 0;
  readonly #electionTicks: number;
  readonly #graceTicks: number;
  readonly #random: RandomBelow;
  readonly #rank: () => number;
  #timeoutTicks: number;
  #earlySteps = 0;
  #attempts = 0;
  #attemptsLeft = 0;
  #reason: CampaignReason = 'peer connection closed';
  /** the ticks for which the early countdown stays paused, so that a round of pre-votes in progress can finish */
  #graceTicksLeft = 0;

  constructor(electionTicks: number, heartbeatTicks: number, random: RandomBelow, rank: () => number) {
    this.#electionTicks = electionTicks;
    this.#graceTicks = 2 * heartbeatTicks;
    this.#random = random;
    this.#rank = rank;
    this.#timeoutTicks = this.#draw();
  }

  /** Starts again with a new random timeout, after a change of term or role. */
  restart(): void {
    this.elapsed = 0;
    this.#timeoutTicks = this.#draw();
  }

  /** Stops early campaigns, because there is a leader. */
  heardLeader(): void {
    this.elapsed = 0;
    this.cancelEarly();
  }

  /** True while the countdown to an early campaign is running and not paused. */
  get isEarly(): boolean {
    return this.#earlySteps > 0 && this.#graceTicksLeft === 0;
  }

  startEarly(): void {
    this.#begin('peer connection closed', earlyAttemptsMax);
    this.retryEarly();
  }

  /** Called when the election timeout starts a campaign. Allows quick retries in case that campaign fails. */
  allowRetries(): void {
    this.#begin('election timeout', retriesAfterTimeout);
    this.#scheduleAfterGrace();
  }

  /** Schedules the next early campaign after a failed one, if any attempts are left. */
  retryEarly(): void {
    this.#graceTicksLeft = 0;
    this.#earlySteps = this.#steps * 2 ** Math.min(backoffMax, Math.max(0, this.#attempts - 1));
  }

  /** Postpones a planned early campaign, because another member asks for pre-votes. */
  yieldEarly(): void {
    if (this.#earlySteps > 0) this.#scheduleAfterGrace();
  }

  /**
   * Stops the early countdown and gives the election in progress a full election timeout, because votes are slow: each
   * needs a disk write. Only `retryEarly` ends this wait sooner.
   */
  awaitElection(): void {
    this.elapsed = 0;
    this.#earlySteps = 0;
    this.#graceTicksLeft = 0;
  }

  cancelEarly(): void {
    this.#earlySteps = 0;
    this.#attemptsLeft = 0;
    this.#graceTicksLeft = 0;
  }

  /** how many ticks remain until the timer has work: starting a campaign, or advancing the early countdown */
  get ticksAtRest(): number {
    if (this.#graceTicksLeft > 0 || this.#earlySteps > 0) return 1;
    return Math.max(1, this.#timeoutTicks - this.elapsed);
  }

  /** Counts a tick. Returns true if the election timeout has passed. */
  tick(): boolean {
    this.elapsed++;
    if (this.elapsed >= this.#timeoutTicks) {
      this.restart();
      this.cancelEarly();
      return true;
    }
    if (this.#graceTicksLeft > 0) this.#graceTicksLeft--;
    return false;
  }

  /** One step of the early countdown. Returns a reason if the member must campaign now. */
  tickEarly(): CampaignReason | undefined {
    if (this.#graceTicksLeft > 0 || this.#earlySteps === 0 || --this.#earlySteps > 0) return undefined;
    this.#attempts++;
    this.#attemptsLeft--;
    this.#scheduleAfterGrace();
    return this.#reason;
  }

  /**
   * True during the leader's lease: for the minimum election timeout after hearing from the leader, a member votes for
   * no other candidate (thesis, section 4.2.3).
   */
  get withinLease(): boolean {
    return this.elapsed < this.#electionTicks;
  }

  #begin(reason: CampaignReason, attempts: number): void {
    this.#reason = reason;
    this.#attempts = 0;
    this.#attemptsLeft = attempts;
  }

  #scheduleAfterGrace(): void {
    this.#graceTicksLeft = this.#graceTicks;
    this.#earlySteps = this.#steps;
  }

  /** the steps until this member's next early campaign, by its rank; 0 if no attempt is left */
  get #steps(): number {
    return this.#attemptsLeft > 0 ? 1 + stepsPerRank * this.#rank() : 0;
  }

  #draw(): number {
    return this.#electionTicks + this.#random(Math.ceil(this.#electionTicks / 2));
  }
}
