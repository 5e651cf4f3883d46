import { Counts } from '../../../base/metrics/metrics-text.ts';
import { capitalized } from '../../../base/text/capitalized.ts';
import type { PodStatus } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import type { CriClient } from '../../cri/client.ts';
import type { ProbeRunner } from '../probes/probe-runner.ts';
import type { ProbeOutcome } from '../probes/probe-outcome.ts';

export interface OperationCounts {
  errors: number;
  readonly durations: DurationHistogram;
}

const containerTypes = [
  ['container', 'containerStatuses'],
  ['init_container', 'initContainerStatuses'],
  ['ephemeral_container', 'ephemeralContainerStatuses'],
] as const;

/** Returns a CRI method's name as in Kubernetes' kubelet metrics, such as `list_podsandbox` for `ListPodSandbox`. */
const operationName = (method: string): string =>
  method
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .toLowerCase()
    .replace('pod_sandbox', 'podsandbox');

const probeResult = ({ success, isError }: ProbeOutcome): string =>
  isError ? 'unknown' : success ? 'successful' : 'failed';

/** Counts the kubelet's actions since its start, for its metrics. */
export class KubeletActivity {
  readonly operations = new Map<string, OperationCounts>();
  /** the probe counters of each pod, by its UID. The pod's worker deletes them when it cleans up after the pod */
  readonly probes = new Map<string, Counts>();
  readonly terminations = new Counts();
  /** how long each relist (a listing of all pods in the runtime) takes, and the intervals between relists */
  readonly relists = new DurationHistogram();
  readonly relistIntervals = new DurationHistogram();
  /** the duration of pod worker steps */
  readonly podSteps = new DurationHistogram();
  /** the time from when the kubelet first saw a pod until the pod was running */
  readonly podStarts = new DurationHistogram();
  #relistedMs: number | undefined;
  /** the number of evictions for each eviction signal, such as `memory.available` */
  readonly evictions = new Counts();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  relisted(startedMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.relists.observe(nowMs - startedMs);
    if (this.#relistedMs !== undefined) this.relistIntervals.observe(nowMs - this.#relistedMs);
    this.#relistedMs = nowMs;
  }

  evicted(signal: string): void {
    this.evictions.add({ eviction_signal: signal });
  }

  /** Counts the containers that are terminated in the pod's new status but not in its previous status. */
  reported(before: PodStatus | undefined, now: PodStatus): void {
    for (const [type, field] of containerTypes) {
      for (const { name, state } of now[field] ?? []) {
        if (!state?.terminated || before?.[field]?.find((each) => each.name === name)?.state?.terminated) continue;
        const { exitCode, reason = '' } = state.terminated;
        this.terminations.add({ container_type: type, exit_code: String(exitCode), reason });
      }
    }
  }

  /** Wraps a CRI client, to record the durations and errors of its calls. */
  watchRuntime(cri: CriClient): CriClient {
    return {
      endpoint: cri.endpoint,
      events: (signal) => cri.events(signal),
      close: () => cri.close(),
      call: async (method, request, options) => {
        const startedMs = this.#clock.monotonicMs();
        const counts = this.#operation(operationName(method));
        try {
          return await cri.call(method, request, options);
        } catch (error) {
          counts.errors++;
          throw error;
        } finally {
          counts.durations.observe(this.#clock.monotonicMs() - startedMs);
        }
      },
    };
  }

  #operation(name: string): OperationCounts {
    const known = this.operations.get(name);
    if (known) return known;
    const counts = { errors: 0, durations: new DurationHistogram() };
    this.operations.set(name, counts);
    return counts;
  }

  /** Wraps a probe runner, to count the results of its probes. */
  watchProbes(run: ProbeRunner): ProbeRunner {
    return async (probe, target, kind) => {
      const { name = '', namespace = '', uid = '' } = target.pod.metadata ?? {};
      // look up the counters before the probe runs, so that a slow probe cannot recreate those of a removed pod
      const counts = this.probes.getOrInsertComputed(uid, () => new Counts());
      const outcome = await run(probe, target, kind);
      counts.add({
        container: target.container.name,
        namespace,
        pod: name,
        pod_uid: uid,
        probe_type: capitalized(kind),
        result: probeResult(outcome),
      });
      return outcome;
    };
  }
}
