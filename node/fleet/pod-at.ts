import { containerNamed } from '../../api/pods/containers.ts';
import { isSidecar, restartsOnExit } from '../../api/pods/restart-policy.ts';
import type { Container, Pod } from '../../api/types/core-v1.ts';
import { containerState, sandboxState } from '../cri/types.ts';
import type { ObservedContainer, ObservedPod } from '../kubelet/plan/observed-pod.ts';
import { reportedIps } from '../kubelet/status/pod-ips.ts';
import { deadlineExceeded, type Failure, type Waiting } from '../kubelet/plan/pod-record.ts';
import { backoffLeftMs, nextBackoff, restartDelayMsMax, type BackoffEntry } from '../kubelet/plan/restart-backoff.ts';
import { runsToCompletion } from '../kubelet/plan/runs-to-completion.ts';
import { simulationOf } from '../../api/pods/simulation.ts';
import { asStored } from '../../base/time/stored-times.ts';
import { argvOf, exitCodeSigkill, exitCodeStartError, simulatedProcess } from '../simulator/simulated-process.ts';
import type { SimulatedProcess } from '../simulator/simulated-process.ts';

/**
 * Computes a simulated pod's state from its spec, its start time and the current time, so no state needs to be stored:
 *
 *     sh -c "sleep 5; exit 1", started at 0 s    →  at 3 s it runs; at 5 s it has restarted once; at 12 s it waits until 20 s
 */
export interface PodMoment {
  readonly observed: ObservedPod;
  /** by container name */
  readonly restarts: ReadonlyMap<string, BackoffEntry>;
  readonly waiting: ReadonlyMap<string, Waiting>;
  /** the time of the pod's next state change; undefined if there is none */
  readonly nextMs: number | undefined;
  /** the time when the pod finished, i.e. all main containers ended for good, or an init container failed for good */
  readonly doneMs?: number | undefined;
}

interface Run {
  readonly attempt: number;
  readonly startedMs: number;
  readonly endedMs: number | undefined;
  readonly exitCode: number;
}

interface Runs {
  readonly last: Run;
  readonly previous: Run | undefined;
  /** set if the container waits for a restart */
  readonly backoff: BackoffEntry | undefined;
  readonly nextMs: number | undefined;
}

/** Computes the runs of a container until `nowMs`, and returns the last two. */
export function runsUntil(
  { exit }: Pick<SimulatedProcess, 'exit'>,
  restarts: (exitCode: number) => boolean,
  fromMs: number,
  nowMs: number,
): Runs {
  let backoff: BackoffEntry | undefined;
  let previous: Run | undefined;
  for (let attempt = 0, startedMs = fromMs; ; attempt++) {
    const endMs = exit && startedMs + exit.afterMs;
    if (exit === undefined || endMs === undefined || endMs > nowMs) {
      const last = { attempt, startedMs, endedMs: undefined, exitCode: 0 };
      return { last, previous, backoff: undefined, nextMs: endMs };
    }
    const last: Run = { attempt, startedMs, endedMs: endMs, exitCode: exit.code };
    if (!restarts(exit.code)) return { last, previous, backoff: undefined, nextMs: undefined };
    const againMs = endMs + backoffLeftMs(backoff, endMs, endMs);
    if (againMs > nowMs) return { last, previous, backoff, nextMs: againMs };
    backoff = nextBackoff(backoff, againMs, restartDelayMsMax, endMs);
    previous = last;
    startedMs = againMs;
  }
}

export function processOf(pod: Pod, container: Container): SimulatedProcess {
  const process = simulatedProcess(
    argvOf(container, container.image ?? ''),
    simulationOf(pod.metadata?.annotations ?? {}, container.name),
    runsToCompletion(pod, container),
  );
  return process.startFails ? { ...process, exit: { code: exitCodeStartError, afterMs: 0 } } : process;
}

const idOf = (pod: Pod, index: number, attempt: number): string =>
  [pod.metadata?.uid?.replaceAll('-', '') ?? '', index, attempt]
    .map((part) => part.toString(16).padStart(8, '0'))
    .join('');

