import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { randomId64 } from '../../../base/random.ts';
import { OnePerTurn } from '../../../base/time/slices.ts';
import type { NodeStatus, RaftNode, RaftNodeOptions } from '../../../raft/runtime/types.ts';
import type { Backend } from '../../backend/backend.ts';
import { openAuthorizer } from '../auth/open-authorizer.ts';
import type { Authorizer } from '../auth/authorizer.ts';
import {
  type MemberIdentity,
  checkOwner,
  explainForeignLog,
  identifyMember,
  keepRemoved,
  refuseIfRemoved,
  withKnownUrls,
} from '../peers/member-identity.ts';
import { type ClientPort, openClientPort } from '../client-port/client-port.ts';
import { type MemberDescription, describe } from '../services/describe.ts';
import { checkAtStart } from '../corruption/start-check.ts';
import type { EtcdMember } from './etcd-member.ts';
import { handOverBeforeStop } from './hand-over.ts';
import { startHousekeeping } from './housekeeping.ts';
import { idToBigint } from '../options/member-ids.ts';
import { Lessor } from '../leases/lessor.ts';
import { MemberCounts } from '../driver/member-counts.ts';
import { Membership } from '../driver/membership.ts';
import { type EtcdMemberOptions, memberDefaults } from '../options/member-options.ts';
import { metricsOf } from '../client-port/metrics.ts';
import type { MemberPlatform } from './member-platform.ts';
import { raftSettingsOf } from './raft-settings.ts';
import { PeerAddresses } from '../peers/peer-addresses.ts';
import { peerLinkTo, type PeerLink } from '../peers/peer-link.ts';
import { askPeerThrough, peerMethods } from '../peers/peer-service.ts';
import { Proposer } from '../driver/proposer.ts';
import { JoinTracker } from '../driver/join-tracker.ts';
import { ReadBarrier } from '../driver/read-barrier.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { StateMachineListener } from '../state-machine/state-machine-listener.ts';
import { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import { failOnClusterIdMismatch } from '../peers/cluster-id-mismatch.ts';
import { WatchHub } from '../watches/watch-hub.ts';

/** etcd's request timeout is this plus two election timeouts */
const requestTimeoutBaseMs = 5000;
const measureEveryMs = 10_000;
/** A removed member keeps running for this many election timeouts, but at least `lingerMsMin` (etcd's delay). */
const lingerElections = 3;
const lingerMsMin = 1000;
const stopGraceMs = 200;

function limitsOf(options: EtcdMemberOptions): MemberContext['limits'] {
  return {
    maxRequestBytes: options.maxRequestBytes ?? memberDefaults.maxRequestBytes,
    maxTxnOps: options.maxTxnOps ?? memberDefaults.maxTxnOps,
    quotaBackendBytes: options.quotaBackendBytes || memberDefaults.quotaBackendBytes,
    electionMs: options.electionMs ?? memberDefaults.electionMs,
    watchProgressMs: options.watchProgressMs ?? memberDefaults.watchProgressMs,
  };
}

class Member implements EtcdMember {
  readonly id: string;
  readonly clusterId: string;
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  clientUrls: readonly string[] = [];
  readonly #options: EtcdMemberOptions;
  readonly #platform: MemberPlatform;
  readonly #clock: Clock;
  readonly #backend: Backend;
  readonly #proposer: Proposer;
  readonly #requestTimeoutMs: number;
  readonly #restoredFor: string | undefined;
  readonly #stops: (() => void)[] = [];
  readonly #ending = new AbortController();
  readonly #membership: Membership;
  readonly #joinTracker: JoinTracker;
  readonly #leaving = new AbortController();
  readonly #lockWaiters = { count: 0 };
  #stateMachine!: StoreStateMachine;
  #hub!: WatchHub;
  #lessor!: Lessor;
  #auth!: Authorizer;
  #node: RaftNode | undefined;
  #context: MemberContext | undefined;
  #port: ClientPort | undefined;
  #diskBytes = 0;
  /** resolves `failed` */
  #fail: (error: Error) => void = () => {};
  #stopping: Promise<void> | undefined;

  constructor(options: EtcdMemberOptions, platform: MemberPlatform, identity: MemberIdentity, backend: Backend) {
    this.#options = options;
    this.#platform = platform;
    this.#clock = platform.clock;
    this.#backend = backend;
    this.id = identity.memberId;
    this.clusterId = identity.clusterId;
    this.#restoredFor = identity.restoredFor;
    this.failed = new Promise((resolve) => (this.#fail = resolve));
    setMaxListeners(0, this.#leaving.signal); // each stream of the gateway and of the health service listens
    const limits = limitsOf(options);
    this.#requestTimeoutMs = requestTimeoutBaseMs + 2 * limits.electionMs;
    this.#proposer = new Proposer({
      session: randomId64(platform.random),
      maxRequestBytes: limits.maxRequestBytes,
      timeoutMs: this.#requestTimeoutMs,
      clock: this.#clock,
    });
    this.#membership = this.#makeMembership(identity);
    this.#joinTracker = new JoinTracker({
      id: this.id,
      state: () => this.#stateMachine.state,
      clock: this.#clock,
      timeoutMs: this.#requestTimeoutMs,
      signal: this.#ending.signal,
    });
    this.ready = this.#joinTracker.ready;
  }

  async start(bootstrap: MemberIdentity): Promise<void> {
    const { log, dataDir, peerTls } = this.#options;
    this.#stateMachine = await StoreStateMachine.open({
      backend: this.#backend,
      listener: this.#listener(),
      clock: this.#clock,
      log,
      initialMembers: bootstrap.members,
      maxLearners: this.#options.maxLearners,
      slowApplyMs: this.#options.slowApplyMs,
      storeSyncMs: this.#options.storeSyncMs,
      stepKeys: this.#options.stepKeys,
    });
    checkOwner(this.#options, bootstrap, this.#stateMachine.state.members);
    this.#joinTracker.check();
    await this.#checkAtStart();
    this.#hub = new WatchHub(() => this.#stateMachine.state.mvcc, this.#clock, this.#options.stepKeys);
    this.#lessor = this.#makeLessor();
    this.#lessor.extendAll();
    const catchUp = () => this.#started.barrier.wait();
    this.#auth = await openAuthorizer(this.#options, this.#platform, this.#stateMachine, catchUp);
    const node = await this.#platform
      .openRaft(this.#raftOptions(bootstrap))
      .catch((error: unknown) => explainForeignLog(error, this.#stateMachine.state, dataDir));
    this.#node = node;
    void node.failed.then(this.#fail);
    this.#proposer.start(node);
    this.#membership.start(node);
    this.#watchLeader(node);
    this.#context = this.#makeContext(node);
    await this.#measure();
    this.#stops.push(this.#clock.every(measureEveryMs, () => void this.#measure()));
    await this.#serve();
    this.#stops.push(startHousekeeping(this.#context, this.#options));
    const callPeer = this.#platform.callPeer?.(peerTls);
    this.#stops.push(failOnClusterIdMismatch(this.#context, { dataDir, callPeer, fail: this.#fail }));
    this.#announce(this.#context);
  }

  status(): NodeStatus {
    return this.#started.node.status();
  }

  describe(): MemberDescription {
    return describe(this.#started);
  }

  linkTo(name: string): PeerLink {
    return peerLinkTo(this.#started, name);
  }

  metrics(): string {
    return metricsOf(this.#started);
  }

  get #started(): MemberContext {
    if (this.#context === undefined) throw new Error(`member ${this.id} is starting`);
    return this.#context;
  }

  async transferLeadership(to?: string): Promise<void> {
    const { node } = this.#started;
    if (node.status().role !== 'leader') throw new Error(`member ${this.id} is not the leader`);
    await node.transferLeadership(to ?? '', this.#requestTimeoutMs);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    this.#leaving.abort();
    if (this.#node !== undefined) {
      await handOverBeforeStop(this.#node, {
        clock: this.#clock,
        log: this.#options.log,
        electionMs: this.#options.electionMs ?? memberDefaults.electionMs,
        pendingCommands: () => this.#proposer.pendingCommands,
        lockWaiters: this.#lockWaiters,
      });
    }
    this.#ending.abort();
    for (const stop of this.#stops) stop();
    this.#lessor?.stop();
    this.#membership.stop();
    this.#proposer.stop();
    await this.#port?.close(stopGraceMs);
    await this.#node?.stop();
    try {
      await this.#stateMachine?.stop();
    } finally {
      await this.#backend.close();
    }
  }

  async #checkAtStart(): Promise<void> {
    const { corruptionCheck = memberDefaults.corruptionCheck, peerTls } = this.#options;
    if (!corruptionCheck.initial) return;
    const { id: memberId, clusterId } = this;
    const callPeer = this.#platform.callPeer?.(peerTls);
    const { state } = this.#stateMachine;
    const own = { memberId, clusterId, dataDir: this.#options.dataDir };
    const refuse = (): Promise<void> => refuseIfRemoved(own, state.members, callPeer);
    const parts = { options: this.#options, clock: this.#clock, memberId, clusterId, state, callPeer };
    await checkAtStart({ ...parts, refuseIfRemoved: refuse });
  }

  #listener(): StateMachineListener {
    return {
      applied: (session, entry, outcomes) => this.#proposer.applied(session, entry, outcomes),
      repeated: (session, entry) => this.#proposer.repeated(session, entry),
      batchDone: () => this.#hub.notify(),
      leaseStarted: (lease) => this.#lessor.started(lease),
      leaseEnded: (id) => this.#lessor.ended(id),
      membersChanged: (change) => {
        this.#membership.changed(change);
        this.#joinTracker.check();
      },
      auth: (event) => this.#auth.applied(event),
      restored: () => {
        this.#membership.restored();
        this.#lessor.extendAll();
        this.#hub.catchUp();
        this.#auth.restored();
        this.#joinTracker.check();
      },
      durable: (index) => this.#node?.stateDurable(index),
      failed: (error) => {
        const text = `the store in ${this.#options.dataDir} cannot be written: ${error.message}`;
        this.#fail(new Error(text, { cause: error }));
      },
    };
  }

  #makeLessor(): Lessor {
    return new Lessor({
      clock: this.#clock,
      log: this.#options.log,
      leases: () => this.#stateMachine.state.mvcc.leases,
      leadingTerm: () => (this.#node?.standing.role === 'leader' ? this.#node.standing.term : undefined),
      confirm: () => this.#started.barrier.wait(),
      isBusy: () => this.#stateMachine.applying !== undefined,
      revoke: (id, expiry) => this.#proposer.submit({ leaseRevoke: { id, expiry } }),
    });
  }

  #makeMembership({ members }: MemberIdentity): Membership {
    const { dataDir, log, electionMs = memberDefaults.electionMs, ...options } = this.#options;
    return new Membership({
      id: this.id,
      dataDir,
      session: randomId64(this.#platform.random),
      timeoutMs: this.#requestTimeoutMs,
      maxLearners: options.maxLearners ?? memberDefaults.maxLearners,
      strictReconfigCheck: options.strictReconfigCheck ?? true,
      healthyAfterMs: options.healthyAfterMs ?? memberDefaults.healthyAfterMs,
      lingerMs: Math.max(lingerMsMin, lingerElections * electionMs),
      state: () => this.#stateMachine.state,
      known: members,
      keepRemoved: () => keepRemoved(this.#backend),
      onRemoved: (error) => this.#fail(error),
      clock: this.#clock,
      log,
    });
  }

  #raftOptions(bootstrap: MemberIdentity): RaftNodeOptions {
    return {
      ...raftSettingsOf(this.#options, bootstrap),
      peers: this.#membership.peers,
      isRemoved: (id) => this.#membership.isRemoved(id),
      onRemoved: () => this.#membership.toldRemoved(),
      peerMethods: peerMethods(() => this.#context),
      stateMachine: this.#stateMachine,
    };
  }

  #watchLeader(node: RaftNode): void {
    let known = '';
    this.#stops.push(
      node.onLeaderChange(({ leader, term }) => {
        const now = `${leader}/${term}`;
        if (leader === '' || now === known) return;
        known = now;
        this.#lessor.extendAll();
      }),
    );
  }

  #makeContext(node: RaftNode): MemberContext {
    return {
      memberId: idToBigint(this.id),
      clusterId: idToBigint(this.clusterId),
      restoredFor: this.#restoredFor,
      node,
      stateMachine: this.#stateMachine,
      proposer: this.#proposer,
      barrier: new ReadBarrier(node, this.#requestTimeoutMs),
      rangeTurns: new OnePerTurn(this.#clock),
      lessor: this.#lessor,
      hub: this.#hub,
      membership: this.#membership,
      joinTracker: this.#joinTracker,
      auth: this.#auth,
      leaving: this.#leaving.signal,
      lockWaiters: this.#lockWaiters,
      counts: new MemberCounts(this.#clock, this.#options.log, this.#options.slowRequestMs),
      askPeer: askPeerThrough(
        this.#platform.callPeer?.(this.#options.peerTls, this.#leaving.signal),
        () => this.#started,
        this.#requestTimeoutMs,
      ),
      limits: limitsOf(this.#options),
      clock: this.#clock,
      random: this.#platform.random,
      log: this.#options.log,
      space: { raisedHere: false },
      diskBytes: () => this.#diskBytes,
    };
  }

  async #measure(): Promise<void> {
    this.#diskBytes = await this.#backend.sizeBytes().catch(() => this.#diskBytes);
  }

  async #serve(): Promise<void> {
    const { advertiseClientUrls } = this.#options;
    this.#port = await openClientPort(this.#platform, this.#options, this.#started);
    this.clientUrls = advertiseClientUrls && advertiseClientUrls.length > 0 ? advertiseClientUrls : this.#port.urls;
  }

  #announce({ barrier, log }: MemberContext): void {
    const { id, clusterId, clientUrls } = this;
    const { name, initialAdvertisePeerUrls: peerUrls } = this.#options;
    log.info({ id, clusterId, clientUrls }, 'listening for clients');
    this.#joinTracker.start({ id, name, peerUrls, clientUrls }, this.#proposer, barrier);
    void this.ready.then(() => log.info({ name, id, clusterId, clientUrls }, 'ready to serve client requests'));
  }
}

/** Opens a member on the given platform. If the member cannot start, rejects and leaves nothing running. */
export async function openMember(given: EtcdMemberOptions, platform: MemberPlatform): Promise<EtcdMember> {
  const { clock, resolveHost, holdPorts } = platform;
  const backend = await platform.openBackend(join(given.dataDir, 'store'), given.log);
  const callPeer = platform.callPeer?.(given.peerTls);
  const addresses = resolveHost && new PeerAddresses(resolveHost, clock);
  const parts = { options: given, backend, callPeer, holdPorts, clock, ...(addresses && { addresses }) };
  let member: Member;
  let identity: MemberIdentity;
  try {
    let options = await withKnownUrls(parts);
    identity = await identifyMember({ ...parts, options });
    const own = identity.members.get(identity.memberId);
    if (own !== undefined) options = (await addresses?.advertised(options, own.peerUrls)) ?? options;
    member = new Member(options, platform, identity, backend);
  } catch (error) {
    await backend.close();
    throw error;
  }
  try {
    await member.start(identity);
  } catch (error) {
    await member.stop().catch(() => {});
    throw error;
  }
  return member;
}
