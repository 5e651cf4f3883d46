import { type Clock, systemClock } from '../clock.ts';

export interface FlowLimits {
  /** DNS clients use a new port for each query, so flows pile up */
  readonly flowsMax: number;
  /** a flow ends after this long without a datagram in either direction */
  readonly idleMs: number;
}

/** The flows of a UDP proxy, by client. Closes idle flows, and the least recently used one if the table is full. */
export class FlowTable<Flow extends { close(): void }> {
  readonly #limits: FlowLimits;
  readonly #clock: Clock;
  /** sorted by `usedMs` */
  readonly #entries = new Map<string, { readonly flow: Flow; usedMs: number }>();
  /** a timer runs only while the table has flows */
  #cancelTimer = (): void => {};

  constructor(limits: FlowLimits, clock: Clock = systemClock) {
    this.#limits = limits;
    this.#clock = clock;
  }

  /** Returns the client's flow, and restarts its idle time. Call it for each datagram, including replies. */
  use(client: string): Flow | undefined {
    const entry = this.#entries.get(client);
    if (entry === undefined) return undefined;
    entry.usedMs = this.#clock.monotonicMs();
    this.#entries.delete(client);
    this.#entries.set(client, entry);
    return entry.flow;
  }

  /** Adds the flow of a client that has none. */
  add(client: string, flow: Flow): Flow {
    if (this.#entries.size >= this.#limits.flowsMax) {
      const [idlest, entry] = this.#entries.entries().next().value!;
      this.end(idlest, entry.flow);
    }
    this.#entries.set(client, { flow, usedMs: this.#clock.monotonicMs() });
    if (this.#entries.size === 1) this.#endIdle();
    return flow;
  }

  /** Closes and removes the flow, unless it has already ended. */
  end(client: string, flow: Flow): void {
    if (this.#entries.get(client)?.flow !== flow) return;
    this.#entries.delete(client);
    if (this.#entries.size === 0) this.#cancelTimer();
    flow.close();
  }

  endAll(matches: (flow: Flow) => boolean = () => true): void {
    for (const [client, { flow }] of this.#entries) if (matches(flow)) this.end(client, flow);
  }

  #endIdle(): void {
    for (const [client, { flow, usedMs }] of this.#entries) {
      const leftMs = usedMs + this.#limits.idleMs - this.#clock.monotonicMs();
      if (leftMs > 0) {
        this.#cancelTimer = this.#clock.after(leftMs, () => this.#endIdle());
        return;
      }
      this.end(client, flow);
    }
  }
}
