import { conditionOf, isConditionTrue } from '../../../api/meta/conditions.ts';
import { quantityTexts } from '../../../api/meta/quantity-list.ts';
import { containerNamed, mainAndInit } from '../../../api/pods/containers.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { podQuantities } from '../../../api/pods/pod-quantities.ts';
import { qosClassOf } from '../../../api/pods/qos-class.ts';
import { isSidecar, mayRestartAllContainers, restartsOnExit } from '../../../api/pods/restart-policy.ts';
import type {
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
  PodCondition,
  PodStatus,
  ResourceRequirements,
} from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { containerStatuses, type ContainerStatuses, type StatusInput } from './container-statuses.ts';
import { isRunning, newestOf, readySandbox } from '../plan/observed-pod.ts';
import { podIpsOf, reportedIps } from './pod-ips.ts';
import { currentRound, newestOfRound } from '../plan/restart-round.ts';
import { podResourcesNow, resizeCondition, resizeConditions, resizeOf, withResourcesOf } from '../plan/resize.ts';

export type { StatusInput } from './container-statuses.ts';

/** Returns the terminated state of a container's last run. Undefined if it runs or has never run. */
const endOf = ({ state, lastState }: ContainerStatus): ContainerStateTerminated | undefined =>
  state?.terminated ?? (state?.running ? undefined : lastState?.terminated);

/** Derives a pod's phase from its containers like Kubernetes' kubelet. */
export function phaseOf(pod: Pod, statuses: ContainerStatuses, ending: boolean): string {
  const { spec } = pod;
  const sidecars = new Set(spec?.initContainers?.filter(isSidecar).map(({ name }) => name));
  const isRunning = [...statuses.containers, ...statuses.init].some(({ state }) => state?.running);
  const hasEnded = ending && !isRunning;
  const restarts = ({ name, state }: ContainerStatus, { exitCode }: ContainerStateTerminated): boolean => {
    if (hasEnded || state?.waiting) return !hasEnded;
    return restartsOnExit(containerNamed({ spec }, name) ?? { name }, spec, exitCode);
  };
  const failedInit = statuses.init.some((status) => {
    const end = sidecars.has(status.name) ? undefined : endOf(status);
    return end !== undefined && end.exitCode !== 0 && !restarts(status, end);
  });
  if (failedInit) return 'Failed';
  const ends = statuses.containers.map((status) => ({ status, end: endOf(status) }));
  const waiting = ends.filter(({ status, end }) => end === undefined && !status.state?.running);
  const succeeded = ends.every(({ end }) => end?.exitCode === 0);
  if (hasEnded) {
    // nothing runs or will restart, so the phase must be Succeeded or Failed, even if a container never started
    const all = [...statuses.containers, ...statuses.init];
    return succeeded && all.some(({ state }) => state?.terminated) ? 'Succeeded' : 'Failed';
  }
  if (!statuses.initialized || waiting.length > 0) return 'Pending';
  if (isRunning || ends.some(({ status, end }) => end && restarts(status, end))) return 'Running';
  return succeeded ? 'Succeeded' : 'Failed';
}

type Verdict = Pick<PodCondition, 'status' | 'reason' | 'message'>;
const yes: Verdict = { status: 'True' };
const no = (reason: string, message: string): Verdict => ({ status: 'False', reason, message });
const names = (statuses: readonly ContainerStatus[]): string => `[${statuses.map(({ name }) => name).join(' ')}]`;

const hasSidecar = ({ spec }: Pod, name: string): boolean =>
  (spec?.initContainers ?? []).some((each) => each.name === name && isSidecar(each));

