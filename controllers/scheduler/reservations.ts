import { messageOf } from '../../client/api-errors.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { NodeInfo, PodInfo } from './framework.ts';

/**
 * The reservation that a plugin holds for a pod between the choice of its node and the binding.
 * The scheduler calls `permit`, `preBind` and `bound` in this order, or `unreserve` if a step fails.
 * `signal` aborts if the pod or the node is deleted, the pod is preempted, or the scheduler stops.
 */
export interface Reservation {
  /** Resolves once the pod may be bound, and rejects if it may not. */
  permit?(signal: AbortSignal): Promise<void>;
  /** makes the API writes that must precede the binding, such as binding the pod's claims */
  preBind?(signal: AbortSignal): Promise<void>;
  bound?(): void;
  /** releases the reservation, because the pod will not be bound to the node */
  unreserve?(): void | Promise<void>;
}

export interface ReservePlugin {
  readonly name: string;
  /**
   * Reserves resources for the pod on the node, before the next pod is scheduled. Returns undefined if the pod needs
   * nothing, and throws if the node no longer has the resources.
   */
  reserve(pod: PodInfo, node: NodeInfo): Reservation | undefined;
}

/** kube-scheduler's maximum wait in the permit phase */
const permitMsMax = 15 * 60_000;

/** The reservations of all plugins for a pod on a node. */
export class Reservations {
  readonly node: string;
  readonly #held: readonly Reservation[];
  readonly #abort = new AbortController();
  readonly #clock: Clock;
  readonly #log: Log;
  #isPrepared = false;

  private constructor(node: string, held: readonly Reservation[], clock: Clock, log: Log) {
    this.node = node;
    this.#held = held;
    this.#clock = clock;
    this.#log = log;
  }

  /** Returns undefined if no plugin reserves anything, so that the pod can be bound at once. */
  static make(
    plugins: readonly ReservePlugin[],
    pod: PodInfo,
    node: NodeInfo,
    clock: Clock,
    log: Log,
  ): Reservations | undefined {
    const held: Reservation[] = [];
    try {
      for (const plugin of plugins) {
        const reservation = plugin.reserve(pod, node);
        if (reservation) held.push(reservation);
      }
    } catch (error) {
      void new Reservations(node.name, held, clock, log).unreserve();
      throw error;
    }
    return held.length === 0 ? undefined : new Reservations(node.name, held, clock, log);
  }

  /** Waits until all plugins permit the binding, then runs their `preBind` steps. */
  async prepare(): Promise<void> {
    const { signal } = this.#abort;
    const cancel = this.#clock.after(permitMsMax, () => this.cancel('timed out waiting for permission'));
    try {
      const refused = new Promise<never>((_, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      });
      refused.catch(() => {});
      await Promise.race([refused, Promise.all(this.#held.map((each) => Promise.resolve(each.permit?.(signal))))]);
    } finally {
      cancel();
    }
    for (const each of this.#held) await each.preBind?.(signal);
    signal.throwIfAborted();
    this.#isPrepared = true;
  }

  /** Makes `prepare` reject with `reason`. Returns false if `prepare` has already resolved. */
  cancel(reason: string): boolean {
    this.#abort.abort(new Error(reason));
    return !this.#isPrepared;
  }

  bound(): void {
    for (const each of this.#held) each.bound?.();
  }

  /** Releases all reservations. In-memory state is freed at once; the promise waits for the remaining cleanup. */
  async unreserve(): Promise<void> {
    const giveBack = async (each: Reservation): Promise<void> => {
      try {
        await each.unreserve?.();
      } catch (error) {
        this.#log.warn({ error: messageOf(error) }, 'could not release the reservation of a pod');
      }
    };
    await Promise.all([...this.#held].reverse().map(giveBack));
  }
}
