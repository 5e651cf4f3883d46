import { allContainerStatuses } from '../../../api/pods/containers.ts';
import type { Probe } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { ProbeResults } from '../plan/pod-record.ts';
import type { ProbeRunner, ProbeTarget } from './probe-runner.ts';
import type { ProbeOutcome } from './probe-outcome.ts';
import { afterProbe, initialProbeState, probeKinds, startupFailed } from './probe-state.ts';
import type { ProbeKind, ProbeState } from './probe-state.ts';

export interface ProbeManagerOptions {
  readonly clock: Clock;
  readonly run: ProbeRunner;
  /** called when a container's probe results have changed */
  readonly changed: (podUid: string) => void;
  /** called when a probe fails, or succeeds with a warning */
  readonly failed: (target: ProbeTarget, kind: ProbeKind, outcome: ProbeOutcome) => void;
}

interface Worker {
  readonly kind: ProbeKind;
  readonly probe: Probe;
  state: ProbeState;
  cancel: () => void;
}
interface Watched {
  target: ProbeTarget;
  /** when the container started. Like all times here, it is on the monotonic clock */
  readonly startedMs: number;
  readonly workers: Partial<Record<ProbeKind, Worker>>;
}

/**
 * Kubernetes first probes a container about a second after its start; this kubelet may probe at once.
 * A probe in that first second counts if it succeeds, and is retried silently if it fails.
 */
const earlyMs = 1000;
/** A tolerance for timers, which may fire up to this much too early. */
const slackMs = 50;

const periodMsOf = ({ periodSeconds = 10 }: Probe): number => periodSeconds * 1000;

/**
 * Returns the time from which probe failures count: after the initial delay or, without one, after one period.
 * Kubernetes allows about the same time, because its probe timers start with the pod, not with the container.
 */
const failuresCountFromMs = (probe: Probe, startedMs: number): number =>
  startedMs + ((probe.initialDelaySeconds ?? 0) * 1000 || periodMsOf(probe));

const firstMsOf = ({ kind, probe }: Worker, startedMs: number): number =>
  kind === 'liveness' ? failuresCountFromMs(probe, startedMs) : startedMs + (probe.initialDelaySeconds ?? 0) * 1000;

/** Runs the probes of running containers, each with its own period. */
export class ProbeManager {
  readonly #options: ProbeManagerOptions;
  readonly #watched = new Map<string, Watched>();

  constructor(options: ProbeManagerOptions) {
    this.#options = options;
  }

  /** Returns a container's probe results. A probe that the container does not define counts as successful. */
  results(containerId: string): ProbeResults {
    const workers = this.#watched.get(containerId)?.workers;
    if (workers === undefined) return { started: false, ready: false, live: true };
    const { startup, liveness, readiness } = workers;
    const started = startup?.state.ok ?? true;
    const startable = !startup || !startupFailed(startup.state, startup.probe);
    return {
      started,
      ready: started && (readiness?.state.ok ?? true),
      live: startable && (liveness?.state.ok ?? true),
    };
  }

  /**
   * Starts the probes of a running container, unless they run already.
   * A container that an earlier kubelet reported as ready starts out as ready.
   */
  watch(target: ProbeTarget, startedAtMs: number): void {
    const known = this.#watched.get(target.containerId);
    if (known) {
      known.target = target;
      return;
    }
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs() - Math.max(0, clock.nowMs() - startedAtMs);
    const watched: Watched = { target, startedMs, workers: {} };
    this.#watched.set(target.containerId, watched);
    const earlier = allContainerStatuses(target.pod).find(({ containerID }) =>
      containerID?.endsWith(`//${target.containerId}`),
    );
    const wasOk = { startup: earlier?.started === true, readiness: earlier?.ready === true, liveness: true };
    for (const kind of probeKinds) {
      const probe = target.container[`${kind}Probe`];
      if (probe === undefined) continue;
      const worker: Worker = { kind, probe, state: initialProbeState(kind), cancel: () => {} };
      if (wasOk[kind]) worker.state = { ...worker.state, ok: true };
      watched.workers[kind] = worker;
      this.#schedule(watched, worker, firstMsOf(worker, startedMs));
    }
  }

  forget(containerId: string): void {
    const watched = this.#watched.get(containerId);
    this.#watched.delete(containerId);
    for (const worker of Object.values(watched?.workers ?? {})) worker.cancel();
  }

  stop(): void {
    for (const id of this.#watched.keys()) this.forget(id);
  }

  #schedule(watched: Watched, worker: Worker, atMs: number): void {
    const { clock } = this.#options;
    worker.cancel();
    worker.cancel = clock.after(Math.max(0, atMs - clock.monotonicMs()), () => void this.#tick(watched, worker));
  }

  async #tick(watched: Watched, worker: Worker): Promise<void> {
    const { clock } = this.#options;
    const { target, workers, startedMs } = watched;
    const { kind, probe } = worker;
    // only readiness matters for a container that is being stopped
    const isStopping = target.pod.metadata?.deletionTimestamp !== undefined || !this.results(target.containerId).live;
    if (kind !== 'readiness' && isStopping) return;
    // Only the startup probe runs until it succeeds. After that, only the other probes run.
    if ((kind === 'startup') === (workers.startup?.state.ok ?? true)) return;
    const beganMs = clock.monotonicMs();
    await this.#probe(watched, worker, beganMs);
    if (this.#watched.get(target.containerId) !== watched) return;
    if (kind === 'startup' && worker.state.ok) {
      for (const other of [workers.liveness, workers.readiness]) {
        if (other) this.#schedule(watched, other, firstMsOf(other, startedMs));
      }
      return;
    }
    const isTooEarly = !worker.state.ok && beganMs < startedMs + earlyMs - slackMs;
    this.#schedule(watched, worker, beganMs + (isTooEarly ? earlyMs : periodMsOf(probe)));
  }

  async #probe(watched: Watched, worker: Worker, beganMs: number): Promise<void> {
    const { run, changed, failed } = this.#options;
    const { target, startedMs } = watched;
    const before = this.results(target.containerId);
    const outcome = await run(worker.probe, target, worker.kind).catch((error: unknown): ProbeOutcome => ({
      success: false,
      output: messageOf(error),
      isError: true,
    }));
    if (this.#watched.get(target.containerId) !== watched) return;
    const counts =
      outcome.success || (!outcome.isError && beganMs >= failuresCountFromMs(worker.probe, startedMs) - slackMs);
    if (counts) worker.state = afterProbe(worker.state, worker.probe, outcome.success);
    const isLateEnough = beganMs >= startedMs + earlyMs - slackMs;
    if (outcome.success ? outcome.output !== '' : outcome.isError || isLateEnough) failed(target, worker.kind, outcome);
    const after = this.results(target.containerId);
    const isChanged = (['started', 'ready', 'live'] as const).some((key) => before[key] !== after[key]);
    if (isChanged) changed(target.pod.metadata?.uid ?? '');
  }
}
