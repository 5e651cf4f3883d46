import pLimit from 'p-limit';
import { sleep, type Clock } from '../../base/clock.ts';
import type { KubeletReading } from './kubelet-reading.ts';
import { usageBetween, type NodeUsage } from './usage-between.ts';

export interface NodeReadingsOptions {
  /** fetches a reading from the node's kubelet. Rejects if the kubelet does not respond */
  readonly read: (node: string) => Promise<KubeletReading>;
  readonly clock: Clock;
}

/** How long a reading is reused. Autoscalers ask every 15 s, so they get a new one each time. */
const newForMs = 10_000;
/**
 * Usage is averaged over the interval between two readings. This is the longest such interval, because an average over
 * a longer one would not reflect the current usage.
 */
const windowMsMax = 60_000;
/**
 * Without a recent reading to compare with, we take two readings this far apart.
 * The interval must exceed 1 s, because a kubelet caches its response for 1 s.
 */
const firstWindowMs = 1_100;
/** How many kubelets are asked at a time. */
const readersMax = 32;
const nothing: NodeUsage = { node: undefined, containers: new Map() };

interface Known {
  readonly askedMs: number;
  /** the latest reading; undefined if the kubelet did not respond */
  readonly reading: KubeletReading | undefined;
  readonly usage: NodeUsage;
}

/**
 * The resource usage of nodes and their containers.
 * Kubelets are queried only on demand, so an idle cluster has no cost. The readings taken by four calls of `of`:
 *
 *     call at 0 s    two readings, 1.1 s apart
 *     call at 5 s    no reading, because the last one is new enough
 *     call at 20 s   one reading, compared with the last one
 *     call at 2 min  two readings again
 */
export class NodeReadings {
  readonly #options: NodeReadingsOptions;
  readonly #limit = pLimit(readersMax);
  readonly #known = new Map<string, Known>();
  readonly #running = new Map<string, Promise<NodeUsage>>();

  constructor(options: NodeReadingsOptions) {
    this.#options = options;
  }

  /** Returns the usage of these nodes. If a node's kubelet does not respond, its usage is empty. */
  async of(names: readonly string[]): Promise<ReadonlyMap<string, NodeUsage>> {
    this.#forgetOld();
    return new Map(await Promise.all(names.map(async (name) => [name, await this.#one(name)] as const)));
  }

  #one(name: string): Promise<NodeUsage> {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    const known = this.#known.get(name);
    if (known !== undefined && this.#options.clock.monotonicMs() - known.askedMs < newForMs) {
      return Promise.resolve(known.usage);
    }
    const asked = this.#ask(name, known).finally(() => this.#running.delete(name));
    this.#running.set(name, asked);
    return asked;
  }

  async #ask(name: string, known: Known | undefined): Promise<NodeUsage> {
    const { clock, read } = this.#options;
    const askedMs = clock.monotonicMs();
    try {
      let before = known?.reading;
      if (before === undefined) {
        before = await this.#limit(read, name);
        await sleep(firstWindowMs, clock);
      }
      const reading = await this.#limit(read, name);
      const usage = usageBetween(before, reading);
      this.#known.set(name, { askedMs, reading, usage });
      return usage;
    } catch {
      // Cache the failure. Without this entry, each request would wait for a dead kubelet.
      this.#known.set(name, { askedMs, reading: undefined, usage: nothing });
      return nothing;
    }
  }

  /** Drops readings that are too old to compare with. This also removes those of deleted nodes. */
  #forgetOld(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [name, { askedMs }] of this.#known) if (nowMs - askedMs > windowMsMax) this.#known.delete(name);
  }
}
