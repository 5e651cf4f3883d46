/** The metrics at /metrics, under kube-apiserver's names. */
import { DurationHistogram, Histogram } from '../../base/metrics/duration-histogram.ts';
import { histograms, metric, metricsContentType } from '../../base/metrics/metrics-text.ts';
import { processMetrics } from '../../base/metrics/process-metrics.ts';
import { applyMediaType } from '../endpoints/media-types.ts';
import { eventLoopMetrics } from './event-loop-lag.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import type { RequestContext } from '../request/request-context.ts';
import { readVerbs, type RequestInfo } from '../request/request-info.ts';
import { isLongRunning } from '../request/long-running.ts';

export interface MetricsOptions {
  /** how many objects of each resource the store holds, according to the watch caches */
  readonly objectCounts?: () => Iterable<readonly [resource: string, count: number]>;
  /**
   * true if the server serves the resource now. Unknown resources get empty labels, so that clients cannot create
   * unlimited series.
   */
  readonly serves: (name: ResourceName) => boolean;
}

const durationBounds = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];

const sizeBounds = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];

const verbLabels: Readonly<Record<string, string>> = {
  get: 'GET',
  list: 'LIST',
  watch: 'WATCH',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETECOLLECTION',
};

type ResourceName = Record<'group' | 'version' | 'resource' | 'subresource', string>;
type Labels = ResourceName & Record<'verb' | 'scope', string>;

const unknownResource: ResourceName = { group: '', version: '', resource: '', subresource: '' };
const seriesBeforePruningMin = 200;

function scopeOf(info: RequestInfo): string {
  if (!info.isResourceRequest) return '';
  if (info.name !== '') return 'resource';
  return info.namespace === '' ? 'cluster' : 'namespace';
}

const kindOf = ({ info }: RequestContext): 'readOnly' | 'mutating' =>
  readVerbs.has(info.verb) ? 'readOnly' : 'mutating';

/** The metrics of requests with the same labels. Each metric is created on first use. */
interface RequestSeries {
  readonly labels: Labels;
  /** the response counts, by status code and dry run */
  readonly answers: Map<string, { readonly code: number; readonly dryRun: string; count: number }>;
  /** long-running requests that are open */
  open?: number;
  duration?: DurationHistogram;
  bytes?: Histogram;
}

/** The event loop metrics. All API servers of a process share them, so their sampling never stops. */
let ofEventLoop: (() => string) | undefined;

/** Counts and times requests. It also provides the route for /metrics. */
export class ApiServerMetrics {
  readonly #options: MetricsOptions;
  readonly #ofEventLoop = (ofEventLoop ??= eventLoopMetrics());
  readonly #others: (() => string)[] = [];
  readonly #series = new Map<string, RequestSeries>();
  readonly #inflight = { readOnly: 0, mutating: 0 };
  #seriesBeforePruning = seriesBeforePruningMin;

  constructor(options: MetricsOptions) {
    this.#options = options;
  }

  /** Adds the metrics of another part of the server. */
  include(text: () => string): void {
    this.#others.push(text);
  }

  /** Records the start of a request. Returns its series, which the caller passes to `ended`. */
  began(ctx: RequestContext): RequestSeries {
    const series = this.#seriesOf(ctx);
    if (isLongRunning(ctx.info)) series.open = (series.open ?? 0) + 1;
    else this.#inflight[kindOf(ctx)]++;
    return series;
  }

  ended(series: RequestSeries, ctx: RequestContext, code: number, durationMs: number, bytes: number): void {
    this.#count(series, code, ctx.query.get('dryRun') === 'All' ? 'All' : '');
    if (isLongRunning(ctx.info)) {
      series.open = (series.open ?? 1) - 1;
      return;
    }
    this.#inflight[kindOf(ctx)]--;
    series.duration ??= new DurationHistogram(durationBounds);
    series.duration.observe(durationMs);
    if (!readVerbs.has(ctx.info.verb)) return;
    series.bytes ??= new Histogram(sizeBounds);
    series.bytes.add(bytes);
  }

