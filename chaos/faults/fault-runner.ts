import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { Sampler } from '../cluster/sampler.ts';
import { faultKindOf } from '../scenario/fault-kinds.ts';
import type { FaultName } from '../scenario/fault-kinds.ts';
import type { PlannedFault } from '../scenario/fault-plan.ts';
import { NotNowError } from './injector.ts';
import type { Injected } from './injector.ts';

export interface FaultRecord {
  readonly number: number;
  readonly fault: FaultName;
  readonly victims: readonly string[];
  readonly leaderHit: boolean;
  readonly detail: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** the cluster's wrong reaction, if any */
  readonly problem?: string;
}

export interface FaultRunnerOptions {
  readonly cluster: ChaosCluster;
  readonly sampler: Sampler;
  readonly inject: (planned: PlannedFault, victims: readonly string[]) => Promise<Injected>;
  /** ends the faults that last, and the plan */
  readonly signal?: AbortSignal;
  readonly nowMs: () => number;
  readonly onFault: (record: FaultRecord) => void;
  /** called if a planned fault was impossible at its time */
  readonly onSkipped: (planned: PlannedFault, reason: string) => void;
}

/** The most time that replicas get to recover before the next destructive fault. */
const recoveryMs = 20_000;

/** Runs the faults of a plan one by one, or two at a time if they overlap. It never destroys a majority permanently. */
export class FaultRunner {
  readonly records: FaultRecord[] = [];
  readonly #options: FaultRunnerOptions;
  readonly #struck = new Set<string>();
  /** those of them that cannot be part of a majority now */
  readonly #out = new Set<string>();
  #inFlight: Promise<void>[] = [];

  constructor(options: FaultRunnerOptions) {
    this.#options = options;
  }

  async run(plan: Iterable<PlannedFault>, untilMs: number): Promise<void> {
    const { nowMs, signal } = this.#options;
    for (const planned of plan) {
      const { hits, alone = hits === 'all' } = faultKindOf(planned.fault);
      if (alone || !planned.overlaps || this.#inFlight.length > 1) await this.#quiet();
      await this.#sleep(planned.gapMs);
      if (signal?.aborted || nowMs() + planned.durationMs > untilMs) break;
      const strike = this.#strike(planned);
      this.#inFlight.push(strike);
      void strike.then(() => (this.#inFlight = this.#inFlight.filter((one) => one !== strike)));
      if (alone) await strike;
    }
    await this.#quiet();
  }

  async #sleep(ms: number): Promise<void> {
    if (ms > 0) await sleep(ms, systemClock, this.#options.signal).catch(() => {});
  }

  async #quiet(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  /** Chooses the targets. It skips replicas with a fault, and leaves a majority intact unless there is only one replica. */
  #victims({ fault, target, pick }: PlannedFault): readonly string[] {
    const { cluster, sampler } = this.#options;
    const { hits, soft } = faultKindOf(fault);
    if (hits === 'node') return this.#nodeAt(pick);
    const minority = Math.max(1, Math.floor((cluster.names.length - 1) / 2));
    if (hits === 'all') return this.#struck.size === 0 ? cluster.names : [];
    const room = soft === true ? 1 : minority - this.#out.size;
    const wanted = hits === 'minority' ? minority : 1;
    if (room < wanted) return [];
    const free = cluster.names.filter((name) => !this.#struck.has(name) && cluster.isRunning(name));
    const leader = sampler.leader;
    const others = cluster.names.length === 1 ? free : free.filter((name) => name !== leader);
    const first = target === 'leader' && leader !== undefined && free.includes(leader) ? [leader] : [];
    const at = Math.floor(pick * others.length);
    return [...first, ...others.slice(at), ...others.slice(0, at)].slice(0, wanted);
  }

  /** Chooses one node, so that another one can take its pods. */
  #nodeAt(pick: number): readonly string[] {
    const { nodeNames } = this.#options.cluster;
    const name = nodeNames[Math.floor(pick * nodeNames.length)];
    return name === undefined || nodeNames.some((each) => this.#struck.has(each)) ? [] : [name];
  }

  async #strike(planned: PlannedFault): Promise<void> {
    const { cluster, sampler, inject, nowMs, onFault, onSkipped, signal } = this.#options;
    await this.#untilAllServe();
    if (signal?.aborted && this.records.length > 0) return;
    const victims = this.#victims(planned);
    if (victims.length === 0) {
      onSkipped(planned, 'it would leave no majority');
      return;
    }
    for (const victim of victims) this.#struck.add(victim);
    if (faultKindOf(planned.fault).soft !== true) for (const victim of victims) this.#out.add(victim);
    const leaderHit = victims.includes(sampler.leader ?? '');
    const fromMs = nowMs();
    try {
      const injected = await inject(planned, victims);
      await this.#sleep(planned.durationMs - (nowMs() - fromMs));
      const problem = await injected.heal();
      const { number, fault } = planned;
      const { detail } = injected;
      const record = { number, fault, victims, leaderHit, detail, fromMs, toMs: nowMs(), ...(problem && { problem }) };
      this.records.push(record);
      onFault(record);
    } catch (error) {
      if (error instanceof NotNowError) {
        onSkipped(planned, error.message);
        // a fault point may be set although its answer did not come
        for (const victim of victims.filter((name) => cluster.isExpectedDown(name))) {
          await cluster.kill(victim);
          cluster.start(victim);
        }
      } else {
        const { number, fault } = planned;
        const problem = `the fault could not be carried out: ${messageOf(error)}`;
        this.records.push({ number, fault, victims, leaderHit, detail: '', fromMs, toMs: nowMs(), problem });
      }
    } finally {
      for (const victim of victims) {
        this.#struck.delete(victim);
        this.#out.delete(victim);
      }
    }
  }

  /** Waits until ended processes work again, because a cluster survives only the loss of a minority. */
  async #untilAllServe(): Promise<void> {
    const { cluster, sampler, nowMs } = this.#options;
    const deadline = nowMs() + recoveryMs;
    const serves = (name: string): boolean => {
      const role = sampler.roleOf(name);
      return this.#struck.has(name) || role === 'leader' || role === 'follower';
    };
    while (!cluster.names.every(serves) && nowMs() < deadline) await sleep(50);
  }
}
