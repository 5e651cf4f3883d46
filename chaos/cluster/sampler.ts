import { sleep } from '../../base/clock.ts';
import type { StatusResponse } from '../../wire/proto/etcd-types.ts';
import { StoreClient } from './store-client.ts';
import type { ChaosCluster } from './chaos-cluster.ts';

export type Role = 'leader' | 'follower' | 'no leader' | 'silent' | 'paused' | 'down';

/** A replica's state during a span of time. */
export interface Span {
  readonly fromMs: number;
  toMs: number;
  readonly role: Role;
  readonly term: number;
}

const periodMs = 150;
const askTimeoutMs = 600;

/** Continuously asks every replica for its role and term. */
export class Sampler {
  readonly spans = new Map<string, Span[]>();
  /** called if a process exits for a reason other than an injected fault */
  onEnd?: (replica: string) => void;
  readonly #cluster: ChaosCluster;
  readonly #nowMs: () => number;
  #stopped = false;
  #ended: Promise<unknown> = Promise.resolve();

  constructor(cluster: ChaosCluster, nowMs: () => number) {
    this.#cluster = cluster;
    this.#nowMs = nowMs;
  }

  start(): void {
    this.#ended = Promise.all(this.#cluster.names.map((name) => this.#follow(name)));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#ended;
  }

  /** Keeps only each replica's current span, and moves it to time 0. Call it when the run's clock is reset to zero. */
  forgetPast(): void {
    for (const [name, spans] of this.spans) this.spans.set(name, [{ ...spans.at(-1)!, fromMs: 0, toMs: 0 }]);
  }

  /** True if the replica knew a leader when it was last asked, and that answer arrived at or after `sinceMs`. */
  serves(name: string, sinceMs = 0): boolean {
    const last = this.spans.get(name)?.at(-1);
    return last !== undefined && last.toMs >= sinceMs && (last.role === 'leader' || last.role === 'follower');
  }

  /** The leader with the highest term. */
  get leader(): string | undefined {
    let found: { name: string; term: number } | undefined;
    for (const name of this.#cluster.names) {
      const span = this.spans.get(name)?.at(-1);
      if (span?.role === 'leader' && span.term > (found?.term ?? -1)) found = { name, term: span.term };
    }
    return found?.name;
  }

  async #follow(name: string): Promise<void> {
    const { layout } = this.#cluster;
    const client = new StoreClient(layout, this.#cluster.place(name));
    while (!this.#stopped) {
      const state = this.#cluster.stateOf(name);
      if (state === 'running') await this.#ask(name, client);
      else this.#note(name, state === 'paused' ? 'paused' : 'down', 0);
      if (state === 'stopped' && !this.#cluster.isExpectedDown(name)) this.onEnd?.(name);
      await sleep(periodMs);
    }
    client.close();
  }

  async #ask(name: string, client: StoreClient): Promise<void> {
    try {
      const { header, leader } = await client.call<StatusResponse>('Maintenance/Status', {}, askTimeoutMs);
      const term = header?.raftTerm ?? 0;
      if (leader === 0n) this.#note(name, 'no leader', term);
      else this.#note(name, leader === header?.memberId ? 'leader' : 'follower', term);
    } catch {
      const state = this.#cluster.stateOf(name);
      this.#note(name, state === 'running' ? 'silent' : state === 'paused' ? 'paused' : 'down', 0);
    }
  }

  #note(name: string, role: Role, term: number): void {
    const nowMs = this.#nowMs();
    const spans = this.spans.getOrInsert(name, []);
    const last = spans.at(-1);
    if (last !== undefined) last.toMs = nowMs;
    if (last?.role !== role || last.term !== term) spans.push({ fromMs: nowMs, toMs: nowMs, role, term });
  }
}
