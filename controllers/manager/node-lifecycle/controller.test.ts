import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { events, nodes, pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startControllerManager } from '../controller-manager.ts';
import { log, startCluster } from '../testing/cluster.ts';

void t.test('after a failover, the controller keeps the taints of dead nodes and their timeAdded', async (test) => {
  const { server, store, client, create } = await startCluster(test, { controllers: [], leaderElect: false });
  const status = (ready: string) => ({ conditions: [{ type: 'Ready', status: ready }] });
  const taints = ['NoSchedule', 'NoExecute'].map((effect) => ({
    key: 'node.kubernetes.io/unreachable',
    effect,
    timeAdded: '2026-01-01T00:00:00Z',
  }));
  create(nodes, { metadata: { name: 'dead' }, spec: { taints }, status: status('Unknown') });
  create(nodes, { metadata: { name: 'well' }, spec: { unschedulable: true }, status: status('True') });
  const controllers = ['node-lifecycle-controller'];
  const settings = { nodeMonitorPeriodMs: 50 };
  const next = startControllerManager({ client, identity: 'm2', log, leaderElect: false, controllers, settings });
  test.teardown(() => next.stop());
  const node = (name: string): Node => store.get(nodes, '', name);
  await eventually('the new controller runs', () => node('well').spec?.taints?.length === 1);
  test.strictSame(node('dead').spec?.taints, taints);
  test.notOk(server.requests.some((line) => line.startsWith('PATCH') && line.includes('/nodes/dead')));
});

void t.test('a node without heartbeats gets all its taints in one update, and its pods are evicted', async (test) => {
  const controllers = ['node-lifecycle-controller', 'taint-eviction-controller'];
  const { server, store, create, patch, list } = await startCluster(test, { controllers, nodeMonitorGraceMs: 500 });
  const ready = { type: 'Ready', status: 'True' };
  for (const name of ['lost', 'well']) create(nodes, { metadata: { name }, status: { conditions: [ready] } });
  create(pods, {
    metadata: { name: 'a' },
    spec: { nodeName: 'lost' },
    status: { phase: 'Running', conditions: [ready] },
  });
  const lost = (): Node => store.get(nodes, '', 'lost');
  const seen = new Set<string>();
  server.intercept = () => void seen.add((lost().spec?.taints ?? []).map(({ effect }) => effect).join());
  let heartbeat = 0;
  await eventually('the pod is gone', () => {
    patch(nodes, 'well', { status: { conditions: [{ ...ready, lastHeartbeatTime: String(++heartbeat) }] } });
    return list(pods).length === 0;
  });
  test.strictSame([...seen], ['', 'NoSchedule,NoExecute']);
});

void t.test('pods stay ready while their node reports Ready=False, until it stops reporting', async (test) => {
  const controllers = ['node-lifecycle-controller'];
  const { store, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
  const isTainted = (): boolean => (store.get(nodes, '', 'n1') as Node).spec?.taints?.length === 2;
  const podReady = () => list(pods)[0]?.status?.conditions?.[0]?.status;
  for (const name of ['n1', 'n2']) create(nodes, { metadata: { name }, status: ready('True') });
  create(pods, { metadata: { name: 'a' }, spec: { nodeName: 'n1' }, status: ready('True') });
  await eventually('the nodes are registered', () => list(events).length === 2);
  patch(nodes, 'n1', { status: ready('False') });
  await eventually('the node is tainted', isTainted);
  await sleep(200);
  test.equal(podReady(), 'True');
  patch(nodes, 'n1', { status: ready('Unknown') });
  await eventually('the pod is unready', () => podReady() === 'False');
});
