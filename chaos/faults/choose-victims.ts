import type { ScheduledFault } from './scheduled-fault.ts';
import { faultKindOf } from './fault-table.ts';

/** The state of the cluster when a fault is about to start. */
export interface Facts {
  readonly replicas: readonly string[];
  readonly leader: string | undefined;
  /** the possible targets, depending on the fault: the running replicas, running nodes, or matching running pods */
  readonly running: readonly string[];
  /** the active faults */
  readonly lasting: readonly { readonly scheduled: ScheduledFault; readonly victims: readonly string[] }[];
}

/**
 * True if the fault has a fixed start time (`at`) and cannot damage data. Such faults are allowed to take down a
 * majority of the replicas.
 */
export const isTimedAndHarmless = ({ entry, fault }: ScheduledFault): boolean =>
  entry.atMs !== undefined && faultKindOf(fault).needs?.includes('own-cluster') !== true;

const rotated = (names: readonly string[], pick: number): string[] => {
  const at = Math.floor(pick * names.length);
  return [...names.slice(at), ...names.slice(0, at)];
};

function chooseReplicas(scheduled: ScheduledFault, facts: Facts, free: readonly string[]): readonly string[] | string {
  const { replicas, leader, lasting } = facts;
  const { hits, soft } = faultKindOf(scheduled.fault);
  const { target } = scheduled.entry;
  const ofReplicas = lasting.filter(({ victims }) => victims.some((name) => replicas.includes(name)));
  if (hits === 'all') return ofReplicas.length === 0 ? replicas : 'another replica fault is still active';
  const minority = Math.max(1, Math.floor((replicas.length - 1) / 2));
  const wanted = hits === 'minority' ? minority : 1;
  const out = ofReplicas.filter((each) => !faultKindOf(each.scheduled.fault).soft).flatMap(({ victims }) => victims);
  const mayTakeMajority =
    isTimedAndHarmless(scheduled) && ofReplicas.every((each) => faultKindOf(each.scheduled.fault).needs === undefined);
  if (!soft && !mayTakeMajority && out.length + wanted > minority) return 'it would leave no majority';
  const followers = rotated(
    free.filter((name) => name !== leader || replicas.length === 1),
    scheduled.pick,
  );
  const preferred = scheduled.prefersLeader && free.includes(leader ?? '') ? leader : (followers[0] ?? free[0]);
  const first = { leader, follower: followers[0] }[target ?? ''] ?? target ?? preferred;
  if (first === undefined || !free.includes(first)) return `${target ?? 'each replica'} is down or already has a fault`;
  return [first, ...followers.filter((name) => name !== first)].slice(0, wanted);
}

/** Returns the targets of a fault, or the reason why it has none now. Skips targets that have an active fault. */
export function chooseVictims(scheduled: ScheduledFault, facts: Facts): readonly string[] | string {
  const { hits } = faultKindOf(scheduled.fault);
  const { target, namespace = 'default', count = 1, atMs } = scheduled.entry;
  const free = facts.running.filter((name) => !facts.lasting.some(({ victims }) => victims.includes(name)));
  if (hits === 'pods') {
    const wanted = count === 'all' ? Math.max(1, free.length) : count;
    if (free.length >= wanted) return rotated(free.toSorted(), scheduled.pick).slice(0, wanted);
    const found = free.length === 0 ? 'no running pod has' : `fewer than ${wanted} running pods have`;
    return `${found} the labels ${target} in the namespace ${namespace}`;
  }
  if (hits !== 'node') return chooseReplicas(scheduled, facts, free);
  // allow one node fault at a time, so that another node can take the pods
  const hasOther = facts.lasting.some((each) => faultKindOf(each.scheduled.fault).hits === 'node');
  if (hasOther && atMs === undefined) return 'another node has a fault';
  const node = target ?? rotated(free, scheduled.pick)[0];
  return node !== undefined && free.includes(node) ? [node] : `${target ?? 'each node'} is down or already has a fault`;
}
