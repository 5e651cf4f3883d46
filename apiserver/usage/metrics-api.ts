import { formatQuantity } from '../../api/meta/quantity.ts';
import { newMethodNotAllowed, newNotFound } from '../../api/meta/status.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../base/clock.ts';
import { goDurationText } from '../../base/time/go-duration.ts';
import { sendAny, tableOf } from '../endpoints/answer.ts';
import { sendComputed } from '../endpoints/computed.ts';
import { negotiateOrThrow } from '../endpoints/negotiation.ts';
import { selectorOf } from '../endpoints/request-options.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { Printer } from '../printers/printer.ts';
import type { RequestContext } from '../request/request-context.ts';
import { metricsGroup, metricsResources } from './metrics-resources.ts';
import type { Usage } from './usage-between.ts';
import type { ContainerUsage, UsageReader } from './usage-reader.ts';

export interface MetricsApiOptions {
  readonly store: Pick<ObjectStore, 'get' | 'list'>;
  readonly usage: UsageReader;
  readonly printer: Printer;
  readonly clock: Clock;
  /** true if an APIService routes metrics.k8s.io to another server, such as metrics-server */
  readonly isClaimed: () => boolean;
  readonly enables: (group: string, version: string, resource: string) => boolean;
}

const nanoOf = (units: number): bigint => BigInt(units) * 1_000_000_000n;
const usageOf = ({ nanoCores, memoryBytes }: Pick<Usage, 'nanoCores' | 'memoryBytes'>) => ({
  cpu: formatQuantity({ nano: BigInt(nanoCores), format: 'DecimalSI' }),
  memory: formatQuantity({ nano: nanoOf(memoryBytes), format: 'BinarySI' }),
});
const windowOf = ({ atMs, windowMs }: Usage) => ({ timestamp: rfc3339(atMs), window: goDurationText(windowMs) });

const metadataOf = ({ metadata }: Node | Pod, nowMs: number): KubeObject['metadata'] => ({
  name: metadata?.name,
  ...(metadata?.namespace && { namespace: metadata.namespace }),
  creationTimestamp: rfc3339(nowMs),
  ...(metadata?.labels && { labels: metadata.labels }),
});

function podMetrics(pod: Pod, containers: readonly ContainerUsage[], nowMs: number): KubeObject {
  const oldest = containers.reduce((first, each) => (each.atMs < first.atMs ? each : first));
  return {
    metadata: metadataOf(pod, nowMs),
    ...windowOf(oldest),
    containers: containers.map((each) => ({ name: each.name, usage: usageOf(each) })),
  };
}

/** Returns the object to print as a table row. For a pod, it adds `usage`: the sum over all containers. */
function rowOf(object: KubeObject, containers: readonly ContainerUsage[] | undefined): KubeObject {
  if (containers === undefined) return object;
  const total = (field: 'nanoCores' | 'memoryBytes'): number => containers.reduce((sum, each) => sum + each[field], 0);
  return { ...object, usage: usageOf({ nanoCores: total('nanoCores'), memoryBytes: total('memoryBytes') }) };
}

interface Found {
  readonly object: KubeObject;
  readonly containers?: readonly ContainerUsage[];
}

/** Serves metrics.k8s.io, which `kubectl top` and autoscalers read, unless an APIService routes it elsewhere. */
export class MetricsApi {
  readonly #options: MetricsApiOptions;
  readonly #enabled: readonly ResourceInfo[];

  constructor(options: MetricsApiOptions) {
    this.#options = options;
    this.#enabled = metricsResources.filter(({ group, version, resource }) =>
      options.enables(group, version, resource),
    );
  }

  /** The resources for discovery. Returns the same array instance as long as they are unchanged. */
  get served(): readonly ResourceInfo[] {
    return this.#options.isClaimed() ? none : this.#enabled;
  }

  /** Returns the resource type that a request targets; undefined if this API does not serve it. */
  infoFor({ info: { group, version, resource, subresource, namespace, verb } }: RequestContext) {
    if (group !== metricsGroup || subresource !== '') return undefined;
    const info = this.served.find((each) => each.version === version && each.resource === resource);
    const isEverywhere = namespace === '' && verb !== 'get';
    return info?.namespaced === (namespace !== '') || (info?.namespaced && isEverywhere) ? info : undefined;
  }

  async handle(ctx: RequestContext, info: ResourceInfo): Promise<void> {
    const { clock, printer } = this.#options;
    const { verb, name, namespace } = ctx.info;
    if (verb !== 'get' && verb !== 'list') throw newMethodNotAllowed();
    const form = negotiateOrThrow(ctx, info);
    const found = info.namespaced ? await this.#pods(ctx) : await this.#nodes(ctx);
    const kind = { kind: info.kind, apiVersion: apiVersionOf(info) };
    if (verb === 'get' && found.length === 0) {
      throw newNotFound(info, namespace === '' ? name : `${namespace}/${name}`);
    }
    const objects = found.map(({ object }) => object);
    if (form.as === 'table') {
      const rows = found.map(({ object, containers }) => rowOf({ ...kind, ...object }, containers));
      sendAny(ctx, 200, tableOf(ctx, printer, { info }, rows, { nowMs: clock.nowMs() }), form);
    } else sendComputed(ctx, info, objects, form);
  }

  /** Returns the pods or nodes that a request selects. Throws 404 for a name that does not exist. */
  async #selected(ctx: RequestContext, resource: 'pods' | 'nodes'): Promise<readonly KubeObject[]> {
    const { store } = this.#options;
    const { verb, name, namespace } = ctx.info;
    if (verb === 'get') {
      const object = await store.get('', resource, namespace, name);
      if (object === undefined) throw newNotFound({ group: '', resource }, name);
      return [object];
    }
    const selects = selectorOf(ctx, { fieldLabels: undefined });
    const all = await store.list('', resource, namespace);
    return selects === undefined ? all : all.filter((object) => selects({ object, outline: object }));
  }

  async #pods(ctx: RequestContext): Promise<Found[]> {
    const pods = (await this.#selected(ctx, 'pods')) as readonly Pod[];
    const usage = await this.#options.usage.ofPods(pods);
    const nowMs = this.#options.clock.nowMs();
    return [...usage].map(([pod, containers]) => ({ object: podMetrics(pod, containers, nowMs), containers }));
  }

  async #nodes(ctx: RequestContext): Promise<Found[]> {
    const nodes = (await this.#selected(ctx, 'nodes')) as readonly Node[];
    const usage = await this.#options.usage.ofNodes(nodes);
    const nowMs = this.#options.clock.nowMs();
    return [...usage].map(([node, used]) => ({
      object: { metadata: metadataOf(node, nowMs), ...windowOf(used), usage: usageOf(used) },
    }));
  }
}

const none: readonly ResourceInfo[] = [];
