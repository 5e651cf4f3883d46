import { podColumns } from '../../api/kinds/core/pod-columns.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { conditionOf, groupOf, type AnyObject, type Condition } from './object.ts';
import { levelOfWord, type Level } from './state-words.ts';

/** An object's state in a few words, for lists that mix objects of several kinds. */
export interface Brief {
  readonly text: string;
  readonly level: Level;
}

const good = (text: string): Brief => ({ text, level: 'good' });

function podBrief(object: AnyObject): Brief {
  const pod = object as Pod;
  // the columns READY and STATUS of `kubectl get pods`
  const [, ready = '', state] = podColumns.cells(pod, 0).map(String);
  const text = state || 'Pending';
  const [have, want] = ready.split('/');
  if (pod.status?.phase === 'Succeeded') return good(text);
  const level = pod.status?.phase === 'Failed' ? 'bad' : levelOfWord('Status', text);
  const isMissing = have !== want;
  if (level !== 'good' || (!isMissing && conditionOf(object, 'Ready')?.status !== 'False')) return { text, level };
  return { text: text !== 'Running' ? text : isMissing ? `${ready} ready` : 'NotReady', level: 'wait' };
}

const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0);

/** Returns ready and wanted replicas, such as `3/3`. The level is `bad` if the controller has given up. */
function workloadBrief(object: AnyObject): Brief {
  const { spec = {}, status = {} } = object;
  const wanted = numberOf(status['desiredNumberScheduled'] ?? spec['replicas'] ?? 1);
  const isDelayed = numberOf(spec['minReadySeconds']) > 0;
  const ready = numberOf(
    isDelayed
      ? (status['availableReplicas'] ?? status['numberAvailable'])
      : (status['readyReplicas'] ?? status['numberReady']),
  );
  const hasFailed =
    conditionOf(object, 'ReplicaFailure')?.status === 'True' || conditionOf(object, 'Progressing')?.status === 'False';
  const isRolling = object.kind === 'Deployment' && numberOf(status['updatedReplicas']) < wanted;
  return { text: `${ready}/${wanted}`, level: hasFailed ? 'bad' : ready < wanted || isRolling ? 'wait' : 'good' };
}

function jobBrief(object: AnyObject): Brief {
  const failed = conditionOf(object, 'Failed');
  if (failed?.status === 'True') return { text: failed.reason ?? 'Failed', level: 'bad' };
  if (conditionOf(object, 'Complete')?.status === 'True') return good('Complete');
  if (object.spec?.['suspend'] === true) return good('Suspended');
  const hasPods = ['active', 'succeeded'].some((field) => numberOf(object.status?.[field]) > 0);
  return hasPods ? good('Running') : { text: 'Pending', level: 'wait' };
}

function nodeBrief(object: AnyObject): Brief {
  const ready = conditionOf(object, 'Ready')?.status;
  if (ready !== 'True') return { text: ready === 'Unknown' ? 'Unknown' : 'NotReady', level: 'bad' };
  const pressure = object.status?.conditions?.find(
    ({ type, status }) => type.endsWith('Pressure') && status === 'True',
  );
  if (pressure !== undefined) return { text: pressure.type, level: 'bad' };
  return good(object.spec?.['unschedulable'] === true ? 'Ready, cordoned' : 'Ready');
}

/** Conditions that are True on a healthy object. Only the first of these that an object has is checked. */
const healthyConditions = [
  'Ready',
  'Available',
  'Established',
  'Programmed',
  'Accepted',
  'Synced',
  'Healthy',
  'Reconciled',
  'ScalingActive',
  'AbleToScale',
];
/** Conditions that indicate an unhealthy object when they are True. */
const unhealthyConditions = ['Failed', 'Degraded', 'Stalled', 'Denied'];

const firstOf = (object: AnyObject, types: readonly string[]): Condition | undefined =>
  types.map((type) => conditionOf(object, type)).find(Boolean);

/** Returns the condition that reports the object as unhealthy, if any. */
export function faultyCondition(object: AnyObject): Condition | undefined {
  const healthy = firstOf(object, healthyConditions);
  // ScalingDisabled is not a fault: an autoscaler is off while its target is scaled to 0
  if (healthy !== undefined && healthy.status !== 'True' && healthy.reason !== 'ScalingDisabled') return healthy;
  return unhealthyConditions.map((type) => conditionOf(object, type)).find((condition) => condition?.status === 'True');
}

function otherBrief(object: AnyObject): Brief {
  const { type, status, reason } = faultyCondition(object) ?? {};
  if (type !== undefined)
    return { text: reason || (status === 'True' ? type : `not ${type}`), level: status === 'Unknown' ? 'wait' : 'bad' };
  const healthy = firstOf(object, healthyConditions);
  if (healthy !== undefined) return good(healthy.status === 'True' ? healthy.type : (healthy.reason ?? ''));
  const phase = object.status?.['phase'];
  return typeof phase === 'string' ? { text: phase, level: levelOfWord('Status', phase) } : good('');
}

const briefs: Readonly<Record<string, (object: AnyObject) => Brief>> = {
  Pod: podBrief,
  Deployment: workloadBrief,
  StatefulSet: workloadBrief,
  DaemonSet: workloadBrief,
  ReplicaSet: workloadBrief,
  ReplicationController: workloadBrief,
  Job: jobBrief,
  Node: nodeBrief,
};

export function briefOf(object: AnyObject): Brief {
  if (object.metadata?.deletionTimestamp !== undefined) return { text: 'Terminating', level: 'wait' };
  const isBuiltIn = !groupOf(object).includes('.');
  return ((isBuiltIn ? briefs[object.kind ?? ''] : undefined) ?? otherBrief)(object);
}
