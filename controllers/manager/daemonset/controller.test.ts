import t from 'tap';
import type { DaemonSet } from '../../../api/types/apps-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { controllerRevisions, daemonSets, nodes, pods } from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster, template } from '../testing/cluster.ts';
import { nodeOf } from './daemon-pod.ts';

void t.test('a DaemonSet has a pod on every node, even a new one, and rolls out a new template', async (test) => {
  const controllers = ['daemonset-controller'];
  const { store, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  for (const name of ['n1', 'n2']) create(nodes, { metadata: { name } });
  const selector = { matchLabels: { app: 'web' } };
  create(daemonSets, { metadata: { name: 'agent' }, spec: { selector, template: template('web:1') } });
  /** fakes the scheduler and the kubelets */
  const runPods = (): void => {
    for (const pod of list(pods)) {
      if (pod.spec?.nodeName) continue;
      const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }];
      patch(pods, pod.metadata?.name ?? '', {
        spec: { nodeName: nodeOf(pod) },
        status: { phase: 'Running', conditions },
      });
    }
  };
  const rolledOut = (image: string, count: number) => (): boolean => {
    runPods();
    const { status } = store.get(daemonSets, 'default', 'agent') as DaemonSet;
    const isNew = list(pods).every((pod) => pod.spec?.containers[0]?.image === image);
    return isNew && status?.updatedNumberScheduled === count && status.numberAvailable === count;
  };
  await eventually('the pods run', rolledOut('web:1', 2));
  const spec = '{"containers":[{"image":"web:1","name":"c","ports":[{"containerPort":8080,"name":"http"}]}]}';
  const data = `{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"app":"web"}},"spec":${spec}}}}`;
  test.equal(JSON.stringify(list(controllerRevisions)[0]?.data), data, 'the JSON is byte for byte that of Kubernetes');
  create(nodes, { metadata: { name: 'n3' } });
  await eventually('a pod runs on the new node too', rolledOut('web:1', 3));
  test.strictSame(new Set(list(pods).map(nodeOf)), new Set(['n1', 'n2', 'n3']));
  patch(daemonSets, 'agent', { spec: { template: template('web:2') } });
  await eventually('the new template is rolled out', rolledOut('web:2', 3));
});

