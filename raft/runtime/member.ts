import { asError } from '../../base/message-of.ts';
import type { Clock } from '../../base/clock.ts';
import { randomId64 } from '../../base/random.ts';
import type { ConfChange, LogIndex, Message, NodeId, RawNodeApi, Ready, SnapshotMeta } from '../core/types.ts';
import { Applier } from './applier.ts';
import { HeartbeatWatch } from './leadership/heartbeat-watch.ts';
import { LazyCommit } from './lazy-commit.ts';
import { Leadership } from './leadership/leadership.ts';
import { LogCompactor } from './log/log-compactor.ts';
import { MessageGate } from './message-gate.ts';
import { ReadBarrier, type ReadBarrierHost } from './read-barrier.ts';
import { refusedError } from './refusal.ts';
import { SnapshotExchange } from './log/snapshot-exchange.ts';
import type { MemberParts } from './member-parts.ts';
import { nodeStatus } from './node-status.ts';
import { PeerLinks } from './leadership/peer-links.ts';
import { Persister } from './log/persister.ts';
import { Ticker, idleHeartbeatMs, ticksPerHeartbeat } from './ticker.ts';
import { TurnScheduler } from './turn-scheduler.ts';
import type { PeerTransport } from './platform.ts';
import type { TransportEvents } from './transport/transport.ts';
import { RaftUnavailableError, type NodeStatus, type PeerAddress, type RaftNode } from './types.ts';

const defaultReadTimeoutMs = 5_000;
const readRetryMsMax = 500;

/**
 * Drives one Raft core. In each iteration of the event loop (a "turn") it takes a Ready and does its work. All calls
 * into the core are synchronous and come from this class or its parts, so they never interleave.
 */
export class RaftMember implements RaftNode, TransportEvents {
  readonly id: NodeId;
  readonly failed: Promise<Error>;
  readonly #parts: MemberParts;
  readonly #clock: Clock;
  readonly #raw: RawNodeApi;
  readonly #applier: Applier;
  readonly #reads: ReadBarrier;
  readonly #exchange: SnapshotExchange;
  readonly #compactor: LogCompactor;
  readonly #leadership: Leadership;
  readonly #heartbeats: HeartbeatWatch;
  readonly #links: PeerLinks;
  readonly #gate: MessageGate;
  readonly #commit: LazyCommit;
  readonly #persister: Persister;
  readonly #turns: TurnScheduler;
  #transport: PeerTransport | undefined;
  #ticker: Ticker | undefined;
  #reportFailure: (error: Error) => void = () => {};
  /** the leader as of the last Ready */
  #leader: NodeId = '';
  #stopped: Promise<void> | undefined;
  #stopping = false;

