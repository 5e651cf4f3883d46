import { parseTime } from '../../../api/meta/time.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { containerState, sandboxState } from '../../cri/types.ts';
import { isRunning, type ObservedContainer, type ObservedPod } from './observed-pod.ts';
import type { Action, Plan, StopAction } from './actions.ts';
import type { PodRecord } from './pod-record.ts';

export interface EndInput {
  /** undefined for an orphaned pod, which exists only in the runtime */
  readonly pod: Pod | undefined;
  readonly observed: ObservedPod;
  readonly record: Pick<PodRecord, 'stoppedSandboxes'>;
}

/** Returns the stop actions. Sidecars stop after the main containers, in reverse start order. */
function stopsOf(pod: Pod | undefined, running: readonly ObservedContainer[], graceMs: number): StopAction[] {
  const named = (name: string) => running.filter(({ metadata }) => metadata.name === name);
  const sidecars = (pod?.spec?.initContainers ?? []).filter(isSidecar).reverse();
  const last = sidecars.flatMap(({ name }) => named(name));
  const after = (pod?.spec?.containers ?? []).flatMap(({ name }) => named(name)).map(({ id }) => id);
  const stop = ({ id, metadata: { name } }: ObservedContainer): StopAction => ({
    type: 'stop-container',
    id,
    name,
    graceMs,
    why: `Stopping container ${name}`,
    replaced: false,
  });
  const first = running.filter((container) => !last.includes(container)).map(stop);
  return [
    ...first,
    ...last.map((container, i) => ({ ...stop(container), after: [...after, ...last.slice(0, i).map(({ id }) => id)] })),
  ];
}

/**
 * Plans the next steps to terminate a pod: stop its containers first, then its sandboxes. `remove` also deletes the
 * sandboxes from the runtime.
 */
export function planEnd({ pod, observed, record }: EndInput, graceMs: number, remove: boolean): Plan {
  const running = observed.containers.filter(isRunning);
  if (running.length > 0) {
    return { actions: stopsOf(pod, running, graceMs), wakeAtMs: Infinity, finished: false };
  }
  const actions: Action[] = [];
  for (const { id, state } of observed.containers) {
    if (state === containerState.created) actions.push({ type: 'remove-container', id });
  }
  // `notReady` is not enough: a sandbox that ended by itself keeps its network until the kubelet stops it
  const isStopped = (id: string, state: number): boolean =>
    state === sandboxState.notReady && record.stoppedSandboxes.has(id);
  for (const { id, state } of observed.sandboxes) {
    if (!isStopped(id, state)) actions.push({ type: 'stop-sandbox', id });
    if (remove) actions.push({ type: 'remove-sandbox', id });
  }
  const finished = observed.sandboxes.every(({ id, state }) => isStopped(id, state));
  return { actions, wakeAtMs: Infinity, finished };
}

/** Returns when the pod's `activeDeadlineSeconds` end; Infinity if it has none or has not started. */
export function deadlineMsOf(pod: Pod | undefined, correct: CorrectTime): number {
  const { spec, status } = pod ?? {};
  if (spec?.activeDeadlineSeconds === undefined || !status?.startTime) return Infinity;
  return correct('start', parseTime(status.startTime).seconds * 1000) + spec.activeDeadlineSeconds * 1000;
}
