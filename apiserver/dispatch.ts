import type { Aggregator } from './aggregation/aggregator.ts';
import { customResourceDefinition } from '../api/kinds/apiextensions/custom-resource-definition.ts';
import { newMethodNotAllowed } from '../api/meta/status.ts';
import type { ReviewEndpoint } from './authorization/reviews.ts';
import { bind } from './endpoints/subresources/binding.ts';
import { readComputed, type ComputedResource } from './endpoints/computed.ts';
import type { EndpointServices } from './endpoints/resource-request.ts';
import { review } from './endpoints/subresources/review.ts';
import { handlerFor } from './verbs.ts';
import type { NonResourceRoute } from './request/non-resource-route.ts';
import { type RequestContext, sendPageNotFound } from './request/request-context.ts';
import type { RequestInfo } from './request/request-info.ts';
import type { Stage } from './request/stage.ts';
import type { MetricsApi } from './usage/metrics-api.ts';
import type { ResourceEntry } from './registry/resource-entry.ts';
import type { ResourceCatalog } from './registry/catalog.ts';
import { SharedTurns } from '../base/time/slices.ts';
import { unavailable } from './request/error-status.ts';

export interface DispatchOptions {
  readonly stages: readonly Stage[];
  readonly routes: readonly NonResourceRoute[];
  readonly reviews: readonly ReviewEndpoint[];
  readonly computed?: readonly ComputedResource[];
  readonly services: EndpointServices;
  readonly catalog: ResourceCatalog;
  /** serves the API group metrics.k8s.io */
  readonly metrics?: Pick<MetricsApi, 'infoFor' | 'handle'>;
  /** passes requests on to extension API servers */
  readonly aggregator?: Pick<Aggregator, 'remoteFor' | 'handle'>;
  /** returns false for a disabled resource, which the server then treats as if it did not exist */
  readonly enables?: (group: string, version: string, resource: string) => boolean;
}

const collectionVerbs: ReadonlySet<string> = new Set(['list', 'watch', 'deletecollection']);
const writeVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);
/** Spreads bursts of writes over several event loop turns. All API servers in this process share this instance. */
const writeTurns = new SharedTurns();
/** The text is copied from kube-apiserver. */
const notInstalled = 'the request has been made before all known HTTP paths have been installed, please try again';
const readMethods: readonly string[] = ['GET', 'HEAD'];

/** Finds the route for a path. An exact match wins, then the longest prefix. */
class RouteTable {
  readonly #exact = new Map<string, NonResourceRoute>();
  readonly #prefixes: readonly NonResourceRoute[];

  constructor(routes: readonly NonResourceRoute[]) {
    for (const route of routes) if (route.match === 'exact') this.#exact.set(route.path, route);
    const prefixes = routes.filter((route) => route.match === 'prefix');
    this.#prefixes = prefixes.sort((a, b) => b.path.length - a.path.length);
  }

  find(path: string): NonResourceRoute | undefined {
    return this.#exact.get(path) ?? this.#prefixes.find((route) => path.startsWith(route.path));
  }

