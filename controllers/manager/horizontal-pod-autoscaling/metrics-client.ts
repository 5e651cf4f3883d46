/** Reads metrics.k8s.io, custom.metrics.k8s.io and external.metrics.k8s.io. */
import { getOwn } from '../../../api/meta/clone.ts';
import { decodeShape, type Decoded } from '../../../base/json-shape.ts';
import { decodeMetricsList, quantityIn, type ResourceMetrics } from '../../../client/usage/resource-metrics.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import { millisOf } from '../../../api/meta/quantity.ts';
import { qualified } from '../../../api/meta/status.ts';
import { parseTime, zeroTimeSeconds } from '../../../api/meta/time.ts';
import { parseGroupVersion } from '../../../api/schema/schema.ts';
import type { MetricIdentifier, MetricSpec, ObjectMetricSource } from '../../../api/types/autoscaling-v2.ts';
import { goDurationMs } from '../../../base/time/go-duration.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import type { FetchedMetric, FetchedMetrics } from './fetched-metric.ts';
import type { Sample, Samples } from './pod-groups.ts';
import type { ServedKinds } from './served-kinds.ts';

const metricValue = {
  describedObject: { name: 'string' },
  timestamp: 'string',
  /** the window's length in custom.metrics.k8s.io/v1beta2 */
  windowSeconds: 'number',
  /** the window's length in custom.metrics.k8s.io/v1beta1, also in seconds */
  window: 'number',
  value: true,
} as const;
type MetricValue = Decoded<typeof metricValue>;
const decodeValues = (answer: unknown): MetricValue[] =>
  decodeShape(answer, { items: { '[]': metricValue } }).items ?? [];

const customGroup = 'custom.metrics.k8s.io';
const externalGroup = 'external.metrics.k8s.io';
const windowMsDefault = 60_000;
const msOf = (time: string | undefined): number =>
  (time === undefined ? zeroTimeSeconds : parseTime(time).seconds) * 1000;
const milliOf = (quantity: unknown): bigint => millisOf(quantityIn(quantity));

/** Returns the summed usage of all containers, or that of the named one. Undefined if any of them has no metrics. */
function sampleOf(pod: ResourceMetrics, resource: string, container: string | undefined): Sample | undefined {
  const counted = (pod.containers ?? []).filter(({ name }) => container === undefined || name === container);
  const amounts = counted.map(({ usage }) => getOwn(usage, resource));
  if (counted.length === 0 || amounts.includes(undefined)) return undefined;
  const value = amounts.reduce<bigint>((sum, amount) => sum + milliOf(amount), 0n);
  return { value, atMs: msOf(pod.timestamp), windowMs: goDurationMs(pod.window ?? '0s') ?? 0 };
}

/** Formats a request error as client-go does, if the server sent no message of its own. */
function clientGoMessageOf(error: unknown, resource: string): string {
  if (!(error instanceof ApiError) || error.status !== undefined) return messageOf(error);
  if (error.code === 404) return `the server could not find the requested resource (get ${resource})`;
  if (error.code === 503) return `the server is currently unable to handle the request (get ${resource})`;
  return messageOf(error);
}

export interface MetricsQuery {
  readonly namespace: string;
  /** the selector of the target's pods */
  readonly selector: string;
}

export class MetricsClient {
  readonly #client: KubeClient;
  readonly #kinds: ServedKinds;

  constructor(client: KubeClient, kinds: ServedKinds) {
    this.#client = client;
    this.#kinds = kinds;
  }

