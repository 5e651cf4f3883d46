import { createHash } from 'node:crypto';
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import { builtInGroups } from '../../api/kinds/lookup.ts';
import { newMethodNotAllowed, newNotAcceptable, newPathNotFound } from '../../api/meta/status.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import { type RequestContext, sendPageNotFound } from '../request/request-context.ts';
import { parseAccept, acceptsType } from '../request/accept.ts';
import { type AggregatedVersion, groupDiscoveryList } from './aggregated.ts';
import { apiGroup, apiGroupList, apiResourceList, apiVersions, type Served } from './resource-lists.ts';
import { sendTagged } from './send-tagged.ts';

export interface DiscoveryOptions {
  /** the resources that the server serves now, in the order in which to list them, with preferred versions first */
  readonly served: () => Served;
  /** resolves when the list of served resources has caught up with the store */
  readonly catchUp?: () => Promise<void>;
  /** the `host:port` at which clients reach this server */
  readonly serverAddress: string;
}

const aggregatedVersions: readonly AggregatedVersion[] = ['v2', 'v2beta1'];

/** The routes accept all methods, so that a write to an unknown path gets 404 rather than 405. */
const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'];

type Format = 'plain' | AggregatedVersion;

/**
 * Returns the first format in the Accept header that we can serve, or undefined. Discovery is served only as JSON, so
 * entries that ask for protobuf are skipped.
 */
export function negotiate(accept: string | undefined, hasAggregated: boolean): Format | undefined {
  for (const range of parseAccept(accept)) {
    if (!acceptsType(range, 'application/json')) continue;
    const { as, g, v } = range.parameters;
    if (as === undefined) return 'plain';
    const version = aggregatedVersions.find((known) => known === v);
    if (hasAggregated && as === 'APIGroupDiscoveryList' && g === 'apidiscovery.k8s.io' && version) return version;
  }
  return undefined;
}

interface TaggedBody {
  readonly served: Served;
  readonly body: string;
  readonly tag: string;
}

/** Returns a function that serializes aggregated discovery, and caches it until the served resources change. */
function aggregatedBodies(): (served: Served, path: '/api' | '/apis', format: AggregatedVersion) => TaggedBody {
  const written = new Map<string, TaggedBody>();
  return (served, path, format) => {
    const key = `${path} ${format}`;
    const known = written.get(key);
    if (known?.served === served) return known;
    const body = JSON.stringify(groupDiscoveryList(served, path, format));
    const tag = createHash('sha256').update(body).digest('hex').toUpperCase();
    const made = { served, body, tag };
    written.set(key, made);
    return made;
  };
}

/** Like Kubernetes, responds with a Status for paths under a built-in API group, and in plain text for other paths. */
function sendNotFound({ served }: DiscoveryOptions, ctx: RequestContext): void {
  const [, root, group] = ctx.info.path.split('/');
  const isBuiltIn = builtInGroups.has(group ?? '') && served().some((info) => info.group === group);
  if (root === 'api' || isBuiltIn) throw newPathNotFound();
  sendPageNotFound(ctx);
}

/** Returns the unaggregated discovery document of a path such as `/apis/apps/v1`. */
function plainDocument(options: DiscoveryOptions, path: string): object | undefined {
  const [root, group, version, ...rest] = path.split('/').filter((segment) => segment !== '');
  const served = options.served();
  if (rest.length > 0) return undefined;
  if (root === 'api') {
    if (group === undefined) return apiVersions(options.serverAddress);
    return version === undefined ? apiResourceList(served, '', group) : undefined;
  }
  if (group === undefined) return apiGroupList(served);
  return version === undefined ? apiGroup(served, group) : apiResourceList(served, group, version);
}

/** Refuses a write, with 405 if the path has a discovery document and 404 if not. */
function refuseWrite(options: DiscoveryOptions, ctx: RequestContext, path: string): void {
  if (plainDocument(options, path) !== undefined) throw newMethodNotAllowed();
  sendNotFound(options, ctx);
}

async function answer(
  options: DiscoveryOptions,
  bodyOf: ReturnType<typeof aggregatedBodies>,
  ctx: RequestContext,
): Promise<void> {
  const path = withoutTrailingSlashes(ctx.info.path);
  // A client may have learned of a new custom resource from another server, so this server catches up first.
  if (path.startsWith('/apis')) await options.catchUp?.();
  if (ctx.method !== 'GET' && ctx.method !== 'HEAD') {
    refuseWrite(options, ctx, path);
    return;
  }
  const document = plainDocument(options, path);
  if (document === undefined) {
    sendNotFound(options, ctx);
    return;
  }
  const isRoot = path === '/api' || path === '/apis';
  // Without this header, an HTTP cache could give one client's format to another.
  ctx.reply.header('vary', 'Accept');
  const format = negotiate(ctx.headers.accept, isRoot);
  if (format === undefined) throw newNotAcceptable(['application/json']);
  if (format !== 'plain' && isRoot) {
    const contentType = `application/json;g=apidiscovery.k8s.io;v=${format};as=APIGroupDiscoveryList`;
    const { tag, body } = bodyOf(options.served(), path, format);
    await sendTagged(ctx, tag, contentType, () => body);
    return;
  }
  ctx.reply.send(200, 'application/json', JSON.stringify(document));
}

/** Returns the routes for `/api`, `/apis` and all paths below them that are not resources. */
export const discoveryRoutes = (options: DiscoveryOptions): NonResourceRoute[] => {
  const bodyOf = aggregatedBodies();
  const handle = (ctx: RequestContext): Promise<void> => answer(options, bodyOf, ctx);
  return [
    { path: '/api', match: 'exact', methods, handle },
    { path: '/apis', match: 'exact', methods, handle },
    { path: '/api/', match: 'prefix', methods, handle },
    { path: '/apis/', match: 'prefix', methods, handle },
  ];
};
