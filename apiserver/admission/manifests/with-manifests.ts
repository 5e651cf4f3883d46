import type { AdmissionRequest } from '../../objects/admission-plugin.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import type { AdmissionManifests, ManifestPlugin } from './read-admission-manifests.ts';

/** Where a plugin finds its policies or webhooks for a request; undefined if the request is exempt from all of them. */
export type HookSource = (request: AdmissionRequest) => ObjectStore | undefined;

function listing(store: ObjectStore, list: ObjectStore['list']): ObjectStore {
  return {
    list,
    get: (...of) => store.get(...of),
    getCached: (...of) => store.getCached(...of),
    getNow: (...of) => store.getNow(...of),
    infoOfKind: (...of) => store.infoOfKind?.(...of),
    ensure: (...of) => store.ensure(...of),
    update: (...of) => store.update(...of),
  };
}

/**
 * True if the request skips the policies or webhooks stored in the API, so a broken one cannot block the write that
 * fixes it. Policies do check webhook configurations, because administrators can always remove the policy.
 */
const isExempt = ({ entry: { info } }: AdmissionRequest, plugin: ManifestPlugin): boolean =>
  info.group === 'admissionregistration.k8s.io' &&
  (plugin.endsWith('Webhook') || !info.kind.endsWith('WebhookConfiguration'));

/** Combines the policies and webhooks from manifest files with those from the API, in that order. */
export function hookSource(
  store: ObjectStore,
  plugin: ManifestPlugin,
  manifests: (() => AdmissionManifests) | undefined,
): HookSource {
  if (manifests === undefined) return (request) => (isExempt(request, plugin) ? undefined : store);
  const both = listing(store, async (group, resource, ...rest) => {
    const others = await store.list(group, resource, ...rest);
    const own = manifests().get(resource) ?? [];
    return own.length === 0 ? others : [...own, ...others];
  });
  const files = listing(store, async (group, resource, ...rest) => {
    const own = manifests().get(resource);
    return own ?? (await store.list(group, resource, ...rest));
  });
  return (request) => (isExempt(request, plugin) ? files : both);
}
