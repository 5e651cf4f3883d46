import { readFile } from 'node:fs/promises';
import { deserialize, serialize } from 'node:v8';
import { usageRanges, type UsageRange, type UsageSelection } from '../../../api/pods/usage-ranges.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { writeWhole } from '../../../base/files/write-whole.ts';
import type { Summary } from '../stats/summary-types.ts';
import { UsageRing } from './usage-ring.ts';

/** The history keeps at most this many containers per node, including deleted ones. Each takes about 4 KB. */
export const seriesMax = 500;
const saveMs = 300_000;
const formatVersion = 1;
const ranges = Object.keys(usageRanges) as UsageRange[];
const fields = ['cpu', 'memory'] as const;

export interface SeriesName {
  /** all three fields are '' for the node itself */
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

interface Series {
  readonly name: SeriesName;
  readonly rings: Readonly<Record<UsageRange, Readonly<Record<(typeof fields)[number], UsageRing>>>>;
  /** the CPU time at the last sample */
  cpu: { readonly seconds: number; readonly atMs: number } | undefined;
  /** the sums for the current five-minute slot, to compute its average */
  sums: { slot: number; cores: number; bytes: number; count: number };
  lastMs: number;
}

interface Sample {
  readonly name: SeriesName;
  readonly cpuSeconds: number | undefined;
  readonly memoryBytes: number | undefined;
}

const newRings = (): Series['rings'] => {
  const of = (range: UsageRange) => ({
    cpu: new UsageRing(usageRanges[range]),
    memory: new UsageRing(usageRanges[range]),
  });
  return { hour: of('hour'), day: of('day') };
};
const newSeries = (name: SeriesName, rings = newRings()): Series => ({
  name,
  rings,
  cpu: undefined,
  sums: { slot: -1, cores: 0, bytes: 0, count: 0 },
  lastMs: 0,
});
const keyOf = ({ namespace, pod, container }: SeriesName): string => `${namespace}/${pod}/${container}`;

function samplesIn({ node, pods }: Summary): Sample[] {
  const sample = (name: SeriesName, { cpu, memory }: Pick<Summary['node'], 'cpu' | 'memory'>): Sample => ({
    name,
    cpuSeconds: cpu?.usageCoreNanoSeconds === undefined ? undefined : cpu.usageCoreNanoSeconds / 1e9,
    memoryBytes: memory?.workingSetBytes,
  });
  return [
    sample({ namespace: '', pod: '', container: '' }, node),
    ...pods.flatMap(({ podRef: { namespace, name: pod }, containers }) =>
      containers.map((stats) => sample({ namespace, pod, container: stats.name }, stats)),
    ),
  ];
}

export interface UsageHistoryOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** the file that keeps the history across kubelet restarts */
  readonly path: string;
  readonly read: () => Promise<Summary>;
}

/**
 * Records the resource usage of this node and its containers: every 15 s for the last hour, and every 5 min for the
 * last day.
 */
export class UsageHistory {
  readonly #options: UsageHistoryOptions;
  readonly #series = new Map<string, Series>();
  #cancels: (() => void)[] = [];
  #fileWork: Promise<void> = Promise.resolve();

  constructor(options: UsageHistoryOptions) {
    this.#options = options;
  }

