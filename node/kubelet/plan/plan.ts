import { isSidecar, restartPolicyOf, restartsOnExit } from '../../../api/pods/restart-policy.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { containerState, sandboxState } from '../../cri/types.ts';
import { finishedMsOf, isExited, isRunning, newestOf, specHashAnnotation, usableSandbox } from './observed-pod.ts';
import type { ObservedContainer, ObservedPod } from './observed-pod.ts';
import { finalStatusOfLost } from './lost-container.ts';
import { mountedVolumes } from './mounted-volumes.ts';
import { planEnd } from './plan-end.ts';
import type { PodRecord, ProbeResults } from './pod-record.ts';
import { resizeOf } from './resize.ts';
import { backoffLeftMs } from './restart-backoff.ts';
import { currentRound, isWorkOver, newestOfRound, roundOf } from './restart-round.ts';
import { specHash } from './spec-hash.ts';
import type { Action, Plan } from './actions.ts';

export interface PlanInput {
  readonly pod: Pod;
  readonly observed: ObservedPod;
  readonly record: Pick<
    PodRecord,
    | 'waiting'
    | 'restarts'
    | 'sandboxFailure'
    | 'startsAnew'
    | 'stoppedSandboxes'
    | 'hookFailures'
    | 'startHooks'
    | 'replaced'
    | 'resources'
    | 'podResources'
    | 'resizePending'
    | 'resizeFailure'
    | 'volumes'
    | 'mountFailure'
  >;
  readonly probes: (containerId: string) => ProbeResults;
  /** on the `elapsedMs` clock, like all times in a plan */
  readonly nowMs: number;
}

/** Returns the pod's grace period. A deleted pod gets at least a second, so that its preStop hooks run. */
export function graceMsOf({ metadata, spec }: Pod): number {
  const seconds = metadata?.deletionGracePeriodSeconds ?? spec?.terminationGracePeriodSeconds ?? 30;
  return Math.max(seconds, metadata?.deletionTimestamp === undefined ? 0 : 1) * 1000;
}

/** Returns true if an exited container must run again. */
export function restartsAfter(
  { pod, record }: Pick<PlanInput, 'pod'> & { readonly record: Pick<PodRecord, 'replaced'> },
  container: Container,
  { id, exitCode }: Pick<ObservedContainer, 'id' | 'exitCode'>,
): boolean {
  if (record.replaced.has(id)) return true;
  const isInit = pod.spec?.initContainers?.includes(container) ?? false;
  if (isInit && !isSidecar(container) && exitCode === 0) return false;
  return restartsOnExit(container, pod.spec, exitCode);
}

/** Returns true if an init container has succeeded. Exit code 0 does not count if the kubelet stopped it. */
export const hasCompleted = ({ replaced }: Pick<PodRecord, 'replaced'>, found: ObservedContainer): boolean =>
  isExited(found) && found.exitCode === 0 && !replaced.has(found.id);

interface Fault {
  readonly why: string;
  readonly graceMs: number;
}

class Planner {
  readonly actions: Action[] = [];
  wakeAtMs = Infinity;
  readonly #input: PlanInput;
  readonly #sandboxId: string;
  readonly #round: number;
  /** true while a postStart hook runs; later containers must not start until it ends */
  #waitsForHook = false;

  constructor(input: PlanInput, sandboxId: string, round: number) {
    this.#input = input;
    this.#sandboxId = sandboxId;
    this.#round = round;
  }

