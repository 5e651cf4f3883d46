import { decodeResourceList } from './resource-list.ts';
import type { APIGroupDiscovery, APIGroupDiscoveryList } from '../api/types/apidiscovery-v2.ts';
import type { APIGroupList, APIVersions } from '../api/types/meta-v1.ts';
import { messageOf } from './api-errors.ts';
import type { KubeClient, ResourceRef } from './types.ts';

export interface DiscoveredResource extends ResourceRef {
  readonly verbs: readonly string[];
  /** the resource's other names: the singular and the short names */
  readonly aliases: readonly string[];
}

export interface Discovery {
  /** ordered by API group: the core group first, then the others in the server's order */
  readonly resources: DiscoveredResource[];
  /** group versions that did not respond, with the reason. Their resources are not listed, but may still exist */
  readonly failures: { groupVersion: string; message: string }[];
}

/** The Accept header for aggregated discovery. Servers before 1.30 ignore that format, and send plain JSON. */
const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json';

const isAggregated = (answer: { readonly kind?: string }): answer is APIGroupDiscoveryList =>
  answer.kind === 'APIGroupDiscoveryList';

/**
 * Returns each resource (no subresources) once, in its API group's preferred version. A resource that the preferred
 * version lacks is returned in the first version that has it.
 */
export async function discoverResources(client: KubeClient, signal?: AbortSignal): Promise<Discovery> {
  const ask = <T>(path: string): Promise<T | APIGroupDiscoveryList> =>
    client.request('GET', path, undefined, signal, aggregated);
  const groups = await ask<APIGroupList>('/apis');
  if (!isAggregated(groups)) return inBestVersions(await discoverEach(client, groups, signal));
  const core = await ask<APIVersions>('/api');
  return inBestVersions(summaryOf([...((isAggregated(core) && core.items) || []), ...(groups.items ?? [])]));
}

function inBestVersions({ resources, failures }: Discovery): Discovery {
  const best = new Map<string, DiscoveredResource>();
  for (const each of resources) {
    const name = `${each.resource}.${each.group}`;
    if (!best.has(name)) best.set(name, each);
  }
  return { resources: [...best.values()], failures };
}

const aliasesOf = (singular = '', shortNames: readonly string[] = []): string[] =>
  [singular, ...shortNames].filter((alias) => alias !== '');

function summaryOf(groups: readonly APIGroupDiscovery[]): Discovery {
  const discovery: Discovery = { resources: [], failures: [] };
  for (const { metadata, versions = [] } of groups) {
    const group = metadata?.name ?? '';
    for (const { version = '', resources = [], freshness } of versions) {
      if (freshness === 'Stale') {
        discovery.failures.push({ groupVersion: `${group}/${version}`, message: 'its server does not answer' });
        continue;
      }
      for (const { resource = '', responseKind, scope, verbs = [], singularResource, shortNames } of resources) {
        // an entry without a kind is not a resource; it exists only to list subresources
        const kind = responseKind?.kind;
        if (!kind) continue;
        const aliases = aliasesOf(singularResource, shortNames);
        const namespaced = scope === 'Namespaced';
        discovery.resources.push({ group, version, resource, kind, namespaced, verbs, aliases });
      }
    }
  }
  return discovery;
}

/** Requests each group version separately, for servers without aggregated discovery. */
async function discoverEach(client: KubeClient, { groups }: APIGroupList, signal?: AbortSignal): Promise<Discovery> {
  const listed = groups.flatMap(({ preferredVersion, versions }) => [preferredVersion ?? [], versions].flat());
  const groupVersions = new Set(['v1', ...listed.map(({ groupVersion }) => groupVersion)]);
  const failures: Discovery['failures'] = [];
  const found = await Promise.all(
    [...groupVersions].map(async (groupVersion) => {
      try {
        const path = groupVersion === 'v1' ? '/api/v1' : `/apis/${groupVersion}`;
        const list = await client.request('GET', path, undefined, signal);
        return resourcesOf(list, groupVersion);
      } catch (error) {
        failures.push({ groupVersion, message: messageOf(error) });
        return [];
      }
    }),
  );
  return { resources: found.flat(), failures };
}

function resourcesOf(list: unknown, groupVersion: string): DiscoveredResource[] {
  const [group = '', version = ''] = groupVersion.includes('/') ? groupVersion.split('/') : ['', groupVersion];
  return decodeResourceList(list)
    .filter((resource) => !resource.name.includes('/'))
    .map(({ name, kind, namespaced, verbs, singularName, shortNames }) => ({
      group,
      version,
      resource: name,
      kind,
      namespaced,
      verbs,
      aliases: aliasesOf(singularName, shortNames),
    }));
}

export const resourceId = (ref: ResourceRef): string => `${ref.resource}.${ref.version}.${ref.group}`;

/** True if a version of the group did not respond, so that a resource which discovery lacks may still exist. */
export const isGroupIncomplete = ({ failures }: Discovery, group: string): boolean =>
  failures.some(({ groupVersion }) => (groupVersion.split('/').at(-2) ?? '') === group);
