import t from 'tap';
import { kubeletReading } from './kubelet-reading.ts';
import { usageBetween } from './usage-between.ts';

/** Returns a kubelet's metrics for one container. `second` (the sample time), `cpu` and `started` are in seconds. */
const answer = (second: number, cpu: number, started = 0, bytes = 1000): string => {
  const labels = '{container="c",namespace="shop",pod="web"}';
  return [
    '# TYPE container_cpu_usage_seconds_total counter',
    `container_cpu_usage_seconds_total${labels} ${cpu} ${second * 1000}`,
    `container_memory_working_set_bytes${labels} ${bytes} ${second * 1000}`,
    `container_start_time_seconds${labels} ${started}`,
    `container_swap_usage_bytes${labels} 7`,
    `node_cpu_usage_seconds_total ${second * 2} ${second * 1000}`,
    'node_memory_working_set_bytes 5e+06',
    'pod_cpu_usage_seconds_total{namespace="shop",pod="web"} 99',
    'resource_scrape_error 0',
    '',
  ].join('\n');
};
const reading = (...values: Parameters<typeof answer>) => kubeletReading(answer(...values), 0);

void t.test('kubeletReading reads the series that metrics-server reads', (t) => {
  t.strictSame(
    [...reading(100, 3.5, 40).containers],
    [['shop/web/c', { cpuSeconds: 3.5, memoryBytes: 1000, atMs: 100_000, startedMs: 40_000 }]],
  );
  t.strictSame(reading(100, 3.5).node, { cpuSeconds: 200, memoryBytes: 5_000_000, atMs: 100_000 });
  t.strictSame(kubeletReading('<html>busy</html>\nnode_cpu_usage_seconds_total NaN', 5), {
    node: undefined,
    containers: new Map(),
  });
  const unmeasured = kubeletReading('container_cpu_usage_seconds_total{container="c",namespace="n",pod="p"} 1', 5);
  t.equal(unmeasured.containers.size, 0, 'a container without a memory series is left out');
  t.end();
});

void t.test('usageBetween averages the CPU usage between two readings', (t) => {
  const milliCoresOf = (before: ReturnType<typeof reading>, now: ReturnType<typeof reading>) => {
    const usage = usageBetween(before, now).containers.get('shop/web/c');
    return usage && [usage.nanoCores / 1e6, usage.windowMs / 1000];
  };
  const none = kubeletReading('', 0);
  const cases: [title: string, before: ReturnType<typeof reading>, now: ReturnType<typeof reading>, unknown][] = [
    ['half a CPU for 15 s', reading(100, 3), reading(115, 10.5), [500, 15]],
    ['a container that has just started', none, reading(115, 1, 110), [200, 5]],
    ['a container that has restarted since', reading(100, 50), reading(115, 1, 105), [100, 10]],
    ['the same reading again', reading(100, 3), reading(100, 3), undefined],
    ['a counter that decreased without a restart', reading(100, 3, 90), reading(115, 2, 90), [80, 25]],
  ];
  for (const [title, before, now, expected] of cases) t.strictSame(milliCoresOf(before, now), expected, title);
  t.strictSame(usageBetween(reading(100, 3), reading(115, 3)).node, {
    nanoCores: 2e9,
    memoryBytes: 5_000_000,
    atMs: 115_000,
    windowMs: 15_000,
  });
  t.end();
});