function observedRun(pod: Pod, container: Container, index: number, run: Run): ObservedContainer {
  const isOver = run.endedMs !== undefined;
  return {
    id: idOf(pod, index, run.attempt),
    sandboxId: idOf(pod, 0, 0),
    metadata: { name: container.name, attempt: run.attempt },
    state: isOver ? containerState.exited : containerState.running,
    createdAt: run.startedMs * 1e6,
    startedAt: run.startedMs * 1e6,
    finishedAt: (run.endedMs ?? 0) * 1e6,
    exitCode: run.exitCode,
    image: { image: container.image ?? '' },
    imageRef: container.image ?? '',
    reason: '',
    message: '',
    labels: {},
    annotations: {},
    logPath: '',
  };
}

const pullFailed: Waiting = {
  reason: 'ImagePullBackOff',
  message: 'the annotation kuorum.dev/simulate sets pull=fail',
  retryAtMs: Infinity,
};

/** Returns the state at `nowMs` of a pod that started at `startedMs`. `ips` are the addresses of its sandbox. */
export function podAt(pod: Pod, startedMs: number, nowMs: number, ips: readonly string[]): PodMoment {
  const containers: ObservedContainer[] = [];
  const restarts = new Map<string, BackoffEntry>();
  const waiting = new Map<string, Waiting>();
  const next: number[] = [];
  /** the exit times of the containers that do not restart */
  const ends = new Map<Container, number>();
  let index = 0;
  /** Records the container's runs from `fromMs` on. Returns the exit time if its last run succeeded. */
  const simulate = (container: Container, fromMs: number): number | undefined => {
    index++;
    if (simulationOf(pod.metadata?.annotations ?? {}, container.name)['pull'] === 'fail') {
      waiting.set(container.name, pullFailed);
      return undefined;
    }
    const isInit = pod.spec?.initContainers?.includes(container) === true && !isSidecar(container);
    const again = (code: number): boolean => !(isInit && code === 0) && restartsOnExit(container, pod.spec, code);
    const runs = runsUntil(processOf(pod, container), again, fromMs, nowMs);
    for (const run of [runs.last, runs.previous]) if (run) containers.push(observedRun(pod, container, index, run));
    if (runs.backoff) restarts.set(container.name, runs.backoff);
    if (runs.nextMs !== undefined) next.push(runs.nextMs);
    else if (runs.last.endedMs !== undefined) ends.set(container, runs.last.endedMs);
    return runs.last.exitCode === 0 ? runs.last.endedMs : undefined;
  };
  let fromMs: number | undefined = startedMs;
  let awaited = pod.spec?.containers ?? [];
  for (const container of pod.spec?.initContainers ?? []) {
    const endedMs: number | undefined = simulate(container, fromMs);
    if (isSidecar(container)) continue;
    fromMs = endedMs;
    if (fromMs !== undefined) continue;
    awaited = [container];
    break;
  }
  if (fromMs !== undefined) for (const container of pod.spec?.containers ?? []) simulate(container, fromMs);
  const sandbox = {
    id: idOf(pod, 0, 0),
    metadata: { name: pod.metadata?.name ?? '', namespace: '', uid: pod.metadata?.uid ?? '', attempt: 0 },
    state: sandboxState.ready,
    createdAt: startedMs * 1e6,
    network: { ip: ips[0] ?? '', additionalIps: ips.slice(1).map((ip) => ({ ip })) },
    labels: {},
    annotations: {},
  };
  const nextMs = next.length > 0 ? Math.min(...next) : undefined;
  const lastMs = Math.max(...awaited.map((container) => ends.get(container) ?? Infinity));
  const doneMs = Number.isFinite(lastMs) ? lastMs : undefined;
  return { observed: { sandboxes: [sandbox], containers }, restarts, waiting, nextMs, doneMs };
}

