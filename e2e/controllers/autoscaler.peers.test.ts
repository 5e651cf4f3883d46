import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { HorizontalPodAutoscaler } from '../../api/types/autoscaling-v2.ts';
import type { Event } from '../../api/types/core-v1.ts';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { TestCa } from '../../testing/certificates.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { autoscalerDefaults } from '../../controllers/manager/horizontal-pod-autoscaling/settings.ts';
import { podOf } from '../../controllers/manager/horizontal-pod-autoscaling/testing/target.ts';
import { AutoscalerCases, type AutoscalerCase } from '../testing/cases/autoscaler-cases.ts';
import { registerAdapter, startMetricsAdapter, type PreparedAnswers } from '../testing/upstream/metrics-adapter.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { startRealComponent } from '../testing/upstream/real-component.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow

const controller = 'horizontal-pod-autoscaler-controller';
const syncPeriodMs = 1000;
/**
 * The results count as settled after this time without a change. It is long enough for several syncs of both
 * controllers.
 */
const quietMs = 8_000;
const casesCount = Number(process.env['KUORUM_CASES'] ?? 12);
const seed = Number(process.env['KUORUM_SEED'] ?? 1);
const rounds = 3;

interface Cluster {
  readonly server: TestServer;
  readonly post: (path: string, body: object) => Promise<object>;
}

/** Starts an API server, and registers the metrics adapter that serves the prepared metrics. */
async function startCluster(adapterPort: number): Promise<Cluster> {
  const etcd = new MemoryEtcd();
  const proxyClient = await (await TestCa.make('CN=front proxy CA')).issue('CN=front-proxy');
  const server = await startTestServer({ etcdClient: etcd.client(), proxyClient });
  await registerAdapter(server.admin, etcd.client(), adapterPort);
  const post = async (path: string, body: object): Promise<object> => {
    const { status, text, json } = await server.admin.request('POST', path, { body });
    if (status !== 201) throw new Error(`${path}: ${text}`);
    return json;
  };
  await post('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  return { server, post };
}

const core = '/api/v1/namespaces/default';
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const autoscalers = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers';

/** Creates the target Deployment, its pods, and then the autoscaler. No controller overwrites the statuses set here. */
async function create({ server, post }: Cluster, { name, wanted, pods, spec }: AutoscalerCase): Promise<void> {
  const labels = { app: name };
  const put = async (path: string, object: object, status: object): Promise<void> => {
    const answer = await server.admin.request('PUT', `${path}/status`, { body: { ...object, status } });
    if (answer.status !== 200) throw new Error(answer.text);
  };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'x' }] } };
  const target = { metadata: { name }, spec: { replicas: wanted, selector: { matchLabels: labels }, template } };
  await put(`${deployments}/${name}`, await post(deployments, target), { replicas: pods.length });
  for (const [i, state] of pods.entries()) {
    const pod = podOf(state, i, systemClock.nowMs());
    const metadata = { name: `${name}-${i}`, labels };
    const containers = pod.spec?.containers.map((each) => ({ ...each, image: 'x' }));
    const initContainers = pod.spec?.initContainers?.map((each) => ({ ...each, image: 'x' }));
    const body = { metadata, spec: { nodeName: 'n1', containers, ...(initContainers && { initContainers }) } };
    await put(`${core}/pods/${name}-${i}`, await post(`${core}/pods`, body), pod.status ?? {});
  }
  await post(autoscalers, { metadata: { name }, spec });
}

const items = async <T>({ server }: Cluster, path: string): Promise<T[]> =>
  ((await server.admin.request('GET', path)).json as unknown as { items: T[] }).items;

interface Outcome {
  readonly replicas: number | undefined;
  readonly metrics: unknown;
  readonly conditions: unknown;
  readonly steps: readonly string[];
}

