import type { Clock } from '../../../base/clock.ts';
import type { NodeId } from '../../core/types.ts';

/** The number of ticks after an election by which every live peer should have responded to the new leader. */
const settledTicks = 8;

/** Records how long each peer has been connected and when it last answered, for etcd's checks of membership changes. */
export class PeerLinks {
  readonly #clock: Clock;
  readonly #since = new Map<NodeId, number>();
  /** the tick of each peer's last message. Unlike the clock, ticks stand still while this process is suspended */
  readonly #heardAt = new Map<NodeId, number>();
  #ticks = 0;
  /** the tick at which this member became leader; undefined if it is not the leader */
  #leadsSince: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  up(peer: NodeId): void {
    this.#since.set(peer, this.#clock.monotonicMs());
  }

  heard(peer: NodeId): void {
    this.#heardAt.set(peer, this.#ticks);
  }

  onTick(leads: boolean): void {
    this.#ticks++;
    if (!leads) this.#leadsSince = undefined;
    else this.#leadsSince ??= this.#ticks;
  }

  /**
   * The ticks since the peer's last message. Undefined until this member has been the leader for `settledTicks`,
   * because only a leader gets messages from all peers.
   */
  silentTicks(peer: NodeId): number | undefined {
    if (this.#leadsSince === undefined || this.#ticks - this.#leadsSince < settledTicks) return undefined;
    return this.#ticks - (this.#heardAt.get(peer) ?? this.#leadsSince);
  }

  keepOnly(isKept: (peer: NodeId) => boolean): void {
    for (const links of [this.#since, this.#heardAt]) {
      for (const id of links.keys()) if (!isKept(id)) links.delete(id);
    }
  }

  connectedMs(peer: NodeId): number | undefined {
    const since = this.#since.get(peer);
    return since === undefined ? undefined : this.#clock.monotonicMs() - since;
  }
}