  here(container: Container): ObservedContainer | undefined {
    return newestOfRound(this.#input.observed, this.#round, container.name, this.#sandboxId);
  }

  /**
   * Starts a container, unless it must wait for a back-off or for another container's postStart hook. On a restart,
   * `after` is the container's previous run, which has exited.
   */
  start(container: Container, after?: ObservedContainer): void {
    const { observed, record, nowMs } = this.#input;
    if (this.#waitsForHook || finalStatusOfLost(this.#input, container)) return;
    const retryAtMs = record.waiting.get(container.name)?.retryAtMs ?? 0;
    const leftMs = after ? backoffLeftMs(record.restarts.get(container.name), finishedMsOf(after), nowMs) : 0;
    const atMs = Math.max(retryAtMs, nowMs + leftMs);
    if (atMs > nowMs) {
      this.wakeAtMs = Math.min(this.wakeAtMs, atMs);
      return;
    }
    const newest = newestOf(observed, container.name);
    this.actions.push({
      type: 'start-container',
      container,
      attempt: newest ? newest.metadata.attempt + 1 : 0,
      sandboxId: this.#sandboxId,
      round: this.#round,
      exitedMs: after && finishedMsOf(after),
    });
    this.#waitsForHook = container.lifecycle?.postStart !== undefined;
  }

  /** Starts an ephemeral container if it has never run, in this or an earlier sandbox. */
  startOnce(container: Container): void {
    const newest = newestOf(this.#input.observed, container.name);
    if (newest === undefined) this.start(container);
    else if (newest.state === containerState.created) this.#startAnew(container, newest);
  }

  /** Replaces a container that was created but not started, because the start failed or was interrupted. */
  #startAnew(container: Container, { id }: ObservedContainer): void {
    this.actions.push({ type: 'remove-container', id });
    this.start(container);
  }

  /** Returns true if a new image requires a restart. Init containers other than sidecars are never interrupted. */
  isChanged(container: Container, running: ObservedContainer): boolean {
    if (this.#input.pod.spec?.initContainers?.includes(container) && !isSidecar(container)) return false;
    const hash = running.annotations[specHashAnnotation];
    return hash !== undefined && hash !== specHash(container);
  }

  /** Returns the reason why a running container must stop, and its grace period; undefined if it can stay. */
  fault(container: Container, running: ObservedContainer): Fault | undefined {
    const { pod, record, probes } = this.#input;
    const graceMs = graceMsOf(pod);
    const isInit = pod.spec?.initContainers?.includes(container) ?? false;
    const what = `${isInit ? 'Init container' : 'Container'} ${container.name}`;
    if (this.isChanged(container, running)) return { why: `${what} definition changed, will be restarted`, graceMs };
    if (record.hookFailures.has(running.id)) return { why: 'FailedPostStartHook', graceMs };
    const { live, started } = probes(running.id);
    if (live) return undefined;
    const probe = started ? container.livenessProbe : container.startupProbe;
    const restarts = restartPolicyOf(container, pod.spec) !== 'Never';
    return {
      why: `${what} failed ${started ? 'liveness' : 'startup'} probe${restarts ? ', will be restarted' : ''}`,
      graceMs: probe?.terminationGracePeriodSeconds ? probe.terminationGracePeriodSeconds * 1000 : graceMs,
    };
  }

  /**
   * Starts or replaces a container if necessary. Returns true if it is running and may keep running. With `anywhere`,
   * it also looks for the container's last run in earlier sandboxes.
   */
  keepRunning(container: Container, anywhere = false): boolean {
    const { observed } = this.#input;
    const found = anywhere ? newestOfRound(observed, this.#round, container.name) : this.here(container);
    if (found === undefined) this.start(container);
    else if (found.state === containerState.created) this.#startAnew(container, found);
    else if (isExited(found)) {
      if (restartsAfter(this.#input, container, found)) this.start(container, found);
    } else return this.#keep(container, found);
    return false;
  }

  #resize(container: Container, { id }: ObservedContainer): void {
    const retryAtMs = this.#input.record.resizeFailure?.retryAtMs ?? 0;
    if (retryAtMs > this.#input.nowMs) this.wakeAtMs = Math.min(this.wakeAtMs, retryAtMs);
    else this.actions.push({ type: 'resize-container', id, container });
  }

  #keep(container: Container, found: ObservedContainer): boolean {
    const { record, pod } = this.#input;
    const resize = record.resizePending ? undefined : resizeOf(this.#input, container, found);
    const fault =
      this.fault(container, found) ??
      (resize === 'restart'
        ? { why: `Container ${container.name} resize requires restart`, graceMs: graceMsOf(pod) }
        : undefined);
    if (fault === undefined) {
      if (resize === 'update') this.#resize(container, found);
      const isStarting = record.startHooks.has(found.id);
      this.#waitsForHook ||= isStarting;
      return !isStarting;
    }
    this.actions.push({
      type: 'stop-container',
      id: found.id,
      name: container.name,
      ...fault,
      // With OnFailure, the stopped container must restart even if it exits with code 0 on SIGTERM.
      replaced:
        this.isChanged(container, found) ||
        resize === 'restart' ||
        restartPolicyOf(container, pod.spec) === 'OnFailure',
    });
    return false;
  }
}

/** Plans the init containers. Returns true when they are done and the main containers may run. */
function runInitContainers(planner: Planner, input: PlanInput, containersStarted: boolean): boolean {
  const all = input.pod.spec?.initContainers ?? [];
  // Initialization never goes back, even if an earlier sidecar has crashed or an earlier container was removed.
  const reached = containersStarted ? all.length : all.findLastIndex((each) => planner.here(each) !== undefined);
  for (const [i, container] of all.entries()) {
    const found = planner.here(container);
    if (isSidecar(container)) {
      const isUp = planner.keepRunning(container) && found !== undefined && input.probes(found.id).started;
      if (isUp || i < reached) continue;
      return false;
    }
    if (i < reached || (found && hasCompleted(input.record, found))) continue;
    planner.keepRunning(container);
    return false;
  }
  return true;
}

/** Removes old containers and sandboxes, but keeps each container's last two runs, which the pod status shows. */
function outdated(observed: ObservedPod): Action[] {
  const seen = new Map<string, number>();
  const actions: Action[] = [];
  for (const container of observed.containers) {
    const { name } = container.metadata;
    const count = (seen.get(name) ?? 0) + 1;
    seen.set(name, count);
    if (count > 2 && isExited(container)) actions.push({ type: 'remove-container', id: container.id });
  }
  const inUse = new Set(observed.containers.map(({ sandboxId }) => sandboxId));
  for (const { id, state } of observed.sandboxes.slice(1)) {
    if (state === sandboxState.notReady && !inUse.has(id)) actions.push({ type: 'remove-sandbox', id });
  }
  return actions;
}

const isOver = (input: PlanInput, round: number): boolean =>
  isWorkOver(input.pod, (container) => {
    const found = newestOfRound(input.observed, round, container.name);
    if (found === undefined) return finalStatusOfLost(input, container)?.state?.terminated?.exitCode;
    return isExited(found) && !restartsAfter(input, container, found) ? found.exitCode : undefined;
  });

const over: Plan = { actions: [], wakeAtMs: Infinity, finished: false, isOver: true };

/** Plans a new sandbox. The whole pod must stop first. */
function planSandbox(input: PlanInput, round: number): Plan {
  const { pod, observed, record, nowMs } = input;
  const left = planEnd(input, graceMsOf(pod), false);
  if (!left.finished) {
    // An OnFailure container that is stopped here must restart, even if it exits with code 0 on SIGTERM.
    const isCutShort = (name: string): boolean => {
      const container = pod.spec?.containers.find((each) => each.name === name);
      return container !== undefined && restartPolicyOf(container, pod.spec) === 'OnFailure';
    };
    const actions = left.actions.map((action) =>
      action.type === 'stop-container' ? { ...action, replaced: isCutShort(action.name) } : action,
    );
    return { ...left, actions };
  }
  if (isOver(input, round)) return over;
  const retryAtMs = record.sandboxFailure?.retryAtMs ?? 0;
  if (retryAtMs > nowMs) return { actions: [], wakeAtMs: retryAtMs, finished: false };
  const attempt = Math.max(-1, ...observed.sandboxes.map(({ metadata }) => metadata.attempt)) + 1;
  return { actions: [{ type: 'create-sandbox', attempt }], wakeAtMs: Infinity, finished: false };
}

/** After an exit has triggered RestartAllContainers, stops the containers that still run, with no grace period. */
function stopsOfOldRounds({ pod, observed }: PlanInput, round: number): Action[] {
  const isEphemeral = (name: string) => pod.spec?.ephemeralContainers?.some((each) => each.name === name) ?? false;
  return observed.containers
    .filter((found) => isRunning(found) && roundOf(found) < round && !isEphemeral(found.metadata.name))
    .map(({ id, metadata: { name } }) => ({
      type: 'stop-container',
      id,
      name,
      graceMs: 0,
      why: `Stopping container ${name}, as all containers are restarted`,
      replaced: false,
      withoutHook: true,
    }));
}

function planContainers(input: PlanInput, sandboxId: string, round: number): Plan {
  const { pod, observed } = input;
  const stops = stopsOfOldRounds(input, round);
  if (stops.length > 0) return { actions: stops, wakeAtMs: Infinity, finished: false };
  if (isOver(input, round)) return over;
  const planner = new Planner(input, sandboxId, round);
  // Ephemeral containers start first, because users may need them to debug an init container.
  for (const container of pod.spec?.ephemeralContainers ?? []) planner.startOnce(container);
  const containers = pod.spec?.containers ?? [];
  const containersStarted = containers.some((container) => planner.here(container) !== undefined);
  if (runInitContainers(planner, input, containersStarted)) {
    for (const container of containers) planner.keepRunning(container, true);
  }
  return { actions: [...planner.actions, ...outdated(observed)], wakeAtMs: planner.wakeAtMs, finished: false };
}

/** Mounts the pod's volumes before anything starts. */
function mountFirst({ pod, record, nowMs }: PlanInput, next: Plan): Plan {
  const needsVolumes = ({ type }: Action): boolean => type === 'create-sandbox' || type === 'start-container';
  if (!next.actions.some(needsVolumes)) return next;
  if (mountedVolumes(pod).every(({ name }) => record.volumes.has(name))) return next;
  const others = next.actions.filter((action) => !needsVolumes(action));
  const retryAtMs = record.mountFailure?.retryAtMs ?? 0;
  if (retryAtMs > nowMs) return { ...next, actions: others, wakeAtMs: Math.min(next.wakeAtMs, retryAtMs) };
  return { ...next, actions: [...others, { type: 'mount-volumes' }] };
}

/** Plans the next steps for a pod that must run. */
export function plan(input: PlanInput): Plan {
  const { pod, observed, record } = input;
  if (record.startsAnew) return { actions: [{ type: 'start-anew' }], wakeAtMs: Infinity, finished: false };
  const round = currentRound(input);
  const sandbox = usableSandbox(pod, observed);
  const next = sandbox ? planContainers(input, sandbox.id, round) : planSandbox(input, round);
  return mountFirst(input, next);
}