  /** Reads all metrics of an autoscaler at the same time. It never rejects. */
  async fetch(specs: readonly MetricSpec[], query: MetricsQuery): Promise<FetchedMetrics> {
    const fetched = await Promise.all(
      specs.map(async (spec): Promise<[MetricSpec, FetchedMetric]> => {
        try {
          return [spec, await this.#one(spec, query)];
        } catch (error) {
          return [spec, { error: messageOf(error) }];
        }
      }),
    );
    return new Map(fetched);
  }

  async #one({ resource, containerResource, pods, object, external }: MetricSpec, query: MetricsQuery) {
    if (resource) return { samples: await this.#resource(resource.name, undefined, query) };
    if (containerResource) {
      return { samples: await this.#resource(containerResource.name, containerResource.container, query) };
    }
    if (pods) return { samples: await this.#ofPods(pods.metric, query) };
    if (object) return { values: [await this.#ofObject(object, query)] };
    if (external) return { values: await this.#external(external.metric, query) };
    throw new Error('the metric has no source');
  }

  async #resource(resource: string, container: string | undefined, query: MetricsQuery): Promise<Samples> {
    const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${query.namespace}/pods`;
    const items = await this.#items(
      decodeMetricsList,
      `${path}?${new URLSearchParams({ labelSelector: query.selector }).toString()}`,
      'pods.metrics.k8s.io',
      'resource',
    );
    return new Map(
      items.flatMap((pod): [string, Sample][] => {
        const sample = sampleOf(pod, resource, container);
        return sample === undefined ? [] : [[pod.metadata?.name ?? '', sample]];
      }),
    );
  }

  async #ofPods(metric: MetricIdentifier, { namespace, selector }: MetricsQuery): Promise<Samples> {
    const items = await this.#custom(`namespaces/${namespace}/pods/*`, metric, selector);
    return new Map(
      items.map(({ describedObject, timestamp, windowSeconds, window, value }) => {
        const seconds = windowSeconds ?? window;
        const windowMs = typeof seconds === 'number' ? seconds * 1000 : windowMsDefault;
        return [describedObject?.name ?? '', { value: milliOf(value), atMs: msOf(timestamp), windowMs }];
      }),
    );
  }

  async #ofObject({ describedObject, metric }: ObjectMetricSource, { namespace }: MetricsQuery): Promise<bigint> {
    const { apiVersion = '', kind, name } = describedObject;
    const { group } = parseGroupVersion(apiVersion);
    // A metric of a Namespace always refers to the autoscaler's own namespace, whatever name the spec gives.
    const isNamespace = kind === 'Namespace' && group === '';
    const at = isNamespace
      ? `namespaces/${namespace}/metrics`
      : `namespaces/${namespace}/${await this.#qualified(group, kind)}/${encodeURIComponent(name)}`;
    const items = await this.#custom(at, metric, '');
    const [first] = items;
    if (first === undefined || items.length > 1) {
      const count = `returned ${items.length} results when we asked for exactly one`;
      throw new Error(`unable to fetch metrics from custom metrics API: the custom metrics API server ${count}`);
    }
    return milliOf(first.value);
  }

  async #qualified(group: string, kind: string): Promise<string> {
    try {
      const { resource } = await this.#kinds.resourceOf(group, kind);
      return qualified({ group, resource });
    } catch (error) {
      const why = `unable to map kind ${qualified({ group, kind })} to resource: ${messageOf(error)}`;
      throw new Error(`unable to fetch metrics from custom metrics API: ${why}`, { cause: error });
    }
  }

  async #custom(at: string, { name, selector }: MetricIdentifier, pods: string): Promise<readonly MetricValue[]> {
    const version = await this.#kinds.versionOf(customGroup);
    if (version === undefined) {
      const why = `no custom metrics API (${customGroup}) registered`;
      throw new Error(`unable to fetch metrics from custom metrics API: ${why}`);
    }
    const query = new URLSearchParams({
      ...(pods !== '' && { labelSelector: pods }),
      ...(selector && { metricLabelSelector: matcherOfSelector(selector).toString() }),
    });
    const path = `/apis/${customGroup}/${version}/${at}/${encodeURIComponent(name)}?${query.toString()}`;
    const isForPods = pods !== '';
    const resource = `${at.split('/')[2]}.${customGroup}`;
    return this.#items(decodeValues, path, resource, 'custom', isForPods);
  }

  async #external({ name, selector }: MetricIdentifier, { namespace }: MetricsQuery): Promise<bigint[]> {
    const query = new URLSearchParams(selector && { labelSelector: matcherOfSelector(selector).toString() });
    const path = `/apis/${externalGroup}/v1beta1/namespaces/${namespace}/${encodeURIComponent(name)}?${query.toString()}`;
    const items = await this.#items(decodeValues, path, `${name}.${externalGroup}`, 'external');
    return items.map(({ value }) => milliOf(value));
  }

  /** Fetches a list of metrics. Errors have Kubernetes' wording, with `which` as the name of the metrics API. */
  async #items<T>(
    decode: (answer: unknown) => T[],
    path: string,
    resource: string,
    which: string,
    needsSome = true,
  ): Promise<readonly T[]> {
    let items: readonly T[];
    try {
      items = decode(await this.#client.request('GET', path));
    } catch (error) {
      const why = `unable to fetch metrics from ${which} metrics API: ${clientGoMessageOf(error, resource)}`;
      throw new Error(why, { cause: error });
    }
    if (needsSome && items.length === 0) throw new Error(`no metrics returned from ${which} metrics API`);
    return items;
  }
}
