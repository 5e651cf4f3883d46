import { briefOf, type Brief } from '../model/brief.ts';
import type { ClusterRecord, Recorded } from './cluster-record.ts';

function existsAt({ createdMs, isDeleted, lastChange }: Recorded, atMs: number): boolean {
  let exists = !isDeleted;
  for (let change = lastChange; change !== undefined && change.atMs > atMs; change = change.older)
    exists = change.type !== 'created';
  return exists && createdMs <= atMs;
}

/** Returns the objects of a kind at `atMs`, which is Infinity for the present. `namespace` is '' for all. */
export function objectsAt(record: ClusterRecord, kind: string, namespace: string, atMs: number): Recorded[] {
  return [...record.names.ofKind(kind, namespace)].flat().filter((each) => existsAt(each, atMs));
}

/** Returns the object that had this name at `atMs`. */
export function namedAt(
  record: ClusterRecord,
  link: Omit<Recorded['link'], 'uid'>,
  atMs: number,
): Recorded | undefined {
  return record.names.named(link).find((each) => existsAt(each, atMs));
}

/** Returns the state of an object at `atMs`; undefined if it did not exist. */
export function briefAt(record: ClusterRecord, recorded: Recorded, atMs: number): Brief | undefined {
  if (!existsAt(recorded, atMs)) return undefined;
  return (recorded.lastChange?.atMs ?? 0) <= atMs ? recorded.brief : briefOf(record.versionAt(recorded, atMs) ?? {});
}
