/**
 * The simulator's API, which the workload, the faults and the runner use.
 *
 * A `Simulator` is the run of one seed: a queue of events in virtual time, with a cluster, its network, disks and
 * clients. Nothing in it reads the machine's clock or random numbers. Promises in the code under test settle while an
 * event runs, so callers need no `await`:
 *
 *     const sim = createSimulator({ seed: 7, members: 3 });
 *     sim.cluster.startAll();
 *     sim.runFor(5_000);                       // five simulated seconds
 *     sim.cluster.crash(0);
 *
 * Call `run*` from a macro task (such as `setImmediate`), never inside a promise job: see microtasks.ts.
 *
 * Times are milliseconds of virtual time, with fractions down to microseconds.
 */
import type { Log } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';
import type { Disk } from '../../raft/runtime/disk/disk.ts';
import type { Inspection } from '../../raft/core/inspection.ts';
import type { Message, NodeId } from '../../raft/core/types.ts';
import type { NodeStatus } from '../../raft/runtime/types.ts';
import type { Backend } from '../../store/backend/backend.ts';
import type { EtcdMemberOptions } from '../../store/etcd/options/member-options.ts';
import type { MemberPlatform } from '../../store/etcd/member/member-platform.ts';
import type { EtcdMember } from '../../store/etcd/member/etcd-member.ts';

/** A member's index: 0, 1, 2, … in the order in which the members were added. */
export type Place = number;

export interface SimulatorOptions {
  /** an integer that determines the entire run */
  readonly seed: number;
  /** default 3 */
  readonly members?: number;
  /** overrides the members' options. The defaults are etcd's, except snapshotCount 200 and catchUpEntries 50 */
  readonly member?: Partial<EtcdMemberOptions>;
  /** the size of the log's segments; by default 4 KiB */
  readonly segmentBytes?: number;
  /** checks Raft's invariants after every call into a member's Raft core; default true */
  readonly invariants?: boolean;
  /** a member that fails runs its `stop` before it exits; by default it exits at once */
  readonly stopsAfterFailure?: boolean;
  /** no trace by default */
  readonly trace?: TraceSink;
  /** by default, the log goes into the trace if there is one */
  readonly log?: Log;
  /** hooks that wrap or replace parts of a member at each start, to inject a bug or a special disk */
  readonly decorate?: Decorators;
}

export interface Decorators {
  disk?(disk: Disk, place: Place): Disk;
  backend?(backend: Backend, place: Place): Backend;
  /** returns the message to send, or false to drop it */
  message?(message: Message, place: Place): Message | false;
  /** returns the platform that the member gets */
  platform?(platform: MemberPlatform, place: Place): MemberPlatform;
}

/** Receives a line of the trace: the time in microseconds, the source ('world', 'n1', 'c3', 'n1>n2') and the text. */
export type TraceSink = (timeUs: number, who: string, what: string) => void;

export interface Simulator {
  readonly seed: number;
  readonly nowMs: number;
  readonly nowUs: number;
  /**
   * returns a random number generator for the workload or the nemesis (the fault injector). Each part of the simulator
   * has its own generator, so drawing more numbers from this one changes nothing else
   */
  random(name: string): Random;
  /** runs `action` after the delay, even if members crash or pause. Returns a function that cancels it */
  after(delayMs: number, action: () => void): () => void;
  /** for workload code. The code that calls `run*` must not await it, because it resolves only during `run*` */
  sleep(delayMs: number): Promise<void>;
  /** runs the events of the next `durationMs`. At a failure it stops early and returns false */
  runFor(durationMs: number): boolean;
  /**
   * runs until `condition` is true, the simulator fails, or `limitMs` has passed. Returns true if the condition is true
   */
  runUntil(condition: () => boolean, limitMs: number): boolean;
  /** runs one event. Returns false if there is none, or if the simulator has failed */
  step(): boolean;
  readonly eventsRun: number;
  readonly cluster: SimCluster;
  readonly network: SimNetworkControl;
  /** returns a client with its own endpoint in the network */
  client(name: string): SimClient;
  /** writes a line to the trace. Without a trace, it does not call `what` */
  trace(who: string, what: () => string): void;
  /** ends the run with a violation */
  fail(failure: SimFailure): void;
  /** the first failure, and any others that the same event caused */
  readonly failures: readonly SimFailure[];
}

