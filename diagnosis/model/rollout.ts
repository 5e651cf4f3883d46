import { counted } from '../../base/text/counted.ts';
import { briefOf } from './brief.ts';
import { differencesOf } from './differences.ts';
import type { AnyObject, ObjectLink } from './object.ts';
import type { Level } from './state-words.ts';

/** An object's versions of the last hour, the oldest first. */
export interface ObjectHistory {
  readonly link: ObjectLink;
  readonly versions: readonly Version[];
}

export interface Version {
  readonly atMs: number;
  /** undefined if the object was deleted */
  readonly object: AnyObject | undefined;
}

export interface RolloutPod {
  readonly name: string;
  /** `Running`, `ContainerCreating`, … */
  readonly state: string;
  readonly level: Level;
}

/** Pods with the same template, such as those of one ReplicaSet. */
export interface RolloutGroup {
  readonly name: string;
  readonly wanted: number;
  readonly pods: readonly RolloutPod[];
}

export interface RolloutFrame {
  /** the time since the start of the rollout */
  readonly afterMs: number;
  /** describes the change that led to this frame */
  readonly event: string;
  readonly groups: readonly RolloutGroup[];
}

export interface Rollout {
  /** when the rollout began, in RFC 3339; '' if there was no rollout within the last hour */
  readonly since: string;
  readonly frames: readonly RolloutFrame[];
}

const framesMax = 400;

/** Returns when the workload's spec changed last, and how. Changes before `knownMs` are unknown. */
function lastSpecChange(
  { versions }: ObjectHistory,
  knownMs: number,
): { readonly atMs: number; readonly event: string } | undefined {
  for (let i = versions.length - 1; i >= 0; i--) {
    const before = versions[i - 1]?.object;
    const after = versions[i];
    if (after?.object === undefined) continue;
    const { atMs, object } = after;
    if (before === undefined) return atMs >= knownMs ? { atMs, event: 'It was created' } : undefined;
    const [first] = differencesOf(before, object).filter(({ path }) => path.startsWith('spec.'));
    if (first === undefined) continue;
    const field = first.path.replace(/^spec\.(template\.)?(spec\.)?/, '');
    return { atMs, event: `${field}: ${first.before ?? 'nothing'} → ${first.after ?? 'nothing'}` };
  }
  return undefined;
}

const groupOf = ({ metadata }: AnyObject): string =>
  metadata?.ownerReferences?.find(({ controller }) => controller)?.name ?? '';

/** What a frame shows of a pod, or of a pod's owner such as a ReplicaSet. */
interface Shown {
  readonly group: string;
  readonly wanted?: number;
  readonly pod?: RolloutPod;
}

function shownOf({ link, versions }: ObjectHistory, { object }: Version): Shown | undefined {
  if (object === undefined) return undefined;
  if (link.kind !== 'pods') {
    // StatefulSets and DaemonSets own their pods directly
    const { spec, status } = object;
    const wanted = Number(spec?.['replicas'] ?? status?.['desiredNumberScheduled'] ?? 0);
    return { group: link.name, wanted };
  }
  const { text, level } = briefOf(object);
  const first = versions.find((version) => version.object !== undefined)?.object ?? object;
  return { group: groupOf(first), pod: { name: link.name, state: text, level } };
}

function eventOf({ link }: ObjectHistory, before: Shown | undefined, after: Shown | undefined): string {
  if (after === undefined) return `${link.name} is gone`;
  if (after.pod !== undefined) return before === undefined ? `${link.name} is new` : `${link.name}: ${after.pod.state}`;
  return `${link.name} wants ${counted(after.wanted ?? 0, 'pod')}`;
}

function groupsOf(shown: Iterable<Shown>): RolloutGroup[] {
  const groups = new Map<string, { wanted: number; pods: RolloutPod[] }>();
  for (const { group, wanted, pod } of shown) {
    const known = groups.get(group) ?? { wanted: 0, pods: [] };
    groups.set(group, known);
    if (pod !== undefined) known.pods.push(pod);
    else known.wanted = wanted ?? 0;
  }
  return [...groups]
    .map(([name, { wanted, pods }]) => ({ name, wanted, pods }))
    .filter(({ wanted, pods }) => wanted + pods.length > 0);
}

/**
 * Returns the last rollout of a workload, frame by frame: from the last change of its spec until now. `owners` are the
 * objects that own its pods: the ReplicaSets of a Deployment, or else the workload itself. The recorded history starts
 * at `knownMs`.
 */
export function rolloutOf(
  workload: ObjectHistory,
  owners: readonly ObjectHistory[],
  pods: readonly ObjectHistory[],
  knownMs: number,
): Rollout {
  const begin = lastSpecChange(workload, knownMs);
  if (begin === undefined) return { since: '', frames: [] };
  const shown = new Map<string, Shown>();
  const steps: { readonly life: ObjectHistory; readonly version: Version }[] = [];
  for (const life of [...owners, ...pods]) {
    for (const version of life.versions) {
      if (version.atMs >= begin.atMs) {
        steps.push({ life, version });
        continue;
      }
      const before = shownOf(life, version);
      if (before === undefined) shown.delete(life.link.uid);
      else shown.set(life.link.uid, before);
    }
  }
  const frames: RolloutFrame[] = [{ afterMs: 0, event: begin.event, groups: groupsOf(shown.values()) }];
  for (const { life, version } of steps.sort((a, b) => a.version.atMs - b.version.atMs)) {
    if (frames.length === framesMax) break;
    const { uid } = life.link;
    const before = shown.get(uid);
    const after = shownOf(life, version);
    if (JSON.stringify(before) === JSON.stringify(after)) continue;
    if (after === undefined) shown.delete(uid);
    else shown.set(uid, after);
    frames.push({
      afterMs: Math.round(version.atMs - begin.atMs),
      event: eventOf(life, before, after),
      groups: groupsOf(shown.values()),
    });
  }
  return { since: new Date(begin.atMs).toISOString(), frames };
}
