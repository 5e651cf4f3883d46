import { isConditionTrue } from '../../meta/conditions.ts';
import { lookupTable } from '../../../base/lookup-table.ts';
import { age, nameOf, none, orNone } from '../../columns/cell-text.ts';
import type { Columns } from '../../columns/columns.ts';
import { since } from '../../columns/human-duration.ts';
import type { ContainerStatus, Pod } from '../../types/core-v1.ts';
import type { TableRowCondition } from '../../types/meta-v1.ts';

interface Tally {
  reason: string;
  ready: number;
  restarts: number;
  /** the time of the latest exit that led to a restart; '' if no container has restarted */
  lastRestart: string;
}

function countRestarts(tally: Tally, status: ContainerStatus): void {
  tally.restarts += status.restartCount ?? 0;
  const ended = status.lastState?.terminated?.finishedAt;
  if (ended && (tally.lastRestart === '' || Date.parse(ended) > Date.parse(tally.lastRestart))) {
    tally.lastRestart = ended;
  }
}

function terminatedReason(terminated: { reason?: string; signal?: number; exitCode?: number }): string {
  if (terminated.reason) return terminated.reason;
  return terminated.signal ? `Signal:${terminated.signal}` : `ExitCode:${terminated.exitCode ?? 0}`;
}

/** The reason why this init container delays the pod; undefined if it does not. */
function initBlock(status: ContainerStatus, index: number, count: number): string | undefined {
  const { terminated, waiting } = status.state ?? {};
  if (terminated) return (terminated.exitCode ?? 0) === 0 ? undefined : `Init:${terminatedReason(terminated)}`;
  if (waiting?.reason && waiting.reason !== 'PodInitializing') return `Init:${waiting.reason}`;
  return `Init:${index}/${count}`;
}

/**
 * Tallies the init containers. `blocked` is true while the pod waits for one of them. Ready sidecars count as ready
 * containers.
 */
function tallyInit(pod: Pod, reason: string): { all: Tally; sidecars: Tally; blocked: boolean } {
  const init = pod.spec?.initContainers ?? [];
  const sidecarNames = new Set(init.filter((c) => c.restartPolicy === 'Always').map((c) => c.name));
  const all: Tally = { reason, ready: 0, restarts: 0, lastRestart: '' };
  const sidecars: Tally = { reason, ready: 0, restarts: 0, lastRestart: '' };
  for (const [index, status] of (pod.status?.initContainerStatuses ?? []).entries()) {
    countRestarts(all, status);
    const sidecar = sidecarNames.has(status.name);
    if (sidecar) countRestarts(sidecars, status);
    const ended = status.state?.terminated;
    if (!(ended && (ended.exitCode ?? 0) === 0) && sidecar && status.started) {
      if (status.ready) all.ready++;
      continue;
    }
    const block = initBlock(status, index, init.length);
    if (block !== undefined) {
      all.reason = block;
      return { all, sidecars, blocked: true };
    }
  }
  return { all, sidecars, blocked: false };
}

function tallyContainers(pod: Pod, tally: Tally): void {
  let running = false;
  let failure: string | undefined;
  for (const status of [...(pod.status?.containerStatuses ?? [])].reverse()) {
    countRestarts(tally, status);
    const { waiting, terminated } = status.state ?? {};
    if (waiting?.reason) tally.reason = waiting.reason;
    else if (terminated) tally.reason = terminatedReason(terminated);
    else if (status.ready && status.state?.running) {
      running = true;
      tally.ready++;
    }
    if (terminated?.exitCode) failure = terminatedReason(terminated);
  }
  if (tally.reason !== 'Completed') return;
  // Do not show `Completed` for the pod if another container still runs or has failed.
  if (running) tally.reason = isConditionTrue(pod, 'Ready') ? 'Running' : (failure ?? 'NotReady');
  else if (failure !== undefined) tally.reason = failure;
}

function tallyPod(pod: Pod): Tally {
  const phase = pod.status?.phase ?? '';
  const gated = pod.status?.conditions?.some((c) => c.type === 'PodScheduled' && c.reason === 'SchedulingGated');
  const { all, sidecars, blocked } = tallyInit(pod, gated ? 'SchedulingGated' : pod.status?.reason || phase);
  let tally = all;
  if (!blocked || isConditionTrue(pod, 'Initialized')) {
    tally = { ...sidecars, reason: all.reason, ready: all.ready };
    tallyContainers(pod, tally);
  }
  if (pod.metadata?.deletionTimestamp) {
    if (pod.status?.reason === 'NodeLost') tally.reason = 'Unknown';
    else if (phase !== 'Succeeded' && phase !== 'Failed') tally.reason = 'Terminating';
  }
  return tally;
}

function readinessGates(pod: Pod): string {
  const gates = pod.spec?.readinessGates ?? [];
  if (gates.length === 0) return none;
  return `${gates.filter((gate) => isConditionTrue(pod, gate.conditionType)).length}/${gates.length}`;
}

const completed = lookupTable<TableRowCondition>({
  Succeeded: {
    type: 'Completed',
    status: 'True',
    reason: 'Succeeded',
    message: 'The pod has completed successfully.',
  },
  Failed: { type: 'Completed', status: 'True', reason: 'Failed', message: 'The pod failed.' },
});

export const podColumns: Columns<Pod> = {
  cells: (pod, nowMs) => {
    const tally = tallyPod(pod);
    const sidecars = pod.spec?.initContainers?.filter((c) => c.restartPolicy === 'Always').length ?? 0;
    const total = (pod.spec?.containers.length ?? 0) + sidecars;
    const restarts =
      tally.restarts > 0 && tally.lastRestart !== ''
        ? `${tally.restarts} (${since(tally.lastRestart, nowMs)} ago)`
        : `${tally.restarts}`;
    return [
      nameOf(pod),
      `${tally.ready}/${total}`,
      tally.reason,
      restarts,
      age(pod, nowMs),
      orNone(pod.status?.podIPs?.[0]?.ip),
      orNone(pod.spec?.nodeName),
      orNone(pod.status?.nominatedNodeName),
      readinessGates(pod),
    ];
  },
  conditions: (pod) => {
    const condition = completed[pod.status?.phase ?? ''];
    return condition === undefined ? undefined : [condition];
  },
  texts: {
    Ready: 'The aggregate readiness state of this pod for accepting traffic.',
    Status: 'The aggregate status of the containers in this pod.',
    Restarts:
      'The number of times the containers in this pod have been restarted and when the last container in this pod has restarted.',
    IP: ['core.v1.PodStatus', 'podIP'],
    Node: ['core.v1.PodSpec', 'nodeName'],
    'Nominated Node': ['core.v1.PodStatus', 'nominatedNodeName'],
    'Readiness Gates': ['core.v1.PodSpec', 'readinessGates'],
  },
};
