import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { Node, Pod, PodSpec } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { deployments, events, nodes, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startOneProcess } from '../testing/one-process.ts';

async function start(test: Test, nodeCount: number) {
  const cluster = await startOneProcess(test, nodeCount);
  const podsOf = async (app: string): Promise<Pod[]> =>
    (await cluster.admin.resource(pods).list({ namespace: 'default', labelSelector: `app=${app}` })).items;
  return { ...cluster, podsOf };
}

const template = (app: string, image: string, spec: Partial<PodSpec> = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'c', image }], terminationGracePeriodSeconds: 1, ...spec },
});
const deployment = (app: string, replicas: number): Deployment => ({
  metadata: { name: app, namespace: 'default' },
  spec: { replicas, selector: { matchLabels: { app } }, template: template(app, 'nginx:1') },
});

void t.test('a Deployment spreads over the nodes, rolls out, replaces a deleted pod, and is deleted', async (t) => {
  const { admin, podsOf } = await start(t, 2);
  const nodesReady = async (): Promise<boolean> => {
    const { items } = await admin.resource<Node>(nodes).list();
    const ready = items.filter(({ status }) =>
      status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True'),
    );
    return ready.length === 2;
  };
  await eventually('both nodes are Ready', nodesReady);
  const startedMs = systemClock.monotonicMs();
  await admin.resource(deployments).create(deployment('web', 10));
  const available = async (image: string): Promise<boolean> => {
    const { status } = await admin.resource(deployments).get('web', 'default');
    const running = (await podsOf('web')).filter(({ spec }) => spec?.containers[0]?.image === image);
    return status?.availableReplicas === 10 && status.updatedReplicas === 10 && running.length === 10;
  };
  await eventually('all replicas are available', () => available('nginx:1'));
  t.comment(`10 replicas available after ${Math.round(systemClock.monotonicMs() - startedMs)} ms`);
  const placed = await podsOf('web');
  t.strictSame(placed.filter(({ spec }) => spec?.nodeName === 'n0').length, 5, 'each node has half of the pods');
  t.equal(new Set(placed.map(({ status }) => status?.podIP)).size, 10, 'each pod has its own IP address');

  const change = { spec: { template: template('web', 'nginx:2') } };
  await admin.resource(deployments).patch('web', 'strategic', change, 'default');
  await eventually('the new image is rolled out', () => available('nginx:2'));
  await eventually('the old pods are gone', async () => (await podsOf('web')).length === 10);

  const victim = (await podsOf('web'))[0]?.metadata;
  await admin.resource(pods).delete(victim?.name ?? '', 'default');
  await eventually('a new pod replaces the deleted one', async () => {
    const left = await podsOf('web');
    return (
      left.length === 10 && left.every(({ metadata }) => metadata?.uid !== victim?.uid) && (await available('nginx:2'))
    );
  });

  await admin.resource(deployments).delete('web', 'default', { propagationPolicy: 'Background' });
  await eventually('the pods of the Deployment are gone', async () => (await podsOf('web')).length === 0);
});

type Cluster = Awaited<ReturnType<typeof start>>;

async function findsToken(t: Test, { admin, ca, dataDir }: Cluster): Promise<void> {
  const metadata = { name: 'p', namespace: 'default' };
  const made = await admin.resource(pods).create({ metadata, spec: { containers: [{ name: 'c', image: 'app' }] } });
  const isRunning = async (): Promise<boolean> =>
    (await admin.resource(pods).get('p', 'default')).status?.phase === 'Running';
  await eventually('the pod runs', isRunning);
  const volumes = join(dataDir, 'n0', 'pods', made.metadata?.uid ?? '', 'volumes');
  const folder = join(volumes, (await readdir(volumes)).find((name) => name.startsWith('kube-api-access-')) ?? '');
  t.equal(await readFile(join(folder, 'ca.crt'), 'utf8'), ca);
  t.equal(await readFile(join(folder, 'namespace'), 'utf8'), 'default');
  t.equal((await stat(join(folder, 'token'))).mode & 0o777, 0o644, 'any user can read the token');
  const token = await readFile(join(folder, 'token'), 'utf8');
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  const answer = await admin.request<object>('POST', '/apis/authentication.k8s.io/v1/tokenreviews', review);
  t.hasStrict(answer, {
    status: {
      authenticated: true,
      user: {
        username: 'system:serviceaccount:default:default',
        extra: { 'authentication.kubernetes.io/pod-name': ['p'] },
      },
    },
  });
}

void t.test('an unschedulable pod reports the reason and starts when a node has room', async (t) => {
  const cluster = await start(t, 1);
  const { admin } = cluster;
  const create = (name: string, cpu: string): Promise<Pod> =>
    admin.resource(pods).create({
      metadata: { name, namespace: 'default' },
      spec: {
        containers: [{ name: 'c', image: 'app', resources: { requests: { cpu } } }],
        terminationGracePeriodSeconds: 1,
      },
    });
  const phaseOf = async (name: string) => (await admin.resource(pods).get(name, 'default')).status?.phase;
  await create('first', '3');
  await eventually('the first pod runs', async () => (await phaseOf('first')) === 'Running');
  await create('second', '2');
  await eventually('the second pod is unschedulable', async () => {
    const { status } = await admin.resource(pods).get('second', 'default');
    const condition = status?.conditions?.find(({ type }) => type === 'PodScheduled');
    return (
      condition?.message?.startsWith('0/1 nodes are available: 1 Insufficient cpu.') === true &&
      condition.reason === 'Unschedulable'
    );
  });
  await eventually('there is a Scheduled event', async () => {
    const { items } = await admin.resource(events).list({ namespace: 'default' });
    return items.some(({ reason }) => reason === 'Scheduled');
  });
  await admin.resource(pods).delete('first', 'default');
  await eventually('the second pod runs', async () => (await phaseOf('second')) === 'Running');
  t.equal(await phaseOf('second'), 'Running');
  await t.test('a pod gets a volume with its token, the CA and its namespace', (t) => findsToken(t, cluster));
});