  routes(): NonResourceRoute[] {
    return [
      {
        path: '/metrics',
        match: 'exact',
        handle: (ctx) => {
          const texts = [
            processMetrics(),
            this.#ofEventLoop(),
            this.#requestsText(),
            this.#objectsText(),
            ...this.#others.map((text) => text()),
          ];
          ctx.reply.send(200, metricsContentType, texts.join(''));
        },
      },
    ];
  }

  #seriesOf(ctx: RequestContext): RequestSeries {
    const labels = this.#labels(ctx);
    const { verb, group, version, resource, subresource, scope } = labels;
    const key = `${verb} ${group} ${version} ${resource} ${subresource} ${scope}`;
    let series = this.#series.get(key);
    if (series === undefined) {
      if (this.#series.size >= this.#seriesBeforePruning) this.#prune();
      series = { labels, answers: new Map() };
      this.#series.set(key, series);
    }
    return series;
  }

  /** Drops the series of resources that are no longer served, such as those of a deleted CRD. */
  #prune(): void {
    for (const [key, { labels }] of this.#series) {
      if (labels.resource !== '' && !this.#options.serves(labels)) this.#series.delete(key);
    }
    this.#seriesBeforePruning = Math.max(seriesBeforePruningMin, 2 * this.#series.size);
  }

  #count({ answers }: RequestSeries, code: number, dryRun: string): void {
    const key = `${code}${dryRun}`;
    let answer = answers.get(key);
    if (answer === undefined) {
      answer = { code, dryRun, count: 0 };
      answers.set(key, answer);
    }
    answer.count++;
  }

  #labels(ctx: RequestContext): Labels {
    const { info } = ctx;
    const { group, version, resource, subresource } =
      info.isResourceRequest && this.#options.serves(info) ? info : unknownResource;
    const apply = ctx.method === 'PATCH' && ctx.headers['content-type']?.startsWith(applyMediaType);
    return {
      verb: apply ? 'APPLY' : (verbLabels[info.verb] ?? 'other'),
      group,
      version,
      resource,
      subresource,
      scope: scopeOf(info),
    };
  }

  #requestsText(): string {
    this.#prune();
    const all = [...this.#series.values()];
    const answers = all.flatMap(({ labels, answers }) =>
      [...answers.values()].map(
        ({ code, dryRun, count }) =>
          [{ ...labels, dry_run: dryRun, code: String(code), component: 'apiserver' }, count] as const,
      ),
    );
    const durations = all.flatMap(({ labels, duration }) => (duration ? [[labels, duration] as const] : []));
    const sizes = all.flatMap(({ labels, bytes }) => (bytes ? [[labels, bytes] as const] : []));
    const inflight = Object.entries(this.#inflight).map(([kind, count]) => [{ request_kind: kind }, count] as const);
    const durationHelp =
      'Response latency distribution in seconds for each verb, group, version, resource, subresource, scope.';
    return [
      metric(
        'apiserver_request_total',
        'counter',
        'Counter of apiserver requests broken out for each verb, dry run value, group, version, resource, scope, component, and HTTP response code.',
        answers,
      ),
      histograms('apiserver_request_duration_seconds', durationHelp, durations),
      // the same data under a second name, which Kubernetes' service level objectives (SLOs) use
      histograms('apiserver_request_sli_duration_seconds', durationHelp, durations),
      histograms(
        'apiserver_response_sizes',
        'Response size distribution in bytes for each group, version, verb, resource, subresource, scope.',
        sizes,
      ),
      metric('apiserver_current_inflight_requests', 'gauge', 'Number of requests now in flight, by kind.', inflight),
      metric(
        'apiserver_longrunning_requests',
        'gauge',
        'Number of long-running requests now open: watches and streams.',
        all.flatMap(({ labels, open }) => (open === undefined ? [] : [[labels, open] as const])),
      ),
    ].join('');
  }

  #objectsText(): string {
    const counts = [...(this.#options.objectCounts?.() ?? [])].map(
      ([resource, count]) => [{ resource }, count] as const,
    );
    return metric(
      'apiserver_storage_objects',
      'gauge',
      'Number of stored objects at the time of last check split by kind.',
      counts,
    );
  }
}
