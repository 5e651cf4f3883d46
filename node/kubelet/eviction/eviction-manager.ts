import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { keyOf } from '../../../client/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import type { Failure } from '../plan/pod-record.ts';
import { graceMsOf } from '../plan/plan.ts';
import { allocatedPod } from '../plan/resize.ts';
import type { Summary } from '../stats/summary-types.ts';
import { evictionMessage, limitsStorage, storageExcess } from './eviction-messages.ts';
import { observationsOf, type Observations } from './observations.ts';
import { noEviction, planEviction, type EvictionState } from './plan-eviction.ts';
import { rankPods, type Candidate } from './rank-pods.ts';
import { signals, thresholdsOf, type PressureType, type Threshold } from './thresholds.ts';

export interface EvictionManagerOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: KubeletSettings;
  /** returns the resource usage of the node and its pods. Disk figures may be `maxAgeMs` old (default: a minute) */
  readonly usage: (maxAgeMs?: number) => Promise<Summary>;
  /** returns this node's pods that have not terminated */
  readonly pods: () => readonly Pod[];
  readonly evict: (pod: Pod, failure: Required<Failure>, signal: string) => void;
  readonly warn: (reason: string, message: string) => void;
  /** frees disk space by deleting unused data, and resolves when done */
  readonly freeDisk: () => Promise<void>;
  /** returns true if no process of the pod is left */
  readonly hasEnded: (pod: Pod) => boolean;
  /** called when the node's conditions have changed */
  readonly changed: () => void;
}

const hardEvictionGraceMs = 1000;
/** How long to wait for an evicted pod to terminate after its grace period, before the next eviction. */
const endMsMax = 30_000;
/** How often to measure disk usage while any pod has a storage limit. */
const storageMaxAgeMs = 10_000;

/** Keeps the node alive when memory, disk or process ids run short: it evicts one pod at a time. */
export class EvictionManager {
  readonly #options: EvictionManagerOptions;
  readonly #thresholds: readonly Threshold[];
  #state: EvictionState = noEviction;
  #pressures: ReadonlySet<PressureType> = new Set();
  #evicted: { readonly pod: Pod; readonly graceEndsMs: number } | undefined;

  /** Throws a ConfigurationError for invalid thresholds. */
  constructor(options: EvictionManagerOptions) {
    this.#options = options;
    this.#thresholds = thresholdsOf(options.settings);
  }

  /** The types of the node's pressure conditions that are True. */
  get pressures(): ReadonlySet<PressureType> {
    return this.#pressures;
  }

  async look(): Promise<void> {
    const { pods, usage } = this.#options;
    const active = pods();
    const measuresDisk = active.some(limitsStorage);
    if (this.#thresholds.length === 0 && !measuresDisk) return;
    const summary = await usage(measuresDisk ? storageMaxAgeMs : undefined);
    const candidates = active.map((pod): Candidate => ({
      pod: allocatedPod(pod), // a pending resize does not protect the pod
      stats: summary.pods.find(({ podRef }) => podRef.uid === pod.metadata?.uid),
    }));
    const observations = observationsOf(summary.node);
    const reclaim = this.#step(observations);
    if (this.#evictOverLimit(candidates) || reclaim === undefined) return;
    await this.#reclaim(reclaim, candidates, observations);
  }

  #step(observations: Observations): Threshold | undefined {
    const { clock, settings, changed } = this.#options;
    const step = planEviction({
      thresholds: this.#thresholds,
      observations,
      before: this.#state,
      nowMs: clock.monotonicMs(),
      transitionMs: settings.evictionPressureTransitionPeriod,
    });
    this.#state = step.state;
    const before = this.#pressures;
    this.#pressures = step.pressures;
    if (!isDeepStrictEqual(before, step.pressures)) changed();
    return step.reclaim;
  }

  /** Evicts pods that exceed their own ephemeral storage limits, regardless of the node's free resources. */
  #evictOverLimit(candidates: readonly Candidate[]): boolean {
    let evicted = false;
    for (const candidate of candidates) {
      const message = storageExcess(candidate);
      if (message === undefined) continue;
      const failure = { reason: 'Evicted', message, graceMs: hardEvictionGraceMs, isDisruption: false };
      this.#options.evict(candidate.pod, failure, 'ephemeral-storage');
      evicted = true;
    }
    return evicted;
  }

  #isEnding(): boolean {
    if (this.#evicted === undefined) return false;
    const { pod, graceEndsMs } = this.#evicted;
    return !this.#options.hasEnded(pod) && this.#options.clock.monotonicMs() - graceEndsMs < endMsMax;
  }

  async #reclaim(threshold: Threshold, candidates: readonly Candidate[], observations: Observations): Promise<void> {
    const { warn, freeDisk, usage, log, evict, settings } = this.#options;
    const { resource, condition } = signals[threshold.signal];
    if (this.#isEnding()) return; // wait: the last evicted pod may free enough when it ends
    warn('EvictionThresholdMet', `Attempting to reclaim ${resource}`);
    if (condition === 'DiskPressure') {
      await freeDisk().catch((error: unknown) => log.warn({ error: messageOf(error) }, 'could not free disk space'));
      if (this.#step(observationsOf((await usage()).node)) === undefined) return;
    }
    const others = candidates.filter(({ pod }) => pod.metadata?.uid !== this.#evicted?.pod.metadata?.uid);
    const [first] = rankPods(others, threshold.signal);
    if (first === undefined) {
      log.warn({ resource }, 'the node is low on a resource, and no pod can be evicted');
      return;
    }
    const graceMs = threshold.isSoft ? settings.evictionMaxPodGracePeriod * 1000 : hardEvictionGraceMs;
    log.warn({ pod: keyOf(first.pod), resource }, 'evicting a pod');
    const graceEndsMs = this.#options.clock.monotonicMs() + Math.min(graceMs, graceMsOf(first.pod));
    this.#evicted = { pod: first.pod, graceEndsMs };
    const message = evictionMessage(first, threshold, observations);
    evict(first.pod, { reason: 'Evicted', message, graceMs, isDisruption: true }, threshold.signal);
  }
}
