import type { AdmissionRequest } from '../../objects/admission-plugin.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { isExempt } from '../matching.ts';
import type { AdmissionManifests } from './read-admission-manifests.ts';

/** Where a plugin finds its policies or webhooks for a request; undefined if the request is exempt from all of them. */
export type HookSource = (request: AdmissionRequest) => ObjectStore | undefined;

function listing(store: ObjectStore, list: ObjectStore['list']): ObjectStore {
  return {
    list,
    get: (...of) => store.get(...of),
    getCached: (...of) => store.getCached(...of),
    infoOfKind: (...of) => store.infoOfKind?.(...of),
    ensure: (...of) => store.ensure(...of),
    update: (...of) => store.update(...of),
  };
}

/**
 * Combines the policies and webhooks from manifest files with those from the API, in that order. A request that writes
 * a policy or webhook is checked only by those from files. Otherwise a broken policy or webhook from the API could
 * block the write that fixes it.
 */
export function hookSource(store: ObjectStore, manifests: (() => AdmissionManifests) | undefined): HookSource {
  if (manifests === undefined) return (request) => (isExempt(request) ? undefined : store);
  const both = listing(store, async (group, resource, ...rest) => {
    const others = await store.list(group, resource, ...rest);
    const own = manifests().get(resource) ?? [];
    return own.length === 0 ? others : [...own, ...others];
  });
  const files = listing(store, async (group, resource, ...rest) => {
    const own = manifests().get(resource);
    return own ?? (await store.list(group, resource, ...rest));
  });
  return (request) => (isExempt(request) ? files : both);
}