  start(): void {
    const { clock, log, read } = this.#options;
    const afterFileWork = (what: string, action: () => Promise<void>): Promise<void> =>
      this.#fileWork
        .then(action)
        .catch((error: unknown) => log.debug({ error: messageOf(error) }, `could not ${what} the usage history`));
    // a read hangs if the container runtime does, so nothing waits for it, and no second one begins
    let updating: Promise<void> | undefined;
    const update = (): void => {
      updating ??= afterFileWork('update', async () => this.add(await read())).finally(() => (updating = undefined));
    };
    this.#fileWork = afterFileWork('load', () => this.#load());
    this.#cancels = [
      clock.every(usageRanges.hour.periodMs, update),
      clock.every(saveMs, () => void (this.#fileWork = afterFileWork('save', () => this.#save()))),
    ];
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    await this.#fileWork;
    await this.#save().catch(() => {}); // the folder may be gone
  }

  add(summary: Summary): void {
    const nowMs = this.#options.clock.nowMs();
    for (const sample of samplesIn(summary)) this.#add(sample, nowMs);
    this.#forgetOld(nowMs);
  }

  /**
   * Returns the series of `namespace` ('' for the node itself), or all if it is undefined. The newest value comes last.
   * A value is null where nothing was measured.
   */
  report({ range, namespace, podPrefix = '' }: UsageSelection): object {
    const nowMs = this.#options.clock.nowMs();
    const { periodMs } = usageRanges[range];
    const values = (ring: UsageRing, digits: number): (number | null)[] =>
      ring.read(nowMs).map((value) => (Number.isNaN(value) ? null : Number(value.toFixed(digits))));
    const chosen = [...this.#series.values()].filter(
      ({ name }) => (namespace === undefined || name.namespace === namespace) && name.pod.startsWith(podPrefix),
    );
    return {
      periodSeconds: periodMs / 1000,
      endsAt: new Date(Math.floor(nowMs / periodMs) * periodMs).toISOString(),
      series: chosen.map(({ name, rings }) => ({
        ...name,
        cpuCores: values(rings[range].cpu, 4),
        memoryBytes: values(rings[range].memory, 0),
      })),
    };
  }

  #add({ name, cpuSeconds, memoryBytes }: Sample, nowMs: number): void {
    if (cpuSeconds === undefined || memoryBytes === undefined) return;
    const series = this.#series.getOrInsertComputed(keyOf(name), () => newSeries(name));
    const before = series.cpu;
    series.cpu = { seconds: cpuSeconds, atMs: nowMs };
    series.lastMs = nowMs;
    // a restart resets a container's CPU time to 0, so no rate can be computed if the value has decreased
    if (before === undefined || cpuSeconds < before.seconds || nowMs <= before.atMs) return;
    const cores = ((cpuSeconds - before.seconds) * 1000) / (nowMs - before.atMs);
    series.rings.hour.cpu.set(nowMs, cores);
    series.rings.hour.memory.set(nowMs, memoryBytes);
    const slot = Math.floor(nowMs / usageRanges.day.periodMs);
    if (series.sums.slot !== slot) series.sums = { slot, cores: 0, bytes: 0, count: 0 };
    const { sums } = series;
    sums.cores += cores;
    sums.bytes += memoryBytes;
    sums.count++;
    series.rings.day.cpu.set(nowMs, sums.cores / sums.count);
    series.rings.day.memory.set(nowMs, sums.bytes / sums.count);
  }

  /** Drops the series that have had no sample for a day. If too many remain, drops the least recently sampled ones. */
  #forgetOld(nowMs: number): void {
    const dayMs = usageRanges.day.periodMs * usageRanges.day.slots;
    for (const [key, { lastMs }] of this.#series) if (nowMs - lastMs > dayMs) this.#series.delete(key);
    if (this.#series.size <= seriesMax) return;
    const byAge = [...this.#series].sort(([, a], [, b]) => a.lastMs - b.lastMs);
    for (const [key] of byAge.slice(0, this.#series.size - seriesMax)) this.#series.delete(key);
  }

  async #save(): Promise<void> {
    const { path } = this.#options;
    const series = [...this.#series.values()].map(({ name, lastMs, rings }) => ({
      name,
      lastMs,
      rings: ranges.flatMap((range) => fields.map((field) => rings[range][field].saved())),
    }));
    await writeWhole(path, serialize({ formatVersion, series }));
  }

  async #load(): Promise<void> {
    const bytes = await readFile(this.#options.path).catch(undefinedIfMissing);
    if (bytes === undefined) return;
    const saved = deserialize(bytes) as {
      formatVersion: number;
      series: { name: SeriesName; lastMs: number; rings: ReturnType<UsageRing['saved']>[] }[];
    };
    if (saved.formatVersion !== formatVersion) return;
    for (const { name, lastMs, rings } of saved.series) {
      const ring = (range: UsageRange, field: number): UsageRing => {
        const { values, lastSlot } = rings[ranges.indexOf(range) * fields.length + field]!;
        return new UsageRing(usageRanges[range], Float32Array.from(values), lastSlot);
      };
      const of = (range: UsageRange) => ({ cpu: ring(range, 0), memory: ring(range, 1) });
      const series = newSeries(name, { hour: of('hour'), day: of('day') });
      series.lastMs = lastMs;
      this.#series.set(keyOf(name), series);
    }
  }
}
