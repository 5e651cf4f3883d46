import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { nodes } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { prometheusObjects } from '../testing/upstream/prometheus-pod.ts';
import { dashboardQueries, prometheusFiles, renderStack } from '../testing/upstream/prometheus-stack.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** a checkout of prometheus-community/helm-charts */
const charts = process.env['KUORUM_HELM_CHARTS'];
const skip =
  skipUnlessInstalled('prometheus', 'helm-4', 'kubectl') ||
  (ociMissing() ??
    (charts === undefined && 'KUORUM_HELM_CHARTS names no checkout of prometheus-community/helm-charts'));

/**
 * Queries that have no data in a small, healthy cluster, or whose metrics Kuorum lacks: see docs/guides/monitoring.md.
 */
const mayBeEmpty = new RegExp(
  [
    'go_goroutines',
    'code=~"[345]\\.\\.',
    'grpc_code=~"Unknown',
    '_errors_total',
    'node_config_error',
    'etcd_network_peer',
    'storage_operation',
    'cgroup_manager',
    'volume_manager',
    'volume_scheduling',
    'workqueue_.*job="apiserver"',
    '30d',
    'rate5m', // its recording rule runs only every three minutes
  ].join('|'),
);

/** Latency alerts are ignored, because other tests may keep the machine busy. */
const aboutSpeed = /Slow|Duration|Latency/;

interface Answer<T> {
  readonly data: T;
}
interface Target {
  readonly health: string;
  readonly lastError: string;
  readonly labels: { readonly job: string };
}

void t.test('kube-prometheus-stack has data for its dashboards, and no alert fires', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-prometheus-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const stack = await renderStack(charts ?? '', 'docs/monitoring/kube-prometheus-stack.yaml', folder);
  const files = prometheusFiles(stack, ['kubelet', 'apiserver', 'etcd', 'scheduler', 'controller-manager']);
  const cluster = await startCluster({ replicas: 3, nodes: 1, runtime: 'oci' });
  t.teardown(() => cluster.destroy());
  const client = createKubeClient(loadKubeconfig(cluster.kubeconfig));
  t.teardown(() => client.close());
  const { items } = await client.resource(nodes).list();
  const places = items.map(({ metadata, status }) => ({
    name: metadata?.name ?? '',
    ip: status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
  }));
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(prometheusObjects(files, places)) });
  await cluster.kubectl(['wait', '--for=condition=Ready', 'pod/prometheus', '--timeout=120s']);
  const ask = async <T>(path: string): Promise<T> => {
    const root = '/api/v1/namespaces/default/pods/prometheus:9090/proxy/api/v1';
    return (await client.request<Answer<T>>('GET', `${root}/${path}`)).data;
  };

  await eventually('all targets answer', async () => {
    const { activeTargets } = await ask<{ activeTargets: readonly Target[] }>('targets');
    // four targets for each of three replicas, and three kubelet endpoints
    return activeTargets.length === 15 && activeTargets.every(({ health }) => health === 'up');
  });
  await cluster.kubectl(['create', 'deployment', 'web', '--image=kuorum.dev/hello', '--replicas=2']);
  const emptyOnes = async (): Promise<string[]> => {
    const empty: string[] = [];
    for (const name of ['apiserver', 'controller-manager', 'scheduler', 'etcd', 'kubelet', 'pod-total']) {
      const queries = dashboardQueries(stack, name);
      if (queries.length === 0) empty.push(`${name} has no queries`);
      for (const { title, expr } of queries.filter((query) => !mayBeEmpty.test(query.expr))) {
        const { result } = await ask<{ result: readonly unknown[] }>(`query?query=${encodeURIComponent(expr)}`);
        if (result.length === 0) empty.push(`${name}: ${title}: ${expr}`);
      }
    }
    return empty;
  };
  let empty: string[] = [];
  await eventually('the dashboards have data', async () => (empty = await emptyOnes()).length === 0, 90_000).catch(
    () => {},
  );
  t.strictSame(empty, []);
  const { alerts } = await ask<{ alerts: readonly { readonly labels: { readonly alertname: string } }[] }>('alerts');
  t.strictSame(
    alerts.map(({ labels }) => labels.alertname).filter((name) => !aboutSpeed.test(name)),
    ['Watchdog'],
    'only Watchdog is firing or pending',
  );
});