/** Returns when a pod gets SIGTERM (`toldMs`) and SIGKILL (`killedMs`). Both are Infinity unless it is deleted. */
function stopTimes(
  { metadata }: Pod,
  nowMs: number,
  correct = asStored,
): { readonly toldMs: number; readonly killedMs: number } {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metadata ?? {};
  if (deletionTimestamp === undefined) return { toldMs: Infinity, killedMs: Infinity };
  const graceMs = deletionGracePeriodSeconds * 1000;
  const deletedMs = correct('deletion', Date.parse(deletionTimestamp) - graceMs);
  return { toldMs: Math.min(nowMs, deletedMs), killedMs: deletedMs + graceMs };
}

/** Returns the pod after SIGTERM and SIGKILL have ended its containers. `endMs` is when the last one exits. */
export function podAfterStop(
  pod: Pod,
  { observed }: PodMoment,
  toldMs: number,
  killedMs: number,
): ObservedPod & { endMs: number } {
  const ends = observed.containers.map((container) => {
    if (container.state !== containerState.running) return container;
    const definition = containerNamed(pod, container.metadata.name);
    const { exit, termCode, termAfterMs = 0 }: Partial<SimulatedProcess> = definition ? processOf(pod, definition) : {};
    const obeys = termCode !== undefined && toldMs + termAfterMs <= killedMs;
    const endMs = obeys ? toldMs + termAfterMs : killedMs;
    const ownEndMs = Math.round(container.startedAt / 1e6) + (exit?.afterMs ?? Infinity);
    if (exit !== undefined && ownEndMs <= endMs)
      return { ...container, state: containerState.exited, finishedAt: ownEndMs * 1e6, exitCode: exit.code };
    return {
      ...container,
      state: containerState.exited,
      finishedAt: endMs * 1e6,
      exitCode: obeys ? termCode : exitCodeSigkill,
    };
  });
  const endMs = Math.max(toldMs, ...ends.map(({ finishedAt }) => finishedAt / 1e6));
  return { sandboxes: [], containers: ends, endMs };
}

export interface PodState extends PodMoment {
  /** true if all its containers have ended and none will restart */
  readonly hasEnded: boolean;
  readonly failure?: Failure | undefined;
}

/** Like `podAt`, but also stops the pod when it is deleted, passes its deadline, or its main containers have ended. */
export function podStateAt(
  pod: Pod,
  startedMs: number,
  nowMs: number,
  ips: readonly string[],
  correct = asStored,
): PodState {
  const { activeDeadlineSeconds = Infinity, terminationGracePeriodSeconds = 30 } = pod.spec ?? {};
  const deadlineMs = startedMs + activeDeadlineSeconds * 1000;
  const deletion = stopTimes(pod, nowMs, correct);
  const unstopped = podAt(pod, startedMs, nowMs, ips);
  const ownStopMs = Math.min(deadlineMs, unstopped.doneMs ?? Infinity);
  const toldMs = Math.min(ownStopMs, deletion.toldMs);
  if (toldMs > nowMs) {
    const nextMs = Math.min(toldMs, unstopped.nextMs ?? Infinity);
    return { ...unstopped, nextMs: nextMs === Infinity ? undefined : nextMs, hasEnded: false };
  }
  const moment = podAt(pod, startedMs, toldMs, ips);
  const killedMs = toldMs === ownStopMs ? toldMs + terminationGracePeriodSeconds * 1000 : Infinity;
  const { endMs, containers } = podAfterStop(pod, moment, toldMs, Math.min(killedMs, deletion.killedMs));
  if (endMs > nowMs) return { ...moment, nextMs: endMs, hasEnded: false };
  const sandboxes = deletion.toldMs === Infinity ? moment.observed.sandboxes : [];
  const failure = toldMs === deadlineMs ? deadlineExceeded : undefined;
  return { ...moment, observed: { sandboxes, containers }, nextMs: undefined, hasEnded: true, failure };
}

/** Returns a pod's state at `nowMs`, using the start time and addresses in its status. */
export function podNow(pod: Pod, nowMs: number): ObservedPod {
  const { startTime } = pod.status ?? {};
  if (startTime === undefined) return { sandboxes: [], containers: [] };
  return podStateAt(pod, Date.parse(startTime), nowMs, reportedIps(pod)).observed;
}
