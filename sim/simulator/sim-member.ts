import type { PasswordHasher } from '../../store/etcd/auth/passwords.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { openRaftNode } from '../../raft/runtime/node.ts';
import type { Inspection } from '../../raft/core/inspection.ts';
import type { RawNode } from '../../raft/core/raw-node.ts';
import type { RaftInvariants } from '../../raft/core/testing/invariants.ts';
import type { Message, RawNodeApi } from '../../raft/core/types.ts';
import type { NodeStatus, RaftNodeOptions } from '../../raft/runtime/types.ts';
import { bootstrapOf, type EtcdMemberOptions } from '../../store/etcd/options/member-options.ts';
import type { MemberPlatform } from '../../store/etcd/member/member-platform.ts';
import type { EtcdMember } from '../../store/etcd/member/etcd-member.ts';
import { openMember } from '../../store/etcd/member/open-member.ts';
import { MemberRemovedError } from '../../store/etcd/driver/membership.ts';
import { StoreStateMachine } from '../../store/etcd/state-machine/store-state-machine.ts';
import { type EventQueue, ProcessLifetime } from './event-queue.ts';
import { observedCore } from './observed-core.ts';
import { peerCalls } from './peer-calls.ts';
import { BackendStore } from './sim-backend.ts';
import { MachineClock } from './sim-clock.ts';
import { SimDisk } from './sim-disk.ts';
import type { SimNetwork } from './sim-network.ts';
import { SimServer } from './sim-server.ts';
import { SimTransport } from './sim-transport.ts';
import { randomStream } from './sim-random.ts';
import { storeStateOf } from './store-hash.ts';
import { traceLog } from './trace-log.ts';
import type {
  CrashOptions,
  MemberLife,
  Place,
  SimFailure,
  SimMember,
  Simulator,
  SimulatorOptions,
  StoreState,
} from './types.ts';

/** The parts of the simulator that its members use. */
export interface MemberHost extends Pick<Simulator, 'seed' | 'nowMs' | 'trace'> {
  readonly options: SimulatorOptions;
  readonly queue: EventQueue;
  readonly network: SimNetwork;
  readonly servers: Map<Place, SimServer>;
  readonly invariants: RaftInvariants | undefined;
  readonly turnUsMax: number;
  readonly tracing: boolean;
  fail(failure: SimFailure): void;
}

/** Replaces bcrypt, which is not deterministic: it runs outside of simulated time and uses random salts. */
const simPasswords: PasswordHasher = {
  hash: (password, cost) => Promise.resolve(new TextEncoder().encode(`${cost}:${password}`)),
  matches: (password, hash) => Promise.resolve(Buffer.from(hash).toString().split(':').slice(1).join(':') === password),
};

/** The default size of a Raft log segment. It is small, so that the log often rolls over to a new segment. */
export const smallSegmentBytes = 4 * 1024;
/** The probability that a power loss is silent: the machine's peers get no connection reset. */
const silentChance = 0.5;

/** One simulated machine, and the process of the store member that runs on it. */
export class ClusterMember implements SimMember {
  readonly place: Place;
  /** Derived from the member's flags at first; replaced by the id that the cluster assigns. */
  id: string;
  readonly name: string;
  readonly options: EtcdMemberOptions;
  readonly clock: MachineClock;
  readonly disk: SimDisk;
  readonly #sim: MemberHost;
  readonly #store: BackendStore;
  life: MemberLife = 'down';
  error: Error | undefined;
  starts = 0;
  etcd: EtcdMember | undefined;
  view: Inspection | undefined;
  #process: ProcessLifetime | undefined;
  #transport: SimTransport | undefined;
  #server: SimServer | undefined;
  #stateMachine: StoreStateMachine | undefined;