  constructor(parts: MemberParts) {
    const { options, log, recovered, window, raw } = parts;
    this.id = options.id;
    this.#parts = parts;
    this.#clock = parts.clock;
    this.#raw = raw;
    this.failed = new Promise((resolve) => (this.#reportFailure = resolve));
    this.#heartbeats = new HeartbeatWatch(this.#clock, log, options);
    this.#leadership = new Leadership({
      id: this.id,
      raw,
      wal: recovered.wal,
      clock: this.#clock,
      log,
      options,
      applying: () => this.#applier,
      isUp: (peer) => this.#transport?.isUp(peer) === true,
      enter: (action) => this.#enter(action),
      status: () => this.status(),
    });
    this.#links = new PeerLinks(this.#clock);
    this.#turns = new TurnScheduler(this.#clock, () => this.#attempt(() => this.#turn()));
    const enter = (action: () => void): void => this.#enter(action);
    this.#commit = new LazyCommit({ raw, wal: recovered.wal, clock: this.#clock, enter });
    const { stateMachine } = options;
    for (const { change } of recovered.appliedChanges) raw.applyConfChange(change);
    this.#applier = new Applier(
      { raw, stateMachine, onApplied: () => this.#afterApply(), onFailed: (error) => this.#fail(error) },
      recovered.applied,
      raw.status().confState,
    );
    this.#gate = new MessageGate({
      raw,
      stateMachine,
      window,
      wal: recovered.wal,
      applied: () => this.#applier.applied,
      hasJustSlept: () => this.#ticker?.hasJustSlept === true,
    });
    const fail = (error: Error): void => this.#fail(error);
    const neededFrom = (): LogIndex => this.#exchange.neededFrom;
    this.#compactor = new LogCompactor({
      wal: recovered.wal,
      window,
      applier: this.#applier,
      limits: options,
      clock: this.#clock,
      log,
      onFailed: fail,
      neededFrom,
    });
    this.#persister = new Persister({
      parts,
      applier: this.#applier,
      compactor: this.#compactor,
      commit: this.#commit,
      enter,
      send: (message) => this.#send(message),
      onRestored: () => this.#afterApply(),
      onFailed: fail,
    });
    const retryMs = Math.min(readRetryMsMax, options.electionMs / 2);
    this.#reads = new ReadBarrier(this.#readHost(), `${options.id}-${randomId64(parts.random).toString(16)}`, retryMs);
    this.#exchange = this.#newExchange(parts);
    void recovered.wal.failed.then((error) => this.#fail(error));
  }

  #newExchange({ options, log, recovered, window, raw, faultPoint }: MemberParts): SnapshotExchange {
    return new SnapshotExchange({
      stateMachine: options.stateMachine,
      snapshots: recovered.snapshots,
      transport: () => this.#transport!,
      appliedIndex: () => this.#applier.applied,
      lastGivenIndex: () => this.#applier.lastGiven,
      confStateAt: (index) => this.#applier.confStateAt(index),
      termAt: (index) =>
        index >= window.firstIndex() - 1 && index <= window.lastIndex() ? window.term(index) : undefined,
      report: (peer, outcome) => this.#enter(() => raw.reportSnapshot(peer, outcome)),
      onReceived: (offer) => this.#enter(() => raw.step(offer)),
      clock: this.#clock,
      log,
      faultPoint,
    });
  }

  /** Starts the member. The transport must already listen and know its peers. */
  start(transport: PeerTransport): void {
    const { options, log, raw } = this.#parts;
    this.#transport = transport;
    const tickMs = options.heartbeatMs / ticksPerHeartbeat;
    this.#ticker = new Ticker({
      clock: this.#clock,
      tickMs,
      pauseMs: options.electionMs,
      tick: () => this.#tick(),
      onPause: (ms) => log.warn({ pausedMs: Math.round(ms) }, 'this process did not run for a while'),
      ticksAtRest: () => raw.ticksAtRest,
      isBusy: () => this.#reads.isBusy || this.#applier.isHeldUp || this.#parts.recovered.wal.busyMs > 0,
      beatMs: idleHeartbeatMs(options.electionMs),
      onBeat: () => this.#enter(() => raw.heartbeatAhead()),
    });
    const { voters } = raw.status().confState;
    if (voters.length === 1 && voters[0] === this.id) raw.campaign('the only member');
    this.#turns.wake();
  }

  /** the snapshot that `openSnapshot` would return now */
  offeredSnapshot(): SnapshotMeta | undefined {
    const index = this.#applier.applied;
    const { window } = this.#parts;
    if (index === 0 || this.#persister.isRestoring || index < window.firstIndex() - 1) return undefined;
    return { index, term: window.term(index), confState: this.#applier.confStateAt(index) };
  }

  get peerTraffic(): RaftNode['peerTraffic'] {
    return this.#transport?.traffic ?? new Map();
  }

  get standing(): Pick<RawNodeApi, 'role' | 'term' | 'leader'> {
    return this.#raw;
  }

  /** Proposes data and runs a turn at once, since the caller has already batched its writes. */
  propose(data: Uint8Array): void {
    this.#request('a proposal', () => this.#raw.propose(data));
    this.#turns.now();
  }

  proposeConfChange(change: ConfChange): void {
    const { stateMachine } = this.#parts.options;
    const refused = this.#raw.role === 'leader' && stateMachine.admitsConfChange?.(change) === false;
    this.#request('a configuration change', () => (refused ? 'dropped' : this.#raw.proposeConfChange(change)));
    this.#turns.wake();
  }

  readBarrier(timeoutMs = defaultReadTimeoutMs): Promise<LogIndex> {
    if (this.#stopping) return Promise.reject(stoppedError());
    return this.#reads.wait(timeoutMs);
  }

  transferLeadership(to: NodeId, timeoutMs = this.#parts.options.electionMs * 2, reason = ''): Promise<void> {
    if (this.#stopping) return Promise.reject(stoppedError());
    return this.#leadership.transfer(to, timeoutMs, reason);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#transport?.setPeers(peers);
    // a new member may have connected before this member's log lists it
    this.#links.keepOnly((peer) => peers.some(({ id }) => id === peer) || this.#transport?.isUp(peer) === true);
  }

  connectedMs(peer: NodeId): number | undefined {
    return this.#transport?.isUp(peer) === true ? this.#links.connectedMs(peer) : undefined;
  }

  silentMs(peer: NodeId): number | undefined {
    const ticks = this.#links.silentTicks(peer);
    return ticks === undefined ? undefined : (ticks * this.#parts.options.heartbeatMs) / ticksPerHeartbeat;
  }

  onLeaderChange(listener: (status: NodeStatus) => void): () => void {
    return this.#leadership.onLeaderChange(listener);
  }

  stateDurable(index: LogIndex): void {
    if (this.#stopping) return;
    this.#compactor.stateDurable(index);
    void this.#parts.recovered.snapshots.prune(index);
  }

  status(): NodeStatus {
    const { wal } = this.#parts.recovered;
    const { gapMaxMs } = this.#heartbeats;
    const lateMaxMs = this.#ticker?.lateMaxMs ?? 0;
    return nodeStatus(this.#raw.status(), this.#applier.applied, this.#leadership.history, wal, gapMaxMs, lateMaxMs);
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#end(() => {
      this.#commit.write();
      return this.#parts.recovered.wal.close();
    }));
  }

  /** Ends the member like kill -9, for tests: pending work is lost and connections break. */
  crash(): Promise<void> {
    return (this.#stopped ??= this.#end(() => this.#parts.recovered.wal.abandon()));
  }

  onMessages(messages: readonly Message[]): void {
    this.#ticker?.catchUp();
    this.#heartbeats.onMessages(messages);
    // all messages of a batch come from the same peer
    if (messages[0] !== undefined) this.#links.heard(messages[0].from);
    this.#enter(() => {
      for (const message of messages) if (this.#gate.admits(message)) this.#raw.step(message);
    });
  }

  onPeerClosed(peer: NodeId): void {
    this.#ticker?.catchUp();
    this.#enter(() => this.#raw.peerClosed(peer));
  }

  onUnreachable(peer: NodeId): void {
    this.#enter(() => this.#raw.reportUnreachable(peer));
  }

  onRemoved(): void {
    this.#parts.options.onRemoved?.();
  }

  onPeerUp(peer: NodeId): void {
    this.#links.up(peer);
    if (!this.#stopping) this.#leadership.scheduleFirstCampaign();
  }

  onSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#exchange.receive(offer, chunks);
  }

  /**
   * Runs `action`, which calls the core, and then schedules a turn if there is work. An error from the core stops the
   * member, because it means a broken invariant or a lost log.
   */
  #enter(action: () => void): void {
    this.#attempt(action);
    this.#wakeIfReady();
  }

  /** Requests a turn only if there is work, so that an idle member sleeps. A running turn checks that at its end. */
  #wakeIfReady(): void {
    if (this.#stopping || this.#turns.isRunning) return;
    if (this.#raw.hasReady()) this.#turns.wake();
    else this.#setTimers();
  }

  #setTimers(): void {
    this.#leadership.countFiner();
    this.#ticker?.look();
  }

  #attempt(action: () => void): void {
    if (this.#stopping) return;
    try {
      action();
    } catch (error) {
      this.#fail(asError(error));
    }
  }

  #turn(): void {
    this.#reads.startRound();
    if (this.#raw.hasReady()) this.#handle(this.#raw.ready());
    if (this.#stopping) return;
    this.#setTimers();
    this.#commit.afterTurn();
    if (this.#raw.hasReady()) this.#turns.wake();
  }

  /** Does the work of a Ready. `Ready` documents the required order of the steps. */
  #handle(ready: Ready): void {
    for (const message of ready.messages) this.#send(message);
    this.#persister.persist(ready);
    if (ready.committed.length > 0) this.#applier.enqueue(ready.committed);
    for (const readState of ready.readStates) this.#reads.onReadState(readState);
    if (ready.softState !== undefined) this.#leader = ready.softState.leader;
    this.#leadership.onReady(ready);
    if (ready.softState !== undefined || ready.leaderChanges.length > 0) this.#reads.ask();
  }

  #send(message: Message): void {
    if (message.to === this.id) this.#raw.step(message);
    else if (message.type === 'snap') this.#exchange.send(message);
    else this.#transport?.send(message);
  }

  #request(what: string, ask: () => 'accepted' | 'dropped'): void {
    if (this.#stopping) throw stoppedError();
    const leader = this.#leader;
    if (leader === '') throw new RaftUnavailableError('no-leader', `no leader: ${what} is not possible now`);
    if (leader !== this.id && this.#transport?.isUp(leader) !== true) {
      throw new RaftUnavailableError('no-leader', `no connection to leader ${leader}: ${what} is not possible now`);
    }
    let accepted = false;
    this.#attempt(() => {
      accepted = ask() === 'accepted';
    });
    if (accepted) return;
    if (this.#stopping) throw stoppedError();
    throw refusedError(what, this.#raw.refusal ?? 'no-leader');
  }

  #readHost(): ReadBarrierHost {
    return {
      readIndex: (context) => this.#raw.readIndex(context),
      appliedIndex: () => this.#applier.applied,
      leader: () => this.#raw.leader,
      nowMs: () => this.#clock.monotonicMs(),
      wake: () => this.#turns.wake(),
    };
  }

  #tick(): void {
    this.#enter(() => {
      this.#commit.onTick();
      this.#raw.tick();
      this.#links.onTick(this.#raw.role === 'leader');
      this.#reads.onTick();
      this.#leadership.onTick();
    });
  }

  #afterApply(): void {
    this.#reads.onApplied();
    this.#wakeIfReady();
  }

  #fail(error: Error): void {
    if (this.#stopping) return;
    this.#parts.log.error({ error: error.message }, 'this member cannot continue');
    this.#stopped ??= this.#end(() => this.#parts.recovered.wal.abandon());
    this.#reportFailure(error);
  }

  async #end(endLog: () => Promise<void>): Promise<void> {
    this.#stopping = true;
    this.#turns.stop();
    this.#ticker?.stop();
    this.#commit.stop();
    this.#reads.stop(stoppedError());
    this.#leadership.stop();
    await this.#transport?.close();
    await this.#exchange.stop();
    await this.#applier.stop();
    await this.#persister.stop();
    await this.#compactor.stop();
    await endLog();
    await this.#parts.lock.release();
  }
}

const stoppedError = (): RaftUnavailableError => new RaftUnavailableError('stopped', 'this member is stopping');
