/** The unaggregated discovery documents: APIVersions, APIGroupList, APIGroup, APIResourceList. */
import { createHash } from 'node:crypto';
import { kindOf } from '../../api/kinds/lookup.ts';
import { compareText } from '../../api/meta/go-text.ts';
import { apiVersionOf, parseGroupVersion } from '../../api/schema/schema.ts';
import type { APIGroup, APIGroupList, APIResource, APIResourceList, APIVersions } from '../../api/types/meta-v1.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { storedVersionOf } from '../registry/resource-entry.ts';

export type Served = readonly ResourceInfo[];

/** Hashes the API version in which objects are stored. A changed hash tells clients to migrate the stored objects. */
function storageVersionHash(info: ResourceInfo): string {
  const stored = kindOf(info) ?? { info };
  const { group, version } = parseGroupVersion(storedVersionOf(stored));
  const gvk = `${group}/${info.custom?.storageVersion ?? version}/${info.kind}`;
  return createHash('sha256').update(gvk).digest().subarray(0, 8).toString('base64');
}

/** True if the store holds objects of the resource. TokenReviews, for example, are never stored. */
const isStored = (resource: ResourceInfo): boolean =>
  resource.verbs.includes('get') && kindOf(resource)?.stored !== false;

/** Returns the versions of a group, the preferred one first. */
export function versionsOf(served: Served, group: string): string[] {
  return [...new Set(served.filter((resource) => resource.group === group).map((resource) => resource.version))];
}

/** Returns all API groups except the core group, in the order in which they appear in `served`. */
export const groupsOf = (served: Served): string[] =>
  [...new Set(served.map((resource) => resource.group))].filter((group) => group !== '');

export const apiVersions = (serverAddress: string): APIVersions => ({
  kind: 'APIVersions',
  versions: ['v1'],
  serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
});

function groupBody(served: Served, group: string): APIGroup {
  const versions = versionsOf(served, group).map((version) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions, preferredVersion: versions[0] };
}

export const apiGroup = (served: Served, group: string): APIGroup | undefined =>
  groupsOf(served).includes(group) ? { kind: 'APIGroup', apiVersion: 'v1', ...groupBody(served, group) } : undefined;

export const apiGroupList = (served: Served): APIGroupList => ({
  kind: 'APIGroupList',
  apiVersion: 'v1',
  groups: groupsOf(served).map((group) => groupBody(served, group)),
});

function apiResources(resource: ResourceInfo): APIResource[] {
  const entry: APIResource = {
    name: resource.resource,
    singularName: resource.singular,
    namespaced: resource.namespaced,
    kind: resource.kind,
    verbs: [...resource.verbs],
  };
  if (resource.shortNames.length > 0) entry.shortNames = [...resource.shortNames];
  if (resource.categories.length > 0) entry.categories = [...resource.categories];
  if (isStored(resource)) entry.storageVersionHash = storageVersionHash(resource);
  const subresources = resource.subresources.map((sub): APIResource => {
    const elsewhere = sub.version !== '' && (sub.group !== resource.group || sub.version !== resource.version);
    return {
      name: `${resource.resource}/${sub.name}`,
      singularName: '',
      namespaced: resource.namespaced,
      ...(elsewhere ? { group: sub.group, version: sub.version } : {}),
      kind: sub.kind,
      verbs: [...sub.verbs],
    };
  });
  return [entry, ...subresources];
}

/** Returns the resources of a group version, or undefined if it has none. */
export function apiResourceList(served: Served, group: string, version: string): APIResourceList | undefined {
  const members = served.filter((resource) => resource.group === group && resource.version === version);
  if (members.length === 0) return undefined;
  const resources = members.flatMap(apiResources);
  const isCustom = members.every(({ custom }) => custom !== undefined);
  return {
    kind: 'APIResourceList',
    // As in Kubernetes, the core group's list has no `apiVersion` field.
    ...(group === '' ? {} : { apiVersion: 'v1' }),
    groupVersion: apiVersionOf({ group, version }),
    resources: isCustom ? resources : resources.sort((a, b) => compareText(a.name, b.name)),
  };
}
