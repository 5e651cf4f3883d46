import type { NodeId, Ready, Term, ConfState } from '../../core/types.ts';
import { ApplyWatch } from './apply-watch.ts';
import { DiskWatch } from './disk-watch.ts';
import { LeaderHistory } from './leader-history.ts';
import { RaftUnavailableError, type NodeStatus } from '../types.ts';
import type { LeadershipHost } from './leadership-host.ts';

/**
 * The number of `tickEarly` calls per heartbeat interval.
 * With an interval of 100 ms, the member with the lowest id campaigns 5 ms after the leader's connection closes.
 */
const earlyStepsPerHeartbeat = 20;

/**
 * The delay before the first campaign of a member that is connected to a quorum and has never heard of a leader.
 * Undefined without a quorum, or if the member is not a voter. Members with higher ids wait longer, so they do not
 * split the vote. This campaign never disturbs an existing leader: the member hears from the leader first, and the
 * others refuse the pre-vote.
 */
function firstCampaignDelayMs(
  id: NodeId,
  { voters, votersOutgoing }: ConfState,
  heartbeatMs: number,
  isUp: (peer: NodeId) => boolean,
): number | undefined {
  const rank = [...voters].sort().indexOf(id);
  if (rank < 0) return undefined;
  const reached = (half: readonly NodeId[]): boolean =>
    half.length === 0 || half.filter((voter) => voter === id || isUp(voter)).length > half.length / 2;
  return reached(voters) && reached(votersOutgoing) ? heartbeatMs * (0.5 + 1.5 * rank) : undefined;
}

/** Tracks the leader and why it was elected. Also starts elections sooner than the election timeout would. */
export class Leadership {
  readonly history: LeaderHistory;
  readonly #host: LeadershipHost;
  readonly #diskWatch: DiskWatch;
  readonly #applyWatch: ApplyWatch;
  readonly #listeners = new Set<(status: NodeStatus) => void>();
  #stopEarly: (() => void) | undefined;
  #cancelFirstCampaign: (() => void) | undefined;
  #campaignLogged = false;
  /** the current term if this member is the leader and has not yet committed an entry of that term; otherwise 0 */
  #uncommittedTerm: Term = 0;

  constructor(host: LeadershipHost) {
    this.#host = host;
    this.history = new LeaderHistory(host.id, host.clock, host.log);
    this.#diskWatch = new DiskWatch(host, (to, reason) => this.#handOver(to, reason));
    this.#applyWatch = new ApplyWatch(host, (to, reason) => this.#handOver(to, reason));
  }

  onLeaderChange(listener: (status: NodeStatus) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onTick(): void {
    this.#diskWatch.onTick();
    this.#applyWatch.onTick();
  }

  onReady({ softState, leaderChanges, committed }: Ready): void {
    if (softState !== undefined || leaderChanges.length > 0) this.#onChange(softState, leaderChanges);
    if (this.#uncommittedTerm > 0 && committed.some(({ term }) => term === this.#uncommittedTerm))
      this.#onFirstCommit();
  }

  /** Calls `tickEarly` between the regular ticks while the core counts down to an early election. */
  countFiner(): void {
    const { raw, clock, options, enter } = this.#host;
    if (this.#stopEarly !== undefined || !raw.isElectingEarly) return;
    this.#stopEarly = clock.every(options.heartbeatMs / earlyStepsPerHeartbeat, () => {
      if (raw.isElectingEarly) enter(() => raw.tickEarly());
      else this.#endEarly();
    });
  }

  /**
   * Lets members that all start together elect a leader without waiting for an election timeout;
   * see firstCampaignDelayMs.
   */
  scheduleFirstCampaign(): void {
    const { raw, clock, options, enter, id, isUp } = this.#host;
    if (this.#cancelFirstCampaign !== undefined || this.history.count > 0) return;
    const delayMs = firstCampaignDelayMs(id, raw.status().confState, options.heartbeatMs, isUp);
    if (delayMs === undefined) return;
    this.#cancelFirstCampaign = clock.after(delayMs, () => {
      if (this.history.count === 0) enter(() => raw.campaign('start of the group'));
    });
  }

  /** Transfers leadership, and resolves when `to` is the leader. If `to` is '', the leader picks the best successor. */
  transfer(to: NodeId, timeoutMs: number, reason = ''): Promise<void> {
    const { raw, clock } = this.#host;
    const before = raw.status();
    const target = to === '' ? raw.bestSuccessor() : to;
    if (target === '')
      return Promise.reject(new RaftUnavailableError('no-leader', 'no other member can take over the leadership'));
    if (before.leader === target) return Promise.resolve();
    if (before.leader === '')
      return Promise.reject(new RaftUnavailableError('no-leader', 'there is no leader to hand over'));
    return new Promise((resolve, reject) => {
      const stopListening = this.onLeaderChange(({ leader }) => {
        if (leader === target) settle(resolve);
      });
      const cancel = clock.after(timeoutMs, () => {
        const text = `leadership did not pass to member ${target} within ${timeoutMs} ms`;
        settle(() => reject(new RaftUnavailableError('timeout', text)));
      });
      const settle = (action: () => void): void => {
        stopListening();
        cancel();
        action();
      };
      this.#handOver(target, reason);
    });
  }

  stop(): void {
    this.#endEarly();
    this.#cancelFirstCampaign?.();
    this.#listeners.clear();
  }

  #handOver(to: NodeId, reason: string): void {
    const { raw, log, enter } = this.#host;
    log.info({ to, reason }, 'handing leadership over');
    enter(() => raw.transferLeadership(to, reason));
  }

  #endEarly(): void {
    this.#stopEarly?.();
    this.#stopEarly = undefined;
  }

  #onChange(softState: Ready['softState'], changes: Ready['leaderChanges']): void {
    const { raw, log, wal } = this.#host;
    const { lastMs, maxMs } = wal.syncStats;
    const circumstances = { fsyncLastMs: Math.round(lastMs), fsyncMaxMs: Math.round(maxMs) };
    this.history.record(changes, circumstances);
    const { role, term, leader } = raw.status();
    if (role === 'leader' && softState !== undefined) this.#uncommittedTerm = term;
    if (role !== 'leader') this.#uncommittedTerm = 0;
    if (leader !== '') this.#campaignLogged = false;
    else if (role !== 'follower' && !this.#campaignLogged) {
      // log only the first campaign, because a member that is cut off keeps trying
      this.#campaignLogged = true;
      log.info({ term, role, ...circumstances }, 'campaigning');
    }
    const status = this.#host.status();
    for (const listener of this.#listeners) listener(status);
  }

  #onFirstCommit(): void {
    const sinceLostMs = Math.round(this.#host.clock.monotonicMs() - this.history.lostAtMs);
    this.#host.log.info({ term: this.#uncommittedTerm, sinceLostMs }, `first commit of term ${this.#uncommittedTerm}`);
    this.#uncommittedTerm = 0;
  }
}
