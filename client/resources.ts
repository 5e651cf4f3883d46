import type { ResourceRef } from './types.ts';

/** A ResourceRef for each built-in resource, typed with the type of its objects: `pods`, `deployments`, … */
export * from './resources.generated.ts';

/** Returns a string such as `apps/v1` or `v1`. */
export const apiVersionOf = (resource: Pick<ResourceRef, 'group' | 'version'>): string =>
  resource.group === '' ? resource.version : `${resource.group}/${resource.version}`;

/** The path of an API group version. A GET on it lists the version's resources. */
export const groupPath = (resource: Pick<ResourceRef, 'group' | 'version'>): string =>
  resource.group === '' ? `/api/${resource.version}` : `/apis/${resource.group}/${resource.version}`;

/** The path of a collection, or of an object and its subresource. */
export function resourcePath(resource: ResourceRef, namespace = '', name = '', subresource = ''): string {
  const scope = resource.namespaced && namespace !== '' ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  const object = name === '' ? '' : `/${encodeURIComponent(name)}`;
  return `${groupPath(resource)}${scope}/${resource.resource}${object}${subresource === '' ? '' : `/${subresource}`}`;
}
