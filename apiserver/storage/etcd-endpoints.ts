import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { EtcdChannel } from './etcd-channel.ts';
import type { EtcdTransport } from './etcd-transport.ts';

const pingPeriodMs = 1_000;
/**
 * We switch to another member after this many pings report no leader. We do not switch at once: a member queues
 * requests during an election, which is usually short, and switching helps only if the other members have a leader.
 */
const leaderlessPingsMax = 2;
/** the number of successful pings to our own member before we disconnect from the others */
const settledPings = 3;
/** If the store has only one member, we reconnect after this many unanswered pings. A busy member may miss a few. */
const silentPingsMax = 5;
/** how long we avoid a member after a failure */
const avoidMs = 1_000;

/**
 * The members of the store, starting with this replica's own member. We use one of them and ping it continuously, so
 * that we fail over within about two seconds if it is dead, paused or cut off.
 */
export class EtcdEndpoints {
  #channels: readonly EtcdChannel[];
  readonly #connect: (url: string) => EtcdTransport;
  readonly #current: (() => readonly string[]) | undefined;
  readonly #avoidUntilMs = new Map<EtcdChannel, number>();
  readonly #log: Log;
  readonly #stopPinging: () => void;
  #inUse: EtcdChannel;
  #leaderlessPings = 0;
  #silentPings = 0;
  /** the number of consecutive successful pings since we began to use our own member */
  #ownPings = 0;
  /** becomes false when we switch members, and true again when a ping shows that the member in use has a leader */
  #isSettled = true;

  constructor(
    urls: readonly string[],
    connect: (url: string) => EtcdTransport,
    log: Log,
    current?: () => readonly string[],
  ) {
    const [first, ...rest] = urls.map((url) => new EtcdChannel(url, () => connect(url)));
    if (first === undefined) throw new Error('--etcd-servers names no server');
    this.#channels = [first, ...rest];
    this.#inUse = first;
    this.#connect = connect;
    this.#current = current;
    this.#log = log;
    this.#stopPinging = systemClock.every(pingPeriodMs, () => void this.#pingMembers());
    void this.#pingMembers();
  }

  /**
   * True if the store has only one member and that member runs in another process. We cannot fail over, so we wait
   * longer for it.
   */
  get hasNoChoice(): boolean {
    return this.#channels.length === 1 && this.#inUse.isRemote;
  }

  pick(): EtcdChannel {
    if (!this.#avoided(this.#inUse)) return this.#inUse;
    this.#followMembers();
    const next = this.#channels.find((channel) => !this.#avoided(channel)) ?? this.#soonest();
    if (next !== this.#inUse) {
      const level = this.#isSettled ? 'info' : 'debug';
      this.#log[level]({ from: this.#inUse.url, to: next.url }, 'using another store member');
      this.#isSettled = false;
    }
    this.#inUse = next;
    return next;
  }

  /** Avoids a member for `avoidMs`. Call it if the member has no leader, or its connection broke. */
  avoid(channel: EtcdChannel): void {
    this.#avoidUntilMs.set(channel, systemClock.monotonicMs() + avoidMs);
  }

  close(): void {
    this.#stopPinging();
    for (const channel of this.#channels) channel.close();
  }

  /** Adds new members, and forgets those that have left. */
  #followMembers(): void {
    const urls = this.#current?.();
    if (urls === undefined) return;
    const stays = (channel: EtcdChannel, at: number): boolean => at === 0 || urls.includes(channel.url);
    const kept = this.#channels.filter(stays);
    for (const channel of this.#channels) {
      if (kept.includes(channel)) continue;
      channel.reset(); // its watches move to another member
      this.#avoidUntilMs.delete(channel);
    }
    const added = urls.filter((url) => !kept.some((channel) => channel.url === url));
    this.#channels = [...kept, ...added.map((url) => new EtcdChannel(url, () => this.#connect(url)))];
  }

  #avoided(channel: EtcdChannel): boolean {
    return (this.#avoidUntilMs.get(channel) ?? 0) > systemClock.monotonicMs();
  }

  #soonest(): EtcdChannel {
    const until = (channel: EtcdChannel): number => this.#avoidUntilMs.get(channel) ?? 0;
    return this.#channels.reduce((best, channel) => (until(channel) < until(best) ? channel : best));
  }

  /**
   * Pings the current member, our own member (so that we can return to it), and all others that are still connected.
   * Those others may still serve our watches, and without pings we would not notice if one of them died.
   * Some time after our own member is back, we disconnect from the others.
   */
  async #pingMembers(): Promise<void> {
    const inUse = this.#inUse;
    const own = this.#channels[0] as EtcdChannel;
    const others = this.#channels.filter((channel) => channel !== inUse && (channel === own || channel.isConnected));
    const [alive, ...answers] = await Promise.all([inUse.ping(), ...others.map((channel) => channel.pingOrReset())]);
    const ownAlive = answers[others.indexOf(own)] === true;
    this.#silentPings = alive ? 0 : this.#silentPings + 1;
    if (!alive) {
      if (this.hasNoChoice && this.#silentPings < silentPingsMax) return;
      this.#silentPings = 0;
      this.#ownPings = 0;
      this.avoid(inUse);
      inUse.reset();
      this.pick();
      return;
    }
    this.#leaderlessPings = inUse.leader === 0n ? this.#leaderlessPings + 1 : 0;
    this.#isSettled ||= inUse.leader !== 0n;
    if (this.#leaderlessPings > 0) this.#followMembers();
    if (this.#leaderlessPings >= leaderlessPingsMax && this.#channels.length > 1) {
      this.#leaderlessPings = 0;
      this.avoid(inUse);
    } else if (ownAlive && own.leader !== 0n && !this.#avoided(own) && this.#inUse === inUse) {
      this.#inUse = own;
    }
    this.#ownPings = this.#inUse === own && this.#isSettled ? this.#ownPings + 1 : 0;
    if (this.#ownPings >= settledPings) for (const channel of others) channel.leave();
  }
}