/** Returns the controller's decisions for each autoscaler, without timestamps. */
async function outcomes(cluster: Cluster): Promise<Record<string, Outcome>> {
  const scales = new Map(
    (await items<Deployment>(cluster, deployments)).map(({ metadata, spec }) => [metadata?.name, spec?.replicas]),
  );
  const events = await items<Event>(cluster, `${core}/events`);
  const all = await items<HorizontalPodAutoscaler>(cluster, autoscalers);
  return Object.fromEntries(
    all.map(({ metadata: { name = '' } = {}, status }) => [
      name,
      {
        replicas: scales.get(name),
        metrics: status?.currentMetrics,
        // skip the message of FailedGetObjectMetric: kube-controller-manager before 1.37 words it differently
        conditions: status?.conditions?.map(({ type, status: state, reason, message }) => [
          type,
          state,
          reason,
          reason !== 'FailedGetObjectMetric' && message,
        ]),
        steps: events
          .filter(({ involvedObject, reason }) => involvedObject.name === name && reason === 'SuccessfulRescale')
          .map(({ message = '' }) => message)
          .sort((a, b) => a.localeCompare(b)),
      },
    ]),
  );
}

/** Waits until neither controller changes anything any more. */
async function settled(clusters: readonly Cluster[]): Promise<Record<string, Outcome>[]> {
  let before = '';
  for (;;) {
    const now = await Promise.all(clusters.map(outcomes));
    const text = JSON.stringify(now);
    const hasDecided = now.every((each) => Object.values(each).every(({ conditions }) => conditions !== undefined));
    if (hasDecided && text === before) return now;
    before = text;
    await sleep(quietMs);
  }
}

function startOurs({ server }: Cluster, kubeconfig: string): () => Promise<void> {
  const client = createKubeClient(loadKubeconfig(kubeconfig));
  const autoscaling = {
    ...autoscalerDefaults,
    syncPeriodMs,
    downscaleStabilizationMs: 1000,
    concurrentSyncs: 20,
  };
  const manager = startControllerManager({
    client,
    identity: `ours-${server.server.port}`,
    leaderElect: false,
    controllers: [controller],
    settings: { autoscaling },
    log: silentLog,
  });
  return async () => {
    await manager.stop();
    await client.close();
  };
}

const theirFlags = (kubeconfig: string): string[] => [
  `--kubeconfig=${kubeconfig}`,
  `--controllers=${controller}`,
  '--secure-port=0',
  '--leader-elect=false',
  '--kube-api-qps=1000',
  '--kube-api-burst=2000',
  '--feature-gates=HPAConfigurableTolerance=true',
  `--horizontal-pod-autoscaler-sync-period=${syncPeriodMs}ms`,
  '--horizontal-pod-autoscaler-downscale-stabilization=1s',
  '--concurrent-horizontal-pod-autoscaler-syncs=20',
];

const skip = skipUnlessInstalled('kube-controller-manager');
void t.test(`the autoscaler matches kube-controller-manager (KUORUM_SEED=${seed})`, { skip }, async (t) => {
  const answers: PreparedAnswers = new Map();
  const adapter = await startMetricsAdapter(answers);
  t.teardown(() => adapter.close());
  const clusters = [await startCluster(adapter.port), await startCluster(adapter.port)] as const;
  t.teardown(() => Promise.all(clusters.map(({ server }) => server.stop())));
  const [theirs, ours] = clusters;
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-autoscaler-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));

  const cases = new AutoscalerCases(seededRandom(seed));
  let all = Array.from({ length: casesCount }, (_, i) => cases.next(`case-${i}`));
  cases.prepareShared(answers);
  for (const each of all) {
    cases.prepare(answers, each);
    await Promise.all(clusters.map((cluster) => create(cluster, each)));
  }
  const real = startRealComponent('kube-controller-manager', theirFlags(await theirs.server.kubeconfig()), folder);
  t.teardown(() => real.stop());
  const stopOurs = startOurs(ours, await ours.server.kubeconfig());
  t.teardown(stopOurs);
  for (let round = 1; round <= rounds; round++) {
    const [expected = {}, found = {}] = await settled(clusters);
    for (const each of all) {
      const title = `round ${round}, ${each.name}: ${JSON.stringify(each.spec)} ${JSON.stringify(each.pods)}`;
      t.strictSame(found[each.name], expected[each.name], title);
    }
    cases.prepareShared(answers);
    all = all.map((each) => cases.changed(each));
    for (const each of all) cases.prepare(answers, each);
  }
  t.ok(real.isAlive(), real.complaints().slice(-5).join('\n'));
});
