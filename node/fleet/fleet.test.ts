import { tmpdir } from 'node:os';
import t from 'tap';
import type { Test } from 'tap';
import { isReady } from '../../api/meta/conditions.ts';
import type { Node, Pod, PodSpec } from '../../api/types/core-v1.ts';
import { silentLog } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { leases, nodes, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { startFleet } from './fleet.ts';

async function start(t: Test, nodeCount: number) {
  const halted = new Set<string>();
  const server = new FakeApiServer([nodes, pods, leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const places = Array.from({ length: nodeCount }, (_, i) => ({ name: `node-${i}`, podCidr: `10.9.${i}.0/24` }));
  const fleet = await startFleet({
    client,
    nodes: places,
    hostIps: ['127.0.0.1'],
    dataDir: tmpdir(),
    leaseMs: 1000,
    halted: () => new Set(halted),
    log: silentLog,
  });
  t.teardown(async () => {
    await fleet.stop();
    await client.close();
    await server.close();
  });
  const create = (name: string, nodeName: string, spec: Partial<PodSpec> = {}, annotations = {}): unknown =>
    server.store.create(pods, 'x', {
      metadata: { name, annotations },
      spec: { nodeName, containers: [{ name: 'c', image: 'nginx' }], ...spec },
    } as Pod);
  const get = (name: string): Pod | undefined =>
    (server.store.list(pods, 'x') as Pod[]).find(({ metadata }) => metadata?.name === name);
  return { server, client, fleet, halted, create, get };
}

void t.test('a fleet runs the pods of its nodes, except those of a halted node', async (t) => {
  const { server, client, fleet, halted, create, get } = await start(t, 60);
  await eventually('all nodes are there', () => server.store.list(nodes, '').length === 60);
  await eventually('all nodes have a Lease', () => server.store.list(leases, 'kube-node-lease').length === 60);
  t.hasStrict((server.store.list(nodes, '') as Node[])[0]?.status?.conditions?.at(-1), {
    type: 'Ready',
    status: 'True',
  });

  create('a', 'node-3');
  create('b', 'node-3');
  create('stranger', 'elsewhere');
  await eventually('pods a and b run', () => ['a', 'b'].every((name) => get(name)?.status?.phase === 'Running'));
  const addresses = new Set(['a', 'b'].map((name) => get(name)?.status?.podIP));
  t.strictSame(addresses, new Set(['10.9.3.2', '10.9.3.3']));

  halted.add('node-3');
  fleet.look();
  create('late', 'node-3');
  create('other', 'node-4');
  await eventually('a node that is not halted still starts pods', () => get('other')?.status?.phase === 'Running');
  t.equal(get('late')?.status?.phase, undefined, 'a halted node does not start its pod');
  halted.clear();
  fleet.look();
  await eventually('the late pod runs once its node resumes', () => get('late')?.status?.phase === 'Running');
  t.equal(get('stranger')?.status?.phase, undefined, 'pods of nodes outside the fleet are left alone');

  await client.resource(pods).delete('a', 'x');
  await eventually('a deleted pod is removed', () => get('a') === undefined);

  const many = Array.from({ length: 253 }, (_, i) => `job-${i}`);
  for (const name of many) create(name, 'node-5');
  await eventually('the node has no free address', () => many.every((name) => get(name)?.status?.phase === 'Running'));
  await client.resource(pods).patch('job-0', 'merge', { status: { phase: 'Succeeded' } }, 'x', 'status');
  create('next', 'node-5');
  await eventually('a finished pod frees its address', () => get('next')?.status?.phase === 'Running');
  t.equal(get('next')?.status?.podIP, get('job-0')?.status?.podIP);
});

const sidecar = { name: 'proxy', image: 'envoy', restartPolicy: 'Always' };
const exiting = (name: string, code: number) => ({ name, image: 'box', command: ['sh', '-c', `exit ${code}`] });
const endings: Readonly<Record<string, [spec: Partial<PodSpec>, phase: string, reason?: string]>> = {
  'at its deadline': [{ activeDeadlineSeconds: 1 }, 'Failed', 'DeadlineExceeded'],
  'before its deadline': [{ activeDeadlineSeconds: 1, containers: [exiting('c', 0)] }, 'Succeeded'],
  'if only a sidecar is left': [{ initContainers: [sidecar], containers: [exiting('c', 0)] }, 'Succeeded'],
  'if an init container fails while a sidecar runs': [{ initContainers: [sidecar, exiting('i', 1)] }, 'Failed'],
};
for (const [name, [spec, phase, reason]] of Object.entries(endings)) {
  void t.test(`a fleet pod ends ${name}, and all its containers stop`, async (t) => {
    const { create, get } = await start(t, 1);
    const whole = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, ...spec } as const;
    create('quick', 'node-0', whole);
    create('slow', 'node-0', whole, { 'kuorum.dev/simulate': 'term=ignore' });
    for (const pod of ['quick', 'slow']) {
      await eventually(`${pod} ends`, () => {
        const { initContainerStatuses = [], containerStatuses = [], phase: current } = get(pod)?.status ?? {};
        return (
          current === phase && ![...initContainerStatuses, ...containerStatuses].some(({ state }) => state?.running)
        );
      });
      t.equal(get(pod)?.status?.reason, reason);
      t.ok(get(pod)?.status?.podIP);
    }
  });
}

void t.test('start=fail fails a pod with restartPolicy Never; ready=false is ignored without a probe', async (t) => {
  const { create, get } = await start(t, 1);
  const probed = { containers: [{ name: 'c', image: 'web', readinessProbe: { tcpSocket: { port: 80 } } }] };
  create('unstarted', 'node-0', { restartPolicy: 'Never' }, { 'kuorum.dev/simulate': 'start=fail' });
  create('probed', 'node-0', probed, { 'kuorum.dev/simulate': 'ready=false' });
  create('plain', 'node-0', {}, { 'kuorum.dev/simulate': 'ready=false started=false' });
  const all = () => ['unstarted', 'probed', 'plain'].map((name) => get(name)!);
  await eventually('all have a status', () => all().every(({ status }) => status?.phase !== undefined));
  t.strictSame(
    all().map((pod) => `${pod.status?.phase} ${isReady(pod)}`),
    ['Failed false', 'Running false', 'Running true'],
  );
});

void t.test('the readiness of a pod follows its readiness gate in both directions', async (t) => {
  const { client, create, get } = await start(t, 1);
  create('a', 'node-0', { readinessGates: [{ conditionType: 'gate' }] });
  await eventually('the pod runs', () => get('a')?.status?.phase === 'Running');
  for (const status of ['True', 'False']) {
    const others = get('a')?.status?.conditions?.filter(({ type }) => type !== 'gate') ?? [];
    const conditions = [...others, { type: 'gate', status }];
    await client.resource(pods).patch('a', 'merge', { status: { conditions } }, 'x', 'status');
    await t.resolves(eventually(`Ready is ${status}`, () => isReady(get('a')!) === (status === 'True')));
  }
});

void t.test(
  'a pod that has run ignores a new simulation annotation, and one that has not run follows it',
  async (t) => {
    const { client, create, get } = await start(t, 1);
    const simulate = (text: string) => ({ 'kuorum.dev/simulate': text });
    const annotate = (name: string, text: string) =>
      client.resource(pods).patch(name, 'merge', { metadata: { annotations: simulate(text) } }, 'x');
    const statusOf = (name: string) => get(name)?.status?.containerStatuses?.[0];
    create('steady', 'node-0');
    create('crashing', 'node-0', {}, simulate('exit=1'));
    create('unpulled', 'node-0', {}, simulate('pull=fail'));
    await eventually('all have a status', () => ['steady', 'crashing', 'unpulled'].every(statusOf));
    await annotate('steady', 'exit=1');
    await annotate('crashing', '');
    await annotate('unpulled', '');
    await eventually('the pod without a run starts', () => statusOf('unpulled')?.state?.running !== undefined);
    t.equal(statusOf('steady')?.restartCount, 0);
    t.equal(statusOf('crashing')?.lastState?.terminated?.exitCode, 1);
  },
);

void t.test('a fleet deletes a pod under a hold, so that the API refuses the deletion after a restore', async (t) => {
  const { server, client, create, get } = await start(t, 1);
  create('a', 'node-0');
  await eventually('the pod runs', () => get('a')?.status?.phase === 'Running');
  let holds = 0;
  client.pinSeenVersion = () => {
    holds++;
    return () => holds--;
  };
  let wasHeld = false;
  server.intercept = (method) => void (wasHeld ||= method === 'DELETE' && holds > 0);
  server.store.delete(pods, 'x', 'a', { gracePeriodSeconds: 1 });
  await eventually('the pod is gone', () => get('a') === undefined);
  t.ok(wasHeld);
});

void t.test('a sidecar that exits after its pod has become ready restarts', async (t) => {
  const { create, get } = await start(t, 1);
  create('a', 'node-0', { initContainers: [{ ...sidecar, command: ['sleep', '1.2'] }] });
  await t.resolves(eventually('it restarts', () => get('a')?.status?.initContainerStatuses?.[0]?.restartCount));
});
