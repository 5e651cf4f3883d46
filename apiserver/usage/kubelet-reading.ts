/** The CPU and memory usage in a kubelet's response to GET /metrics/resource. */
export interface Use {
  /** the total CPU time since the container or node started */
  readonly cpuSeconds: number;
  readonly memoryBytes: number;
  /** when the CPU time was read, in milliseconds since 1970 */
  readonly atMs: number;
  /** only for containers */
  readonly startedMs?: number;
}

export interface KubeletReading {
  /** undefined if the kubelet has not measured its node */
  readonly node: Use | undefined;
  /** by `containerKey` */
  readonly containers: ReadonlyMap<string, Use>;
}

export const containerKey = (namespace: string, pod: string, container: string): string =>
  `${namespace}/${pod}/${container}`;

type Partly = { -readonly [Field in keyof Use]?: Use[Field] };

const series: Readonly<Record<string, 'cpuSeconds' | 'memoryBytes' | 'startedMs'>> = {
  container_cpu_usage_seconds_total: 'cpuSeconds',
  container_memory_working_set_bytes: 'memoryBytes',
  container_start_time_seconds: 'startedMs',
  node_cpu_usage_seconds_total: 'cpuSeconds',
  node_memory_working_set_bytes: 'memoryBytes',
};

/** Kubernetes names contain no escapes, so the next quote ends the label's value. */
const labelIn = (labels: string, name: string): string =>
  new RegExp(`(?:^|,)${name}="([^"]*)"`).exec(labels)?.[1] ?? '';

function completed({ cpuSeconds, memoryBytes, atMs, startedMs }: Partly): Use | undefined {
  if (cpuSeconds === undefined || memoryBytes === undefined || atMs === undefined) return undefined;
  return { cpuSeconds, memoryBytes, atMs, ...(startedMs !== undefined && { startedMs }) };
}

/** Parses the Prometheus text format. `nowMs` is used for samples without a timestamp. */
export function kubeletReading(text: string, nowMs: number): KubeletReading {
  const node: Partly = {};
  const containers = new Map<string, Partly>();
  for (const line of text.split('\n')) {
    const [, name = '', labels = '', value, time] = /^(\w+)(?:\{(.*)\})? (\S+)(?: (\d+))?$/.exec(line) ?? [];
    const field = Object.hasOwn(series, name) ? series[name] : undefined;
    if (field === undefined || !Number.isFinite(Number(value))) continue;
    let use = node;
    if (name.startsWith('container_')) {
      const key = containerKey(labelIn(labels, 'namespace'), labelIn(labels, 'pod'), labelIn(labels, 'container'));
      use = containers.get(key) ?? {};
      containers.set(key, use);
    }
    use[field] = field === 'startedMs' ? Number(value) * 1000 : Number(value);
    if (field === 'cpuSeconds') use.atMs = time === undefined ? nowMs : Number(time);
  }
  const all = [...containers].flatMap(([key, use]): [string, Use][] => {
    const whole = completed(use);
    return whole === undefined ? [] : [[key, whole]];
  });
  return { node: completed(node), containers: new Map(all) };
}