function containersReady(pod: Pod, { containers, init }: ContainerStatuses, phase: string): Verdict {
  if (phase === 'Succeeded') return { status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' };
  const sidecars = init.filter(({ name }) => hasSidecar(pod, name));
  const main = (pod.spec?.containers ?? []).flatMap(({ name }) => containers.filter((each) => each.name === name));
  const unready = [...sidecars, ...main].filter(({ ready }) => !ready);
  return unready.length === 0 ? yes : no('ContainersNotReady', `containers with unready status: ${names(unready)}`);
}

/** A pod stays initialized while its init containers run again, in a new sandbox or after RestartAllContainers. */
const hasInitialized = (pod: Pod, { initialized }: ContainerStatuses): boolean =>
  initialized || isConditionTrue(pod, 'Initialized');

function initialized(pod: Pod, statuses: ContainerStatuses, phase: string): Verdict {
  if (phase === 'Succeeded') return { status: 'True', reason: 'PodCompleted' };
  if (hasInitialized(pod, statuses)) return yes;
  const incomplete = statuses.init.filter(({ name, ready, started }) => !(hasSidecar(pod, name) ? started : ready));
  return no('ContainersNotInitialized', `containers with incomplete status: ${names(incomplete)}`);
}

function podReady(pod: Pod, containers: Verdict): Verdict {
  if (containers.status !== 'True') return containers;
  const missing: string[] = [];
  for (const { conditionType } of pod.spec?.readinessGates ?? []) {
    const condition = conditionOf(pod, conditionType);
    if (condition === undefined)
      missing.push(`corresponding condition of pod readiness gate "${conditionType}" does not exist.`);
    else if (condition.status !== 'True') {
      missing.push(`the status of pod readiness gate "${conditionType}" is not "True", but ${condition.status}`);
    }
  }
  return missing.length === 0 ? yes : no('ReadinessGatesNotReady', missing.join(', '));
}

/** Returns true if a running container does not have the resources that the pod asks for now. */
const isResizing = (input: Pick<StatusInput, 'pod' | 'observed' | 'record'>): boolean =>
  mainAndInit(input.pod.spec).some((container) => {
    const found = newestOf(input.observed, container.name);
    return found !== undefined && isRunning(found) && resizeOf(input, container, found) !== undefined;
  });

/** This condition is True while all containers restart because an exit matched a `RestartAllContainers` rule. */
function allContainersRestarting({ pod, observed, record }: StatusInput, phase: string): Verdict {
  if (phase === 'Succeeded') return { status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' };
  const round = currentRound({ pod, observed, record });
  const own = mainAndInit(pod.spec);
  if (round === 0 || own.some(({ name }) => newestOfRound(observed, round, name))) return { status: 'False' };
  const message = 'container exited with restart policy rule';
  return { status: 'True', reason: 'RestartAllContainersStarted', message };
}

/** The condition of a pod that is simulated because its images are missing. */
const simulatedCondition = 'kuorum.dev/Simulated';
/** The conditions that the kubelet removes from the status when they no longer apply. */
const temporaryConditions = new Set([...resizeConditions, simulatedCondition]);

/**
 * Returns the pod's conditions, keeping those that other components set.
 * The kubelet's own conditions keep their transition time while their status is the same.
 */
function conditionsOf(input: StatusInput, statuses: ContainerStatuses, phase: string): PodCondition[] {
  const before = input.pod.status?.conditions ?? [];
  const observedGeneration = input.pod.metadata?.generation;
  const ready = containersReady(input.pod, statuses, phase);
  const hasSandbox = readySandbox(input.observed) !== undefined;
  const verdicts: Record<string, Verdict> = {
    PodReadyToStartContainers: hasSandbox ? yes : { status: 'False', reason: 'PodSandboxNotReady' },
    Initialized: initialized(input.pod, statuses, phase),
    Ready: podReady(input.pod, ready),
    ContainersReady: ready,
    PodScheduled: yes,
    ...(mayRestartAllContainers(input.pod.spec) && {
      AllContainersRestarting: allContainersRestarting(input, phase),
    }),
  };
  const { simulatedBecause } = input.record;
  if (simulatedBecause !== undefined) {
    verdicts[simulatedCondition] = { status: 'True', reason: 'ImagesMissing', message: simulatedBecause };
  }
  const ours = Object.entries(verdicts).map(([type, verdict]): PodCondition => {
    const old = before.find((condition) => condition.type === type);
    const since = old?.status === verdict.status ? old.lastTransitionTime : undefined;
    return { type, ...verdict, lastTransitionTime: since ?? rfc3339(input.nowMs), observedGeneration };
  });
  const resize = resizeCondition(input.record.resizePending ?? input.record.resizeFailure, isResizing(input));
  if (resize !== undefined) {
    const old = before.find(({ type }) => type === resize.type);
    const lastTransitionTime = old?.lastTransitionTime ?? rfc3339(input.nowMs);
    ours.push({ ...resize, lastTransitionTime, observedGeneration });
  }
  const { failure } = input.record;
  if (failure?.isDisruption) {
    const since = before.find(({ type }) => type === 'DisruptionTarget')?.lastTransitionTime ?? rfc3339(input.nowMs);
    const why = { reason: 'TerminationByKubelet', message: failure.message };
    ours.push({ type: 'DisruptionTarget', status: 'True', ...why, lastTransitionTime: since, observedGeneration });
  }
  const types = new Set(ours.map(({ type }) => type));
  return [...ours, ...before.filter(({ type }) => !types.has(type) && !temporaryConditions.has(type))];
}

/**
 * Returns the sum of the containers' resources, for a pod without pod-level resources.
 * Undefined if they have none.
 */
function sumsOf(pod: Pod, { containers, init }: ContainerStatuses): ResourceRequirements | undefined {
  const now = withResourcesOf(pod, [...containers, ...init]);
  const lists = (['requests', 'limits'] as const)
    .map((kind) => [kind, podQuantities(now, kind, { overhead: true })] as const)
    .filter(([, list]) => list.size > 0);
  return lists.length === 0 ? undefined : Object.fromEntries(lists.map(([kind, list]) => [kind, quantityTexts(list)]));
}

const neverStarted = {
  reason: 'ContainerStatusUnknown',
  message: 'The container could not be located when the pod was terminated',
  exitCode: 137,
};

/**
 * For a pod that has failed: marks waiting containers as terminated, because a Job's failure policy reads their exit
 * codes. If the pod has not initialized, only its first init container counts as attempted.
 */
function withoutWaiting(pod: Pod, statuses: ContainerStatuses): Pick<ContainerStatuses, 'init' | 'containers'> {
  const { init, containers } = statuses;
  const ended = (each: ContainerStatus): ContainerStatus =>
    each.state?.waiting ? { ...each, state: { terminated: neverStarted } } : each;
  return {
    init: init.map((each, i) => (i === 0 ? ended(each) : each)),
    containers: hasInitialized(pod, statuses) ? containers.map(ended) : containers,
  };
}

/** Derives the pod's status from its state in the runtime. */
export function podStatus(input: StatusInput): PodStatus {
  const { pod, observed, hostIps, nowMs, ending } = input;
  const statuses = containerStatuses(input);
  const before = pod.status?.phase ?? 'Pending';
  // Succeeded is final, so ignore a failure that the kubelet recorded while that status update was in flight
  const record = before === 'Succeeded' ? { ...input.record, failure: undefined } : input.record;
  const runs = observed.containers.some(isRunning);
  const failure = runs ? undefined : record.failure;
  const derived = failure ? 'Failed' : isPodFinished(pod) ? before : phaseOf(pod, statuses, ending);
  // controllers replace a finished pod at once, so report a final phase only after all its containers have exited
  const phase = runs && isPodFinished({ status: { phase: derived } }) ? before : derived;
  const ips = podIpsOf(pod, observed.sandboxes[0], hostIps);
  const podIps = ips.length > 0 ? ips : reportedIps(pod);
  const resources =
    podResourcesNow(input, observed.containers.find(isRunning) ?? observed.containers[0]) ?? sumsOf(pod, statuses);
  const reason = failure?.reason ?? pod.status?.reason;
  const message = failure?.message ?? pod.status?.message;
  const startTime = pod.status?.startTime ?? record.startTime ?? rfc3339(nowMs);
  const always = { startTime, qosClass: qosClassOf(pod), observedGeneration: pod.metadata?.generation };
  const hasFailedWithReason = phase === 'Failed' && Boolean(reason);
  // A rejected pod gets no container statuses, because kubectl would show their state instead of the pod's reason.
  if (
    hasFailedWithReason &&
    !failure?.isDisruption &&
    observed.sandboxes.length === 0 &&
    !pod.status?.containerStatuses?.length
  )
    return { ...pod.status, phase, reason, message, ...always };
  const { init, containers } = ending && phase === 'Failed' ? withoutWaiting(pod, statuses) : statuses;
  return {
    phase,
    conditions: conditionsOf({ ...input, record }, statuses, record.failure ? 'Failed' : derived),
    ...(reason ? { reason } : {}),
    ...(message ? { message } : {}),
    hostIP: hostIps[0],
    hostIPs: hostIps.map((ip) => ({ ip })),
    ...(podIps.length > 0 && { podIP: podIps[0], podIPs: podIps.map((ip) => ({ ip })) }),
    ...(init.length > 0 ? { initContainerStatuses: init } : {}),
    containerStatuses: containers,
    ...(statuses.ephemeral.length > 0 ? { ephemeralContainerStatuses: statuses.ephemeral } : {}),
    ...(resources && { resources, allocatedResources: resources.requests }),
    ...always,
  };
}
