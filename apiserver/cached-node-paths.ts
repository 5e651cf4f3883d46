import { CachedNodePaths, type NodePaths } from './authorization/node-paths.ts';
import { entries } from './registry/registry.ts';
import { isStoredVersion } from './registry/resource-entry.ts';
import type { Storages } from './objects/storages.ts';

/** Returns the Node authorizer's data: pods, volumes, attachments and slices from this server's caches. */
export const cachedNodePaths = (storages: Storages): NodePaths =>
  new CachedNodePaths((resource) => {
    const entry = entries.find((each) => each.info.resource === resource && isStoredVersion(each));
    if (entry === undefined) return undefined;
    const { store, reader } = storages.of(entry);
    return { cache: store.cache, catchUp: () => reader.catchUp() };
  });