export interface SimFailure {
  /**
   * 'invariant': a Raft invariant is violated. 'member-failed': a member exited with an error although no injected
   * fault explains it
   */
  readonly kind: 'invariant' | 'member-failed' | 'unhandled' | 'check' | 'liveness';
  readonly timeMs: number;
  readonly place?: Place;
  readonly error: Error;
}

/**
 * A 'starting' member is opening its files. A 'failed' one has exited with `error`, and stays down until `start` is
 * called.
 */
export type MemberLife = 'down' | 'starting' | 'running' | 'stopping' | 'failed';

export interface SimMember {
  readonly place: Place;
  /** 16 hex digits */
  readonly id: NodeId;
  readonly name: string;
  readonly life: MemberLife;
  readonly paused: boolean;
  /** why the member is 'failed', or why its last start failed */
  readonly error: Error | undefined;
  /** a new object for each start; undefined while the member does not run */
  readonly etcd: EtcdMember | undefined;
  /** the current state of the Raft core; undefined if the member has no core running */
  readonly view: Inspection | undefined;
  readonly starts: number;
  readonly clock: SimClockControl;
  readonly disk: SimDiskControl;
  readonly status: NodeStatus | undefined;
}

export interface SimCluster {
  readonly members: readonly SimMember[];
  /** returns the running member that believes it is the leader and has the highest term. Paused members are ignored */
  leader(): SimMember | undefined;
  /** all running members */
  readonly running: readonly SimMember[];
  startAll(): void;
  /** starts a member from its disk. It does nothing unless the member is 'down' or 'failed' */
  start(place: Place): void;
  /** ends a member's process at once. By default it simulates a power failure, so unsynced data may be lost */
  crash(place: Place, options?: CrashOptions): void;
  /** stops a member as SIGTERM does; it is 'stopping', and then 'down' */
  stop(place: Place): void;
  /** like SIGSTOP; `resume` is like SIGCONT */
  pause(place: Place): void;
  resume(place: Place): void;
  /**
   * adds a member with an empty disk, configured to join the existing cluster. Returns its place, and does not start it
   */
  addMember(options?: Partial<EtcdMemberOptions>): Place;
  /** empties the disk of a member that is down */
  wipe(place: Place): void;
  /**
   * Returns the revisions of a running member's store, and a hash of its keys, leases, members, alarms and users.
   * If two members have the same appliedIndex, all fields must be equal. This reads the whole store.
   */
  stateOf(place: Place): StoreState | undefined;
}

export interface StoreState {
  readonly revision: number;
  readonly compactRevision: number;
  readonly appliedIndex: number;
  readonly hash: string;
}

export interface CrashOptions {
  /** 'process' is like kill -9: the page cache survives. 'power' (default) loses a random part of the unsynced data */
  readonly kind?: 'process' | 'power';
  /** random by default */
  readonly unsynced?: UnsyncedFate;
}

/**
 * How much unsynced data survives a power failure. 'lost': none; 'kept': all; 'torn': a prefix of random length;
 * 'scattered': random blocks.
 */
export type UnsyncedFate = 'lost' | 'kept' | 'torn' | 'scattered';

export interface SimClockControl {
  /** speeds up both the monotonic and the wall clock by `ppm` parts per million; 0 ends the fault */
  setDrift(ppm: number): void;
  /** changes only the wall clock */
  jump(byMs: number): void;
}

/** 'name' stands for the operations on file names: open, rename and remove. */
export type DiskOperation = 'read' | 'write' | 'sync' | 'name';

export interface SimDiskControl {
  /** multiplies the latency of each operation; 1 ends the fault */
  setSlowness(factor: number): void;
  /** for the next `forMs`, each sync takes at least `latencyMs` */
  slowSyncs(latencyMs: number, forMs: number): void;
  /** while true, all operations hang */
  setStuck(stuck: boolean): void;
  /** while true, writes fail with ENOSPC */
  setFull(full: boolean): void;
  /**
   * sets the chance that an operation fails; 0 ends the fault.
   * A member may exit after a disk error, so such an exit is not a violation
   */
  setErrors(chances: { readonly write?: number; readonly sync?: number; readonly read?: number }): void;
  /** sets the chance that a write is incomplete */
  setShortWrites(chance: number): void;
  /**
   * Runs `action` (such as a crash) during or right after the `count`-th operation of that kind from now on, because
   * durability bugs show at these moments. Only one trap can be set at a time. Returns a function that removes it.
   */
  trap(operation: DiskOperation, count: number, action: () => void): () => void;
  /** Flips one bit in a file of a member that is down. Returns the file's path, or undefined if no file matches. */
  flipBit(match?: RegExp): string | undefined;
  /** the files, for checks and tests */
  files(): readonly { readonly path: string; readonly size: number }[];
  /** true if the member may exit with an error, because its disk is damaged or has failed since its last start */
  readonly mayFail: boolean;
}