void t.test('adding a {} field creates a revision, unless an older Kuorum synced that generation', async (test) => {
  const controllers = ['daemonset-controller'];
  const { store, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  const selector = { matchLabels: { app: 'web' } };
  create(daemonSets, { metadata: { name: 'agent' }, spec: { selector, template: template('web:1') } });
  const status = () => (store.get(daemonSets, 'default', 'agent') as DaemonSet).status;
  await eventually('observed', () => status()?.observedGeneration === 1);
  patch(daemonSets, 'agent', { spec: { template: { spec: { affinity: {} } } } });
  await eventually('observed', () => status()?.observedGeneration === 2);
  test.equal(list(controllerRevisions).length, 2);
  const spec = { template: { spec: { dnsConfig: {} } } };
  patch(daemonSets, 'agent', { spec, status: { observedGeneration: 3, numberReady: 9 } });
  await eventually('synced', () => status()?.observedGeneration === 3 && status()?.numberReady === 0);
  test.equal(list(controllerRevisions).length, 2);
});

void t.test('a DaemonSet that is being deleted gets no new revision or pod', async (test) => {
  const { create, list } = await startCluster(test, { controllers: ['daemonset-controller'], leaderElect: false });
  const spec = { selector: { matchLabels: { app: 'web' } }, template: template('web:1') };
  const deleted = { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['foregroundDeletion'] };
  create(nodes, { metadata: { name: 'n1' } });
  create(daemonSets, { metadata: { name: 'deleted', ...deleted }, spec });
  create(daemonSets, { metadata: { name: 'live' }, spec });
  await eventually('the live set has its pod', () => list(pods).length > 0);
  const owners = [...list(controllerRevisions), ...list(pods)].map(
    ({ metadata }) => metadata?.ownerReferences?.[0]?.name,
  );
  test.strictSame(owners, ['live', 'live']);
});

void t.test('a new template ends the backoff of a failed pod', async (test) => {
  const controllers = ['daemonset-controller'];
  const startMs = systemClock.nowMs();
  const clock = { ...systemClock, nowMs: () => startMs, monotonicMs: () => 0 }; // no backoff expires
  const { create, patch, list } = await startCluster(test, { controllers, clock, leaderElect: false });
  const spec = { selector: { matchLabels: { app: 'web' } }, template: template('web:1') };
  create(nodes, { metadata: { name: 'n1' } });
  create(daemonSets, { metadata: { name: 'agent' }, spec });
  const live = () => list(pods).find(({ status }) => status?.phase !== 'Failed');
  for (let failures = 0; failures < 2; failures++) {
    await eventually('a new pod exists', () => live() !== undefined);
    patch(pods, live()?.metadata?.name ?? '', { status: { phase: 'Failed' } });
  }
  await sleep(200); // let the controller see the failure before the new template
  patch(daemonSets, 'agent', { spec: { template: template('web:2') } });
  await eventually('the pod is replaced', () => live() !== undefined);
  test.equal(live()?.spec?.containers[0]?.image, 'web:2');
});

void t.test('the backoff of a failed pod is forgotten when its node is deleted', async (test) => {
  const controllers = ['daemonset-controller'];
  const startMs = systemClock.nowMs();
  const clock = { ...systemClock, nowMs: () => startMs, monotonicMs: () => 0 }; // no backoff expires
  const { store, create, patch, list } = await startCluster(test, { controllers, clock, leaderElect: false });
  const spec = { selector: { matchLabels: { app: 'web' } }, template: template('web:1') };
  create(daemonSets, { metadata: { name: 'agent' }, spec });
  const live = () => list(pods).find(({ status }) => status?.phase !== 'Failed');
  const desired = () => list(daemonSets)[0]?.status?.desiredNumberScheduled;
  for (let round = 0; round < 2; round++) {
    create(nodes, { metadata: { name: 'n1' } });
    await eventually('a pod exists', () => live() !== undefined && desired() === 1);
    patch(pods, live()?.metadata?.name ?? '', { status: { phase: 'Failed' } });
    await test.resolves(eventually('the pod is replaced', () => live() !== undefined));
    store.delete(nodes, '', 'n1', undefined);
    await eventually('the controller has seen the deletion', () => desired() === 0);
  }
});

void t.test('a DaemonSet restores its current revision if a user deletes it', async (test) => {
  const options = { controllers: ['daemonset-controller'], leaderElect: false };
  const { store, create, list } = await startCluster(test, options);
  const selector = { matchLabels: { app: 'web' } };
  create(daemonSets, { metadata: { name: 'agent' }, spec: { selector, template: template('web:1') } });
  // The set's own status write causes one more sync, so only the later deletions need a watch of revisions.
  for (let round = 0; round < 4; round++) {
    await eventually('the revision exists', () => list(controllerRevisions).length === 1);
    store.delete(controllerRevisions, 'default', list(controllerRevisions)[0]?.metadata?.name ?? '', undefined);
  }
  await test.resolves(eventually('the revision exists', () => list(controllerRevisions).length === 1));
});

void t.test('a new node gets its pod, although the deletion of another pod is refused', async (test) => {
  const controllers = ['daemonset-controller'];
  const { server, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  server.intercept = (method) => (method === 'DELETE' ? new FakeStatus(403, 'Forbidden', 'denied') : undefined);
  create(nodes, { metadata: { name: 'n1' } });
  const selector = { matchLabels: { app: 'web' } };
  create(daemonSets, { metadata: { name: 'agent' }, spec: { selector, template: template('web:1') } });
  await eventually('n1 has a pod', () => list(pods).length === 1);
  patch(nodes, 'n1', { spec: { taints: [{ key: 'retired', effect: 'NoExecute' }] } });
  create(nodes, { metadata: { name: 'n2' } });
  await eventually('n2 has a pod', () => list(pods).length === 2);
  test.strictSame(new Set(list(pods).map(nodeOf)), new Set(['n1', 'n2']));
});
