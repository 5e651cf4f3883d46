import { asError } from '../../base/message-of.ts';
import type { Random } from '../../base/random.ts';
import { RaftInvariants } from '../../raft/core/testing/invariants.ts';
import { EventQueue } from './event-queue.ts';
import { assertDrains, drainMicrotasks } from './microtasks.ts';
import { Cluster } from './sim-cluster.ts';
import { NetworkClient } from './sim-client.ts';
import { SimNetwork } from './sim-network.ts';
import { randomStream } from './sim-random.ts';
import type { SimServer } from './sim-server.ts';
import type { Place, SimClient, SimFailure, Simulator, SimulatorOptions } from './types.ts';

/** About one run in this many, chosen by its seed, serializes its messages as a real network would require. */
const encodeOneIn = 8;
/** Each run picks one as the maximum delay of an event loop turn. A long delay puts several events into one turn. */
const turnUsChoices = [0, 0, 300, 3_000] as const;

const framesUntraced = 3;

/** Implements the interface in types.ts. */
export class SeededSimulator implements Simulator {
  readonly seed: number;
  readonly options: SimulatorOptions;
  readonly queue = new EventQueue();
  readonly network: SimNetwork;
  readonly cluster: Cluster;
  readonly servers = new Map<Place, SimServer>();
  readonly invariants: RaftInvariants | undefined;
  readonly failures: SimFailure[] = [];
  readonly turnUsMax: number;
  readonly tracing: boolean;
  readonly #clients = new Map<string, NetworkClient>();
  readonly #onUnhandled = (error: unknown): void => {
    this.fail({ kind: 'unhandled', timeMs: this.nowMs, error: asError(error) });
  };

  constructor(options: SimulatorOptions) {
    const { seed } = options;
    this.seed = seed;
    this.options = options;
    this.tracing = options.trace !== undefined;
    const random = randomStream(seed, 'world');
    const encode = random.below(encodeOneIn) === 0;
    this.turnUsMax = turnUsChoices[random.below(turnUsChoices.length)]!;
    this.network = new SimNetwork(this.queue, seed, encode);
    this.invariants = options.invariants === false ? undefined : new RaftInvariants();
    this.cluster = new Cluster(this, options.members ?? 3);
  }

  get nowUs(): number {
    return this.queue.timeUs;
  }

  get nowMs(): number {
    return this.queue.timeUs / 1000;
  }

  get eventsRun(): number {
    return this.queue.eventsRun;
  }

  random(name: string): Random {
    return randomStream(this.seed, `own/${name}`);
  }

  after(delayMs: number, action: () => void): () => void {
    const event = this.queue.add(delayMs * 1000, undefined, action);
    return () => {
      event.action = undefined;
    };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  runFor(durationMs: number): boolean {
    const untilUs = this.queue.timeUs + Math.round(durationMs * 1000);
    return this.#watched(() => {
      while (this.failures.length === 0 && this.queue.step(untilUs)) drainMicrotasks();
      return this.failures.length === 0;
    });
  }

  runUntil(condition: () => boolean, limitMs: number): boolean {
    const untilUs = this.queue.timeUs + Math.round(limitMs * 1000);
    return this.#watched(() => {
      for (;;) {
        if (this.failures.length > 0) return false;
        if (condition()) return true;
        if (!this.queue.step(untilUs)) return false;
        drainMicrotasks();
      }
    });
  }

  step(): boolean {
    return this.#watched(() => {
      if (this.failures.length > 0) return false;
      const ran = this.queue.step(Infinity);
      drainMicrotasks();
      return ran;
    });
  }

  client(name: string): SimClient {
    return this.#clients.getOrInsertComputed(name, () => new NetworkClient(name, this.network, this.servers));
  }

  trace(who: string, what: () => string): void {
    this.options.trace?.(this.queue.timeUs, who, what());
  }

  fail(failure: SimFailure): void {
    this.trace('world', () => `${failure.kind}: ${failure.error.message}`);
    this.failures.push(failure);
  }

  /**
   * Checks that microtasks can be drained, and then calls `run`, which processes simulation events. An unhandled
   * rejection during `run` fails the simulation.
   */
  #watched(run: () => boolean): boolean {
    assertDrains();
    const { stackTraceLimit } = Error;
    // Errors are frequent here, and capturing stacks is most of their cost. Only a traced run keeps whole stacks
    if (!this.tracing) Error.stackTraceLimit = framesUntraced;
    process.on('unhandledRejection', this.#onUnhandled);
    try {
      return run();
    } finally {
      process.off('unhandledRejection', this.#onUnhandled);
      Error.stackTraceLimit = stackTraceLimit;
    }
  }
}

/** Creates a simulator with a cluster whose members have not started. */
export const createSimulator = (options: SimulatorOptions): Simulator => new SeededSimulator(options);
