import { pinnedValue } from '../../api/meta/fields.ts';
import { parseLabelSelector, SelectorError } from '../../api/meta/labels.ts';
import { nameIsPathSegment } from '../../api/meta/names.ts';
import { requestVerbs } from '../../api/meta/request-verbs.ts';

export type ResourceVerb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection';

/** The resource and verb of a request, parsed from its method and URL alone (RequestInfo in k8s.io/apiserver). */
export interface RequestInfo {
  readonly isResourceRequest: boolean;
  /** a ResourceVerb, or the lower-case HTTP method if `isResourceRequest` is false */
  readonly verb: string;
  /** the path without the query; percent-decoded only for non-resource requests */
  readonly path: string;
  /** '' for the core group */
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  /** '' without a subresource */
  readonly subresource: string;
  /** '' for cluster-scoped resources and for lists over all namespaces */
  readonly namespace: string;
  /** '' if the path has no name, except that a list or watch with `fieldSelector=metadata.name=x` has the name x */
  readonly name: string;
  /** the selectors of a list, watch or deletecollection, for authorization */
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

const namespaceSubresources: ReadonlySet<string> = new Set(['status', 'finalize']);

/** Reads a boolean query parameter. Any value is true, even an empty one, except `false` and `0`. */
export const isTrue = (value: string | null): boolean =>
  value !== null && value !== '0' && value.toLowerCase() !== 'false';

const noResource = { group: '', version: '', resource: '', subresource: '', namespace: '', name: '' };

export const nonResourceRequest = (verb: string, path: string): RequestInfo => ({
  isResourceRequest: false,
  verb,
  path,
  ...noResource,
});

/** Describes a request to ask an authorizer about. Omitted fields are ''. */
export const resourceRequest = (verb: string, fields: Partial<RequestInfo>): RequestInfo => ({
  isResourceRequest: true,
  verb,
  path: '',
  ...noResource,
  ...fields,
});

/** Matches a `nonResourceURLs` pattern of an RBAC rule or an audit rule. */
export const pathMatches = (pattern: string, path: string): boolean =>
  pattern === '*' || pattern === path || (pattern.endsWith('*') && path.startsWith(pattern.replace(/(?<!\*)\*+$/, '')));

export const readVerbs: ReadonlySet<string> = new Set(['get', 'list', 'watch', 'head']);

function hasValidListOptions(query: URLSearchParams): boolean {
  if (!['limit', 'timeoutSeconds'].every((name) => /^([+-]?\d+)?$/.test(query.get(name) ?? ''))) return false;
  try {
    parseLabelSelector(query.get('labelSelector') ?? '');
    return true;
  } catch (error) {
    if (error instanceof SelectorError) return false;
    throw error;
  }
}

/** Returns x if the field selector requires `metadata.name=x`, else ''. Used for authorization by name. */
function selectedName(query: URLSearchParams): string {
  const selector = query.get('fieldSelector') ?? '';
  const name = selector === '' ? undefined : pinnedValue(selector, 'metadata.name');
  return name === undefined || nameIsPathSegment(name, false).length > 0 || !hasValidListOptions(query) ? '' : name;
}

/**
 * Sets the verb and selectors of a request without a name in its path.
 * A field selector can supply the name for a list or watch, but never for a deletecollection.
 */
function ofCollection(info: RequestInfo, query: URLSearchParams): RequestInfo {
  if (info.verb !== 'get' && info.verb !== 'delete') return info;
  const reading = isTrue(query.get('watch')) ? 'watch' : 'list';
  const fieldSelector = query.get('fieldSelector');
  const labelSelector = query.get('labelSelector');
  return {
    ...info,
    ...(info.verb === 'get' ? { verb: reading, name: selectedName(query) } : { verb: 'deletecollection' }),
    ...(fieldSelector !== null && { fieldSelector }),
    ...(labelSelector !== null && { labelSelector }),
  };
}

/** Splits a path as Kubernetes does: it trims leading and trailing slashes, but keeps empty segments in between. */
function segmentsOf(path: string): string[] {
  const parts = path.split('/');
  return parts.slice(parts.findIndex(Boolean), parts.findLastIndex(Boolean) + 1);
}

/**
 * `/api/v1/namespaces/default/pods/web/status` → get, '', v1, pods, default, web, status.
 * Throws URIError on a path that is not percent-encoded properly.
 */
export function parseRequestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const decoded = path.includes('%') ? decodeURIComponent(path) : path;
  const parts = segmentsOf(decoded);
  const root = parts.shift();
  if (root !== 'api' && root !== 'apis') return nonResourceRequest(method.toLowerCase(), decoded);
  const group = root === 'apis' ? parts.shift() : '';
  const version = parts.shift();
  if (group === undefined || version === undefined || parts.length === 0)
    return nonResourceRequest(method.toLowerCase(), decoded);

  // Legacy paths such as /api/v1/watch/pods have the verb before the resource.
  const pathVerb = parts.length > 1 && (parts[0] === 'watch' || parts[0] === 'proxy') ? parts.shift() : undefined;
  const verb = pathVerb ?? requestVerbs[method] ?? '';
  let namespace = '';
  if (parts[0] === 'namespaces' && parts[1] !== undefined) {
    namespace = parts[1];
    if (parts[2] !== undefined && !namespaceSubresources.has(parts[2])) parts.splice(0, 2);
  }
  const [resource = '', name = '', third = ''] = parts;
  const subresource = verb === 'proxy' ? '' : third;
  const info = { isResourceRequest: true, verb, path, group, version, resource, subresource, namespace, name };
  return name === '' ? ofCollection(info, query) : info;
}
