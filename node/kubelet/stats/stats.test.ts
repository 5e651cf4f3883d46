import t from 'tap';
import { resourceMetrics } from '../metrics/resource-metrics.ts';
import { cpuNanosecondsIn, interfacesIn, memoryIn } from './machine-usage.ts';
import { podsOf, type RuntimeUsage } from './pod-stats.ts';
import { UsageRates } from './usage-rates.ts';

const second = 1e9;
const startNs = Date.UTC(2026, 0, 2) * 1e6;

void t.test('the machine’s usage is read from /proc', (t) => {
  t.equal(
    cpuNanosecondsIn('cpu  100 20 30 9999 8888 4 5 6 77 88\ncpu0 1 1 1\n'),
    165 * 1e7,
    'idle and iowait time are excluded',
  );
  const meminfo =
    'MemTotal: 1000 kB\nBuffers: 50 kB\nCached: 500 kB\nInactive(file): 100 kB\nAnonPages: 50 kB\nSwapTotal: 8 kB\nSwapFree: 3 kB\n';
  t.match(memoryIn(meminfo.replaceAll(': ', ':     ')), {
    memoryBytes: 1000 * 1024,
    usedBytes: 600 * 1024,
    workingSetBytes: 500 * 1024,
    swapUsedBytes: 5 * 1024,
  });
  const devices =
    'Inter-| Receive\n face |bytes\n    lo: 9 9 9 9 0 0 0 0 9 9 9 9 0 0 0 0\n  eth0: 10 1 2 0 0 0 0 0 20 1 3 0 0 0 0 0\n';
  t.strictSame(interfacesIn(devices), [{ name: 'eth0', rxBytes: 10, rxErrors: 2, txBytes: 20, txErrors: 3 }]);
  t.end();
});

void t.test('UsageRates divides the usage by the time between two readings', (t) => {
  const rates = new UsageRates();
  t.equal(rates.nanoCores('a', 0, 5 * second), undefined, 'the first reading gives no rate');
  t.equal(rates.nanoCores('a', 10 * second, 10 * second), 0.5 * second);
  t.equal(
    rates.nanoCores('a', 10.2 * second, 20 * second),
    0.5 * second,
    'a reading that comes too soon gives the previous rate',
  );
  t.equal(rates.nanoCores('a', 20 * second, 1 * second), undefined, 'the counter was reset');
  t.end();
});

const metadata = { name: 'web', namespace: 'shop', uid: 'u', attempt: 0 };
const labels = {
  'io.kubernetes.pod.name': 'web',
  'io.kubernetes.pod.namespace': 'shop',
  'io.kubernetes.pod.uid': 'u',
};
const cpu = (nanoseconds: number) => ({ timestamp: startNs, usageCoreNanoSeconds: { value: nanoseconds } });
const memory = (bytes: number) => ({
  timestamp: startNs,
  workingSetBytes: { value: bytes },
  availableBytes: { value: 0 },
});
const ofContainer = (name: string, nanoseconds: number, bytes: number) => ({
  attributes: { id: name, metadata: { name, attempt: 0 }, labels: {}, annotations: {} },
  cpu: cpu(nanoseconds),
  memory: memory(bytes),
});
const running = (name: string) => ({
  id: name,
  podSandboxId: 's',
  metadata: { name, attempt: 0 },
  image: { image: 'x' },
  imageRef: '',
  state: 1,
  createdAt: startNs,
  labels: {},
  annotations: {},
});
const usage: RuntimeUsage = {
  sandboxes: [{ id: 's', metadata, state: 0, createdAt: startNs, labels, annotations: {} }],
  containers: [running('a'), running('b')],
  pods: [],
  containerStats: [ofContainer('a', 3 * second, 100), ofContainer('b', 1 * second, 50)],
};

void t.test('podsOf uses the runtime’s pod stats if it has any, and otherwise sums the container stats', (t) => {
  const [summed] = podsOf(usage, new UsageRates());
  t.hasStrict(summed, { podRef: { name: 'web', namespace: 'shop', uid: 'u' }, memory: { workingSetBytes: 150 } });
  t.equal(summed?.cpu?.usageCoreNanoSeconds, 4 * second);
  t.notOk('availableBytes' in (summed?.containers[0]?.memory ?? {}), 'availableBytes is omitted without a limit');
  const attributes = { id: 's', metadata, labels, annotations: {} };
  const eth0 = { name: 'eth0', rxBytes: { value: 7 } };
  const linux = { cpu: cpu(5 * second), memory: memory(200), network: { timestamp: startNs, defaultInterface: eth0 } };
  const [whole] = podsOf({ ...usage, pods: [{ attributes, linux }] }, new UsageRates());
  t.hasStrict(whole, {
    memory: { workingSetBytes: 200 },
    network: { name: 'eth0', rxBytes: 7, interfaces: [{ name: 'eth0' }] },
  });
  t.end();
});

void t.test('resourceMetrics has the names and labels that metrics-server reads, and the time of the reading', (t) => {
  const node = { nodeName: 'n', startTime: '2026-01-02T00:00:00Z' };
  const text = resourceMetrics({ node, pods: podsOf(usage, new UsageRates()) });
  const ms = startNs / 1e6;
  const lines = [
    `container_cpu_usage_seconds_total{container="a",namespace="shop",pod="web"} 3 ${ms}`,
    `container_memory_working_set_bytes{container="b",namespace="shop",pod="web"} 50 ${ms}`,
    `container_start_time_seconds{container="a",namespace="shop",pod="web"} ${ms / 1000}`,
    `pod_cpu_usage_seconds_total{namespace="shop",pod="web"} 4 ${ms}`,
    'resource_scrape_error 0',
  ];
  for (const line of lines) t.ok(text.split('\n').includes(line), line);
  t.match(resourceMetrics(undefined), /^resource_scrape_error 1$/m);
  t.end();
});
