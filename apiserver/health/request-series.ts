import type { Registry } from 'prom-client';

type Labels = Readonly<Record<string, string>>;

interface Value {
  readonly labels: Labels;
  readonly value: number;
  readonly metricName?: string;
}

interface Named {
  readonly name: string;
  readonly help: string;
}

/** Registers a metric whose values are computed when a client reads them. */
function register(registry: Registry, type: string, { name, help }: Named, values: () => Iterable<Value>): void {
  const get = async () => ({ name, help, type, values: [...values()], aggregator: 'sum' });
  registry.registerMetric({ name, help, type, get } as unknown as Parameters<Registry['registerMetric']>[0]);
}

/**
 * Counters by labels. The caller keeps the series that it counts in. prom-client's counters sort, check and join the labels
 * each time, which took a tenth of the CPU time of a small request.
 */
export class CounterSeries {
  readonly #series: { readonly labels: Labels; count: number }[] = [];

  constructor(registry: Registry, named: Named) {
    register(registry, 'counter', named, () => this.#series.map(({ labels, count }) => ({ labels, value: count })));
  }

  add(labels: Labels): { count: number } {
    const series = { labels, count: 0 };
    this.#series.push(series);
    return series;
  }
}

/** A histogram for one set of labels. */
export class Distribution {
  readonly labels: Labels;
  readonly #bounds: readonly number[];
  readonly #counts: number[];
  #sum = 0;

  constructor(labels: Labels, bounds: readonly number[]) {
    this.labels = labels;
    this.#bounds = bounds;
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.#bounds.length && value > this.#bounds[bucket]!) bucket++;
    this.#counts[bucket]!++;
    this.#sum += value;
  }

  *values(name: string): Generator<Value> {
    const { labels } = this;
    let count = 0;
    for (const [i, own] of this.#counts.entries()) {
      count += own;
      const le = i < this.#bounds.length ? String(this.#bounds[i]) : '+Inf';
      yield { labels: { le, ...labels }, value: count, metricName: `${name}_bucket` };
    }
    yield { labels, value: this.#sum, metricName: `${name}_sum` };
    yield { labels, value: count, metricName: `${name}_count` };
  }
}

export class HistogramSeries {
  readonly #bounds: readonly number[];
  readonly #series: Distribution[] = [];

  constructor(registry: Registry, named: Named, bounds: readonly number[]) {
    this.#bounds = bounds;
    this.alsoAs(registry, named);
  }

  /** Shows the same numbers under a name. */
  alsoAs(registry: Registry, named: Named): void {
    register(registry, 'histogram', named, () => this.#series.flatMap((series) => [...series.values(named.name)]));
  }

  add(labels: Labels): Distribution {
    const series = new Distribution(labels, this.#bounds);
    this.#series.push(series);
    return series;
  }
}
