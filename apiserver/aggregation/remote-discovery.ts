/** Converts the resource lists of aggregated API servers for our discovery documents. */
import { normalizeObject } from '../../api/codec/body.ts';
import { decodeShape } from '../../base/json-shape.ts';
import type { APIResource, APIResourceList } from '../../api/types/meta-v1.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { RemoteService } from './remote-services.ts';

/** `pods/requests` → `pods` */
const parentOf = ({ name }: APIResource): string => name.split('/', 1)[0] ?? '';

/**
 * Returns the parent resources that the list omits. For example, metrics adapters list `pods/requests`, but not `pods`.
 * For an empty list, it returns a nameless placeholder resource, which keeps the group and version in discovery.
 */
function implied(all: readonly APIResource[]): APIResource[] {
  if (all.length === 0) return [{ name: '', singularName: '', namespaced: false, kind: '', verbs: [] }];
  const known = new Set(all.map(({ name }) => name));
  const orphans = new Map(all.filter((each) => !known.has(parentOf(each))).map((each) => [parentOf(each), each]));
  return [...orphans].map(([name, { namespaced }]) => ({ name, singularName: '', namespaced, kind: '', verbs: [] }));
}

/**
 * Converts the APIResourceList of a remote group version to ResourceInfos, with subresources under their parents.
 * Throws if a field has the wrong type, because one such field makes all discovery unreadable for Go clients.
 */
export function resourcesOf({ group, version }: RemoteService, answer: unknown): ResourceInfo[] {
  const list = normalizeObject(answer, { group: '', version: 'v1', kind: 'APIResourceList' });
  const all = (list as Partial<APIResourceList>).resources ?? [];
  return [...all.filter(({ name }) => !name.includes('/')), ...implied(all)].map((resource) => ({
    group,
    version,
    resource: resource.name,
    kind: resource.kind,
    singular: resource.singularName ?? '',
    namespaced: resource.namespaced,
    verbs: resource.verbs ?? [],
    shortNames: resource.shortNames ?? [],
    categories: resource.categories ?? [],
    columns: [],
    typeName: '',
    subresources: all
      .filter(({ name }) => name.startsWith(`${resource.name}/`))
      .map((sub) => ({
        name: sub.name.slice(resource.name.length + 1),
        group: sub.group ?? group,
        version: sub.version ?? (sub.group === undefined ? version : ''),
        kind: sub.kind,
        verbs: sub.verbs ?? [],
      })),
  }));
}

/**
 * Returns the URL of a group version's OpenAPI v3 document, if the index of its server lists one. Only the hash comes
 * from that server, so that it cannot send clients to other paths.
 */
export function documentUrlOf({ group, version }: RemoteService, index: unknown): string | undefined {
  const path = `apis/${group}/${version}`;
  const url = decodeShape(index, { paths: { '*': { serverRelativeURL: 'string' } } }).paths?.[path]?.serverRelativeURL;
  if (url === undefined) return undefined;
  const hash = /[?&](hash=[^&#]*)/.exec(url)?.[1];
  return `/openapi/v3/${path}${hash === undefined ? '' : `?${hash}`}`;
}
