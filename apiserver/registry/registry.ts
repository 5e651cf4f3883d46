/** The built-in resources, from the definitions in api/kinds. */
import { allKinds as kinds } from '../../api/kinds/all-kinds.ts';
import { unstableResources, resources, type ResourceInfo } from '../../api/schema/resources.ts';
import { isStoredVersion, type ResourceEntry } from './resource-entry.ts';

/** All resources whose objects are stored. That excludes reviews such as TokenReview. */
export const entries: readonly ResourceEntry[] = kinds.filter(({ stored }) => stored !== false);

const keyOf = ({ group, version, resource }: ResourceInfo): string => `${group}/${version}/${resource}`;

/** Maps a resource name to its entries. In each list, the entries for storage versions come last. */
const byName = Map.groupBy(
  entries.toSorted((a, b) => Number(isStoredVersion(a)) - Number(isStoredVersion(b))),
  ({ info }) => info.resource,
);

export const entryFor = (group: string, version: string, resource: string): ResourceEntry | undefined =>
  byName.get(resource)?.find(({ info }) => info.group === group && info.version === version);

/** Returns the entry for one version of the resource, preferably the storage version. */
export const entryOfGroup = (group: string, resource: string): ResourceEntry | undefined =>
  byName.get(resource)?.findLast(({ info }) => info.group === group);

/** Returns the entries of all versions of this resource, including `entry` itself. */
export const siblingsOf = (entry: ResourceEntry): readonly ResourceEntry[] =>
  entry.siblings?.() ??
  entries.filter(({ storage, info }) => storage === entry.storage && info.kind === entry.info.kind);

const infos = new Map(kinds.map(({ info }) => [keyOf(info), info]));

/** The resources for discovery and OpenAPI, in the order of api/schema/resources.ts. Beta versions come last. */
export const served: readonly ResourceInfo[] = [...resources, ...unstableResources].filter((info) =>
  infos.has(keyOf(info)),
);

export const servedInfo = (group: string, version: string, resource: string): ResourceInfo | undefined =>
  infos.get(`${group}/${version}/${resource}`);
