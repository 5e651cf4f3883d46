import type { NodeId } from '../../core/types.ts';
import type { LeadershipHost } from './leadership-host.ts';

type Host = Pick<LeadershipHost, 'raw' | 'wal' | 'clock' | 'log' | 'options'>;

/**
 * If we handed leadership to a member and got it back, that member may have a worse problem, such as a link
 * that loses large packets. We remember that member for this many election timeouts. Meanwhile we hand over to it again
 * only if our disk has been stuck for `stuckTimeoutsForSameSuccessor` election timeouts.
 */
const rememberedTimeouts = 60;
const stuckTimeoutsForSameSuccessor = 4;

/**
 * A leader with a stuck disk can still commit through the other members' disks, but it applies only entries that
 * are on its own disk, so its clients wait. It hands over leadership once its disk has been stuck for an election
 * timeout, and a majority has had more entries on disk than the leader for half that time. If every majority includes a
 * slow disk, a new leader would not help.
 */
export class DiskWatch {
  readonly #host: Host;
  readonly #handOver: (to: NodeId, reason: string) => void;
  #notBeforeMs = 0;
  /** the time since which a majority has had more entries on disk than this member */
  #behindSinceMs: number | undefined;
  #hasWarned = false;
  /** the last member that was asked to take over */
  #successor = { id: '', term: 0, atMs: 0 };

  constructor(host: Host, handOver: (to: NodeId, reason: string) => void) {
    this.#host = host;
    this.#handOver = handOver;
  }

  onTick(): void {
    const { wal, clock, log, options } = this.#host;
    const stuckMs = Math.round(wal.busyMs);
    if (stuckMs < options.electionMs / 4) {
      this.#behindSinceMs = undefined;
      this.#hasWarned = false;
      return;
    }
    const to = this.#ahead();
    const nowMs = clock.monotonicMs();
    this.#behindSinceMs = to === '' ? undefined : (this.#behindSinceMs ?? nowMs);
    if (stuckMs < options.electionMs) {
      this.#hasWarned = false;
      return;
    }
    if (!this.#hasWarned) log.warn({ stuckMs }, 'the disk with the Raft log does not respond');
    this.#hasWarned = true;
    const behindMs = nowMs - (this.#behindSinceMs ?? nowMs);
    if (behindMs < options.electionMs / 2 || nowMs < this.#notBeforeMs) return;
    const { term } = this.#host.raw.status();
    const last = this.#successor;
    const hasComeBack =
      last.id === to && last.term < term && nowMs - last.atMs < rememberedTimeouts * options.electionMs;
    if (hasComeBack && stuckMs < stuckTimeoutsForSameSuccessor * options.electionMs) return;
    this.#successor = { id: to, term, atMs: nowMs };
    // do not try again until the Raft core has aborted this transfer, which takes an election timeout
    this.#notBeforeMs = nowMs + options.electionMs;
    this.#handOver(to, `disk stuck for ${stuckMs} ms`);
  }

  /** the best successor if a majority has more entries on disk than we do; '' otherwise, or if we do not lead */
  #ahead(): NodeId {
    const { raw } = this.#host;
    const { commit, durable } = raw.status();
    return commit > durable ? raw.bestSuccessor() : '';
  }
}