  get paths(): string[] {
    return [...this.#exact.keys()].sort();
  }
}

/** Passes a request through the stages to its handler. */
export function dispatcher(options: DispatchOptions): (ctx: RequestContext) => Promise<void> {
  const routes = new RouteTable(options.routes);
  const route = async (ctx: RequestContext): Promise<void> => {
    const remote = options.aggregator?.remoteFor(ctx);
    if (remote !== undefined) {
      await options.aggregator?.handle(ctx, remote);
      return;
    }
    const metricsInfo = ctx.info.isResourceRequest ? options.metrics?.infoFor(ctx) : undefined;
    if (metricsInfo !== undefined) {
      await options.metrics?.handle(ctx, metricsInfo);
      return;
    }
    if (ctx.info.isResourceRequest && (await answerResource(options, ctx))) return;
    await answerRoute(routes, ctx);
  };
  const answer = async (ctx: RequestContext): Promise<void> => {
    await route(ctx);
    // a response occupies memory until the client has read it, so the request counts as in flight until then
    if (ctx.reply.sent) await ctx.reply.taken;
  };
  return (ctx) => {
    const run = (index: number): Promise<void> => {
      const stage = options.stages[index];
      return stage === undefined ? answer(ctx) : stage(ctx, () => run(index + 1));
    };
    return run(0);
  };
}

async function answerRoute(routes: RouteTable, ctx: RequestContext): Promise<void> {
  const { path } = ctx.info;
  const route = routes.find(path);
  if (route === undefined) {
    if (path === '/') ctx.reply.json(200, { paths: routes.paths });
    else sendPageNotFound(ctx);
    return;
  }
  if (!(route.methods ?? readMethods).includes(ctx.method)) throw newMethodNotAllowed();
  await route.handle(ctx);
}

/**
 * True if the request is for a Namespace object itself. `/api/v1/namespaces/x` is parsed as name x
 * in namespace x, so that administrators of x are authorized for it. The result must be false for `…/x/namespaces/y`
 * and for the list `…/x/namespaces`, because they would expose other namespaces. With the field selector
 * `metadata.name=x`, that list request would be parsed as name x too, so the result is also false for any request with
 * a field selector.
 */
const isNamespaceItself = ({ group, resource, namespace, name, fieldSelector }: RequestInfo): boolean =>
  group === '' && resource === 'namespaces' && name === namespace && fieldSelector === undefined;

/** Handles a request for a resource. Returns false if there is no such resource. */
async function answerResource(options: DispatchOptions, ctx: RequestContext): Promise<boolean> {
  const { group, version, resource, subresource, namespace, verb } = ctx.info;
  const { services } = options;
  if (verb === 'proxy' || options.enables?.(group, version, resource) === false) return false;
  const entry = await findEntry(options, ctx.info);
  if (entry === undefined) return answerUnstored(options, ctx);
  const { namespaced } = entry.info;
  if (entry.deprecation !== undefined) {
    ctx.reply.warn(entry.deprecation);
    ctx.audit?.annotate('k8s.io/deprecated', 'true');
  }
  // `/api/v1/namespaces/x/nodes` is not a valid path; neither is `/api/v1/pods/x`.
  if (!namespaced && namespace !== '' && !isNamespaceItself(ctx.info)) return false;
  if (namespaced && namespace === '' && verb !== 'list' && verb !== 'watch') {
    if (entry.custom !== undefined) return false;
    if (ctx.info.path.split('/').filter(Boolean).length > (group === '' ? 3 : 4)) return false;
    throw newMethodNotAllowed();
  }
  // A create must have no name in its path, and the other verbs for single objects must have one.
  if (subresource === '' && (verb === 'create') !== (ctx.info.name === '') && !collectionVerbs.has(verb)) {
    throw newMethodNotAllowed();
  }
  const handler = handlerFor(entry, verb, subresource, ctx.info.name);
  if (writeVerbs.has(verb)) await writeTurns.begin();
  await handler({ ctx, entry, services, storage: services.storageOf(entry) });
  return true;
}

/** Waits briefly for the latest CRDs, for discovery. Throws 503 if none have been loaded yet. */
export async function catchUp(catalog: ResourceCatalog): Promise<void> {
  if (!(await catalog.synced())) throw unavailable(notInstalled);
  await catalog.catchUp();
}

/**
 * Finds the resource. If it is unknown and its group contains a dot, as all custom groups do, its CRD may have just
 * been created through another server. In that case we catch up with the store, or throw 503, and look again.
 * A 404 for an object that exists would make the garbage collector delete the object's dependents.
 */
async function findEntry(
  { catalog, services }: DispatchOptions,
  { group, version, resource }: RequestInfo,
): Promise<ResourceEntry | undefined> {
  const known = catalog.entryFor(group, version, resource);
  if (known !== undefined || !group.includes('.') || catalog.servedInfo(group, version, resource)) return known;
  if (!(await catalog.synced())) throw unavailable(notInstalled);
  await services.storageOf(customResourceDefinition).reader.catchUpOrFail();
  return catalog.entryFor(group, version, resource);
}

async function answerUnstored(options: DispatchOptions, ctx: RequestContext): Promise<boolean> {
  const { reviews, services, catalog, computed = [] } = options;
  const { group, version, resource, subresource, namespace, verb } = ctx.info;
  const info = catalog.servedInfo(group, version, resource);
  if (info === undefined || subresource !== '' || info.namespaced !== (namespace !== '')) return false;
  const readable = computed.find((candidate) => candidate.group === group && candidate.resource === resource);
  if (readable !== undefined) {
    await readComputed(ctx, info, readable, { printer: services.printer, nowMs: services.clock.nowMs() });
    return true;
  }
  if (verb !== 'create') throw newMethodNotAllowed();
  const endpoint = reviews.find((candidate) => candidate.group === group && candidate.resource === resource);
  if (endpoint !== undefined) {
    await review(ctx, info, endpoint);
    return true;
  }
  const pods = catalog.entryFor('', 'v1', 'pods');
  if (resource !== 'bindings' || pods === undefined) return false;
  await bind({ ctx, entry: pods, services, storage: services.storageOf(pods) });
  return true;
}
