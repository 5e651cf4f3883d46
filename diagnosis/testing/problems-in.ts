import { kindIds } from '../model/causes/cluster-view.ts';
import { kindId } from '../model/kinds.ts';
import { groupOf, type AnyObject } from '../model/object.ts';
import type { Problem } from '../model/problems.ts';
import { ProblemFinder } from '../problem-finder.ts';
import { ClusterRecord } from '../record/cluster-record.ts';

export const nowMs = Date.parse('2026-01-01T12:00:00Z');
export const ago = (seconds: number): string => new Date(nowMs - seconds * 1000).toISOString();

/**
 * An object of the namespace `shop` that is an hour old. `type` looks like `apps/v1/Deployment`; the uid is
 * `Deployment/NAME`.
 */
export function objectOf(
  type: string,
  name: string,
  { metadata, ...fields }: Record<string, object | string | undefined> = {},
): AnyObject {
  const kind = type.split('/').at(-1) ?? '';
  const isGlobal = /^(Node|Namespace|PersistentVolume|APIService|.*Class|Cluster.*|.*WebhookConfiguration)$/.test(kind);
  const own = { name, uid: `${kind}/${name}`, creationTimestamp: ago(3600), ...(!isGlobal && { namespace: 'shop' }) };
  return {
    apiVersion: type.slice(0, -kind.length - 1),
    kind,
    metadata: { ...own, ...(metadata as object) },
    ...fields,
  };
}

export const ownedBy = (kind: string, name: string): object => ({
  ownerReferences: [{ kind, name, uid: `${kind}/${name}` }],
});

export const eventOf = (uid: string, reason: string, message: string, type = 'Warning'): AnyObject =>
  objectOf('v1/Event', `${uid} ${reason}`, { involvedObject: { uid }, reason, message, type, lastTimestamp: ago(30) });

export function idOf(object: AnyObject): string {
  const plural = `${object.kind?.toLowerCase()}s`.replace(/ys$/, 'ies').replace(/sss$/, 'sses');
  if (groupOf(object) === 'example.com') return kindId(plural, 'example.com');
  return kindIds[object.kind as keyof typeof kindIds] ?? kindId(plural, groupOf(object));
}

export function recordOf(objects: readonly AnyObject[]): ClusterRecord {
  const record = new ClusterRecord();
  const kinds = new Map<string, AnyObject[]>();
  for (const object of objects) {
    if (object.kind === 'Event') record.putEvent(object);
    else kinds.getOrInsert(idOf(object), []).push(object);
  }
  for (const [kind, listed] of kinds) record.putListed(kind, listed);
  return record;
}

/** Returns the problems of a cluster that has these objects and events, and nothing else. `unread` is a kind's id. */
export const problemsIn = async (objects: readonly AnyObject[], unread = ''): Promise<readonly Problem[]> =>
  (await new ProblemFinder(recordOf(objects), (kind) => kind !== unread).find('', nowMs)).problems;
