/**
 * Writes metrics in Prometheus' text format, for all components:
 * https://prometheus.io/docs/instrumenting/exposition_formats/
 */
import { LruCache } from '../lru-cache.ts';
import type { Histogram } from './duration-histogram.ts';

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

export type MetricKind = 'gauge' | 'counter' | 'histogram';
export type Labels = Readonly<Record<string, string>>;

const escaped = (value: string): string =>
  value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');

const labelled = (name: string, labels: Labels): string => {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}="${escaped(value)}"`);
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`;
};

const head = (name: string, kind: MetricKind, help: string): string =>
  `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n`;

export function metric(
  name: string,
  kind: Exclude<MetricKind, 'histogram'>,
  help: string,
  samples: readonly (readonly [labels: Labels, value: number, measuredMs?: number])[],
): string {
  const lines = samples.map(([labels, value, measuredMs]) => {
    const time = measuredMs === undefined ? '' : ` ${Math.round(measuredMs)}`;
    return `${labelled(name, labels)} ${value}${time}\n`;
  });
  return head(name, kind, help) + lines.join('');
}

function histogramLines(name: string, labels: Labels, { bounds, counts, sum }: Histogram): string {
  let count = 0;
  const lines = counts.map((own, i) => {
    count += own;
    return `${labelled(`${name}_bucket`, { ...labels, le: String(bounds[i] ?? '+Inf') })} ${count}\n`;
  });
  return `${lines.join('')}${labelled(`${name}_sum`, labels)} ${sum}\n${labelled(`${name}_count`, labels)} ${count}\n`;
}

export const histogram = (name: string, help: string, values: Histogram): string =>
  histograms(name, help, [[{}, values]]);

export const histograms = (
  name: string,
  help: string,
  series: readonly (readonly [labels: Labels, values: Histogram])[],
): string =>
  head(name, 'histogram', help) + series.map(([labels, values]) => histogramLines(name, labels, values)).join('');

/**
 * The maximum number of series of one metric; above it, the least recently updated series is dropped. The limit is
 * needed because labels can name objects that come and go, such as webhooks.
 */
const seriesMax = 500;

/** The series of one metric, by their labels. The caller must always pass the labels in the same order. */
export class Series<T> {
  readonly #byLabels = new LruCache<[Labels, T]>(seriesMax);

  /** Replaces the value of a series with the result of `change`, which gets undefined for a new series. */
  update(labels: Labels, change: (before: T | undefined) => T): T {
    const key = Object.values(labels).join('\n');
    const value = change(this.#byLabels.peek(key)?.[1]);
    this.#byLabels.set(key, [labels, value]);
    return value;
  }

  get samples(): [Labels, T][] {
    return this.#byLabels.values();
  }
}

export class Counts extends Series<number> {
  add(labels: Labels, amount = 1): void {
    this.update(labels, (count = 0) => count + amount);
  }
}