/** One end of a link: a member, or a client by its name. */
export type Endpoint = Place | string;

export interface LinkFaults {
  /** a frame's latency is this minimum plus a random delay, which averages `latencyMeanMs` but can be long */
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  /** the chance that a frame is lost and retransmitted, which delays it and all later frames by 200 ms or more */
  readonly loss: number;
  /** the chance, per frame, that the connection breaks */
  readonly breaks: number;
  /** the chance that a message arrives a second time, later and out of order */
  readonly duplicate: number;
  /** the chance that other messages overtake a message */
  readonly reorder: number;
  /** the chance that a message is lost for good, while its connection keeps working */
  readonly drop: number;
  /** a message above this size never arrives, nor does any later one on its connection, as with a wrong MTU */
  readonly messageBytesMax: number;
}

export interface SimNetworkControl {
  /** sets the faults of all links between members */
  setPeerFaults(faults: Partial<LinkFaults>): void;
  /** sets the faults of one direction of a link; undefined restores those set by `setPeerFaults` */
  setLinkFaults(from: Place, to: Place, faults: Partial<LinkFaults> | undefined): void;
  /** sets the faults of all links between clients and members */
  setClientFaults(faults: Partial<LinkFaults>): void;
  /** blocks one direction. Messages wait in buffers, and arrive late or are lost with their connection */
  block(from: Endpoint, to: Endpoint): void;
  unblock(from: Endpoint, to: Endpoint): void;
  /**
   * blocks all links between two groups, or with `oneWay` only those from the first to the second.
   * Endpoints in neither group still reach both
   */
  partition(a: readonly Endpoint[], b: readonly Endpoint[], options?: { readonly oneWay?: boolean }): void;
  /** holds all frames in one direction of a link for `forMs`, and then delivers them in order */
  clog(from: Place, to: Place, forMs: number): void;
  /** breaks the connections between two members, as a router can do; both notice */
  reset(a: Place, b: Place): void;
  /** sets the chance, per chunk, that a snapshot stream breaks */
  setSnapshotBreaks(chance: number): void;
  /** ends all blocks, clogs and faults */
  heal(): void;
  readonly messagesSent: number;
}

/** The error of a failed call. */
export interface SimCallError extends Error {
  /**
   * a gRPC code, see wire/grpc/server.ts: 14 (unavailable) for broken and refused connections, 4 for the client's
   * timeout
   */
  readonly code: number;
  /** false if the request certainly never reached a handler */
  readonly sent: boolean;
}

export interface CallOptions {
  /** default 10,000 */
  readonly timeoutMs?: number;
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface SimClient {
  readonly name: string;
  /**
   * Calls a method, as in `call(0, 'KV/Put', { key, value })`. Requests may omit fields; responses have all fields.
   * Rejects with a SimCallError. The promise settles within timeoutMs of virtual time.
   */
  call<Res = Record<string, unknown>>(
    place: Place,
    method: string,
    request: object,
    options?: CallOptions,
  ): Promise<Res>;
  /** opens a stream, such as 'Watch/Watch', 'Lease/LeaseKeepAlive' or 'Maintenance/Snapshot' */
  stream<Req, Res>(place: Place, method: string, handlers: StreamHandlers<Res>, options?: CallOptions): SimStream<Req>;
}

export interface StreamHandlers<Res> {
  onMessage(message: Res): void;
  /** called once, unless the client cancels. The error is undefined after a normal end */
  onEnd(error: SimCallError | undefined): void;
}

export interface SimStream<Req> {
  send(request: Req): void;
  /** half-closes the stream */
  end(): void;
  /** while false, the client reads nothing, so responses fill the server's send buffer */
  setReading(reading: boolean): void;
  cancel(): void;
}
