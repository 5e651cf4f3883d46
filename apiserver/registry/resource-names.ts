/** The names by which store keys, errors and codecs refer to a resource. */
import type { ResourceEntry } from './resource-entry.ts';

export function keyOf(entry: ResourceEntry, prefix: string, namespace: string, name: string): string {
  return entry.info.namespaced ? `${prefix}${namespace}/${name}` : prefix + name;
}

export const gvkOf = ({ info }: ResourceEntry): { group: string; version: string; kind: string } => ({
  group: info.group,
  version: info.version,
  kind: info.kind,
});

export const groupResourceOf = ({ info }: ResourceEntry): { group: string; resource: string } => ({
  group: info.group,
  resource: info.resource,
});