  constructor(sim: MemberHost, place: Place, options: Omit<EtcdMemberOptions, 'log'>) {
    this.#sim = sim;
    this.place = place;
    this.name = options.name;
    const log: Log = sim.options.log ?? (sim.tracing ? traceLog(sim, this.name) : silentLog);
    this.options = { ...options, log };
    this.id = bootstrapOf(this.options).memberId;
    const { seed, queue } = sim;
    this.clock = new MachineClock(queue, randomStream(seed, `clock/${place}`), sim.turnUsMax);
    this.disk = new SimDisk(queue, seed, this.name);
    this.#store = new BackendStore(this.disk);
  }

  get paused(): boolean {
    return this.#process?.paused === true;
  }

  get status(): NodeStatus | undefined {
    return this.etcd?.status();
  }

  get storeState(): StoreState | undefined {
    return this.life === 'running' && this.#stateMachine !== undefined ? storeStateOf(this.#stateMachine) : undefined;
  }

  start(): void {
    if (this.life === 'failed') this.life = 'down';
    if (this.life !== 'down') return;
    this.#sim.trace(this.name, () => 'starts');
    this.starts++;
    this.life = 'starting';
    this.error = undefined;
    this.disk.started();
    const process = new ProcessLifetime(this.#sim.queue);
    this.#process = process;
    // start in a simulator event of its own, so that the start's promise callbacks all run before the next event
    this.#sim.queue.add(0, process, () => {
      openMember(this.options, this.#platform(process)).then(
        (etcd) => this.#opened(process, etcd),
        (error: Error) => this.#failed(process, error),
      );
    });
  }

  crash({ kind = 'power', unsynced }: CrashOptions = {}): void {
    if (this.#process === undefined) return;
    this.#sim.trace(this.name, () => `crashes (${kind})`);
    const silent = kind === 'power' && this.disk.random.next() < silentChance;
    this.#end(silent);
    this.life = 'down';
    if (kind === 'process') return;
    this.disk.lose(unsynced);
    this.#store.lose(unsynced === 'lost' || unsynced === 'kept' ? unsynced : 'some');
  }

  stop(): void {
    const process = this.#process;
    if (this.life !== 'running' || process === undefined) return;
    this.#sim.trace(this.name, () => 'stops');
    this.life = 'stopping';
    this.#sim.queue.add(0, process, () => {
      this.etcd!.stop().then(
        () => this.#stopped(process),
        (error: Error) => this.#failed(process, error),
      );
    });
  }

  pause(): void {
    if (this.#process === undefined || this.#process.paused) return;
    this.#sim.trace(this.name, () => 'pauses');
    this.#process.pause();
    if (this.#transport !== undefined) this.#sim.network.paused(this.#transport);
  }

  resume(): void {
    if (this.#process?.paused !== true) return;
    this.#sim.trace(this.name, () => 'resumes');
    this.#process.resume();
  }

  wipe(): void {
    if (this.life !== 'down')
      throw new Error(`${this.name} is ${this.life}: a disk can be wiped only while its member is down`);
    this.disk.wipe();
    this.#store.wipe();
    this.#sim.invariants?.restarted(this.id, true);
  }

  #opened(process: ProcessLifetime, etcd: EtcdMember): void {
    this.etcd = etcd;
    this.life = 'running';
    this.#sim.trace(this.name, () => 'is ready');
    void etcd.failed.then(async (error) => {
      if (this.#sim.options.stopsAfterFailure) await etcd.stop().catch(() => {});
      return this.#failed(process, error);
    });
  }

  #stopped(process: ProcessLifetime): void {
    if (this.#process !== process) return;
    this.#sim.trace(this.name, () => 'has stopped');
    this.#end(false);
    this.life = 'down';
  }

  /** Called if the process exits because of a fatal error. */
  #failed(process: ProcessLifetime, error: Error): void {
    if (this.#process !== process) return;
    this.#sim.trace(this.name, () => `exits with an error: ${error.message}`);
    // as in etcd, a joining member gives up if no other member answers
    const isAlone = error.message.includes('could not retrieve cluster information');
    const expected = this.disk.mayFail || isAlone || error instanceof MemberRemovedError;
    this.#end(false);
    this.life = 'failed';
    this.error = error;
    if (!expected) this.#sim.fail({ kind: 'member-failed', timeMs: this.#sim.nowMs, place: this.place, error });
  }

  #end(silent: boolean): void {
    this.#process?.end();
    this.#process = undefined;
    this.#transport?.ended(silent);
    this.#transport = undefined;
    if (this.#server !== undefined) this.#sim.servers.delete(this.place);
    if (!silent) this.#server?.ended();
    this.#server = undefined;
    this.etcd = undefined;
    this.view = undefined;
    this.#stateMachine = undefined;
  }

  #platform(process: ProcessLifetime): MemberPlatform {
    const { place } = this;
    const { seed, options } = this.#sim;
    const { decorate } = options;
    const clock = this.clock.of(process);
    const random = randomStream(seed, `member/${place}/${this.starts}`);
    const backend = this.#store.of(process);
    const platform: MemberPlatform = {
      clock,
      random,
      openRaft: (raftOptions) => this.#openRaft(raftOptions, process, clock, random),
      openBackend: async () => {
        await this.disk.pass(process, 'name');
        return decorate?.backend?.(backend, place) ?? backend;
      },
      passwords: simPasswords,
      callPeer: () => peerCalls(this.#sim.network, place, process),
      serve: (serverOptions) => {
        const server = new SimServer(this.#sim.network, process, serverOptions, () => this.#sim.servers.delete(place));
        this.#server = server;
        this.#sim.servers.set(place, server);
        return Promise.resolve(server);
      },
    };
    return decorate?.platform?.(platform, place) ?? platform;
  }

  #openRaft(
    raftOptions: RaftNodeOptions,
    process: ProcessLifetime,
    clock: MemberPlatform['clock'],
    random: MemberPlatform['random'],
  ): ReturnType<MemberPlatform['openRaft']> {
    this.id = raftOptions.id;
    if (raftOptions.stateMachine instanceof StoreStateMachine) this.#stateMachine = raftOptions.stateMachine;
    const disk = this.disk.of(process);
    return openRaftNode(raftOptions, {
      clock,
      random,
      disk: this.#sim.options.decorate?.disk?.(disk, this.place) ?? disk,
      segmentBytes: this.#sim.options.segmentBytes ?? smallSegmentBytes,
      startTransport: (transportOptions) => {
        const { network } = this.#sim;
        const transport = new SimTransport(network, this.place, process, transportOptions, (m) => this.#sent(m));
        this.#transport = transport;
        return Promise.resolve(transport);
      },
      wrapCore: (core) => this.#observed(core),
    });
  }

  #observed(core: RawNode): RawNodeApi {
    this.view = core.inspection;
    const { invariants } = this.#sim;
    if (invariants === undefined) return core;
    invariants.restarted(this.id);
    return observedCore(core, invariants, (error) => this.#violated(error));
  }

  #sent(message: Message): Message | undefined {
    const { decorate } = this.#sim.options;
    const sent = decorate?.message === undefined ? message : decorate.message(message, this.place);
    if (sent === false) return undefined;
    try {
      this.#sim.invariants?.sent(sent);
    } catch (error) {
      this.#violated(error as Error);
    }
    if (this.#sim.tracing) this.#sim.trace(this.name, () => messageText(sent));
    return sent;
  }

  #violated(error: Error): void {
    this.#sim.fail({ kind: 'invariant', timeMs: this.#sim.nowMs, place: this.place, error });
  }
}

const shortId = (id: string): string => id.slice(0, 4);

function messageText({ type, from, to, term, index, logTerm, entries, commit, reject, context }: Message): string {
  const parts = [`${shortId(from)}>${shortId(to)} ${type} t${term}`];
  if (index !== undefined) parts.push(`i${index}/${logTerm ?? '-'}`);
  if (entries !== undefined) parts.push(`+${entries.length}`);
  if (commit !== undefined) parts.push(`c${commit}`);
  if (reject === true) parts.push('rejected');
  if (context !== undefined) parts.push(context);
  return parts.join(' ');
}
