import t from 'tap';
import type { Test } from 'tap';
import { isReady } from '../../../api/meta/conditions.ts';
import { isPodActive } from '../../../api/pods/pod-phase.ts';
import type { Deployment, DeploymentCondition, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { deployments, pods, replicaSets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { startCluster, template, web } from '../testing/cluster.ts';
import { newReplicaSet, revisionOf } from './revisions.ts';

async function start(test: Test) {
  const controllers = ['deployment-controller', 'replicaset-controller'];
  const cluster = await startCluster(test, { controllers, leaderElect: false });
  const deployment = (): Deployment => cluster.store.get(deployments, 'default', 'web');
  const condition = (type: string): DeploymentCondition | undefined =>
    deployment().status?.conditions?.find((c) => c.type === type);
  const available = (replicas: number) => (): boolean => {
    cluster.runPods();
    const { status, metadata } = deployment();
    const { availableReplicas = 0, updatedReplicas = 0, observedGeneration } = status ?? {};
    return (
      availableReplicas === replicas && updatedReplicas === replicas && observedGeneration === metadata?.generation
    );
  };
  const images = (): Set<string> => new Set(cluster.list(pods).map((pod) => pod.spec?.containers[0]?.image ?? ''));
  return { ...cluster, deployment, condition, available, images };
}

const withSpec = (spec: object, replicas = 2) => ({ ...web(replicas), spec: { ...web(replicas).spec, ...spec } });

void t.test('Recreate starts no new pod before the last old one is gone', async (test) => {
  const { create, patch, available, images, list } = await start(test);
  create(deployments, withSpec({ strategy: { type: 'Recreate' } }));
  await eventually('available', available(2));
  patch(deployments, 'web', { spec: { template: template('web:2') } });
  let mixed = false;
  await eventually('recreated', () => {
    mixed ||= images().size > 1;
    return available(2)() && images().has('web:2');
  });
  test.notOk(mixed);
  test.equal(list(pods).length, 2);
});

void t.test('a paused Deployment scales but does not roll out until it is resumed', async (test) => {
  const { create, patch, available, images, list, condition } = await start(test);
  create(deployments, web(2));
  await eventually('available', available(2));
  patch(deployments, 'web', { spec: { paused: true } });
  await eventually('paused', () => condition('Progressing')?.reason === 'DeploymentPaused');
  patch(deployments, 'web', { spec: { replicas: 3, template: template('web:2') } });
  await eventually('scaled', () => list(pods).length === 3);
  test.strictSame([...images()], ['web:1']);
  patch(deployments, 'web', { spec: { paused: false } });
  await eventually('rolled', () => available(3)() && !images().has('web:1'));
});

void t.test('a stuck rollout exceeds its deadline, and can recover', async (test) => {
  const { create, available, condition } = await start(test);
  create(deployments, withSpec({ progressDeadlineSeconds: 1 }));
  await eventually('timed out', () => condition('Progressing')?.reason === 'ProgressDeadlineExceeded');
  test.equal(condition('Progressing')?.status, 'False');
  await eventually('available', available(2));
  await eventually('complete', () => condition('Progressing')?.reason === 'NewReplicaSetAvailable');
});

void t.test('a name collision with another template’s ReplicaSet is resolved', async (test) => {
  const { store, create, deployment, available, list } = await start(test);
  const taken = newReplicaSet(web(1), 1n).metadata?.name ?? '';
  create(replicaSets, {
    metadata: { name: taken },
    spec: { replicas: 0, selector: { matchLabels: { app: 'x' } }, template: {} },
  });
  create(deployments, web(1));
  await eventually('available', available(1));
  test.equal(deployment().status?.collisionCount, 1);
  test.equal(list(replicaSets).length, 2);
  test.strictSame(store.get(replicaSets, 'default', taken).metadata?.ownerReferences ?? [], []);
});

void t.test('a refused pod creation shows as ReplicaFailure on the Deployment, and is retried', async (test) => {
  const { server, create, available, condition, list } = await start(test);
  const quota = new FakeStatus(403, 'Forbidden', 'exceeded quota');
  server.intercept = (method, path) => (method === 'POST' && path.endsWith('/pods') ? quota : undefined);
  create(deployments, web(2));
  await eventually('reported', () => condition('ReplicaFailure')?.status === 'True');
  test.match(condition('ReplicaFailure'), { reason: /^FailedCreate$/, message: /exceeded quota/ });
  server.intercept = () => undefined;
  await eventually('available', available(2));
  await eventually('ReplicaFailure is cleared', () => condition('ReplicaFailure') === undefined);
  test.equal(list(pods).length, 2);
});

void t.test('matching orphans are adopted, and pods that stop matching are released', async (test) => {
  const { store, create, patch, list, available } = await start(test);
  create(deployments, web(1));
  await eventually('available', available(1));
  const set = list(replicaSets)[0] as ReplicaSet;
  const labels = set.spec?.selector?.matchLabels;
  create(pods, { metadata: { name: 'orphan', labels }, spec: { containers: [] } });
  await eventually('one of the two is removed', () => list(pods).length === 1);
  const [remaining] = list(pods);
  const name = remaining?.metadata?.name ?? '';
  patch(pods, name, { metadata: { labels: { app: 'other' } } });
  await eventually('released and replaced', () => list(pods).length === 2);
  await eventually('no owner', () => (store.get(pods, 'default', name).metadata?.ownerReferences ?? []).length === 0);
  test.pass();
});

void t.test('a refused adoption is tried again, and no pod is created in place of the orphan', async (test) => {
  const { server, create, list } = await start(test);
  let refusals = 0;
  server.intercept = (method, path) =>
    method === 'PATCH' && path.endsWith('/orphan') && ++refusals <= 2
      ? new FakeStatus(422, 'Invalid', 'denied')
      : undefined;
  const { metadata, spec } = template('web:1');
  create(pods, { metadata: { ...metadata, name: 'orphan' }, spec });
  create(replicaSets, { metadata: { name: 'web' }, spec: web(1).spec });
  await eventually('a pod has an owner', () => list(pods).some((pod) => pod.metadata?.ownerReferences));
  test.strictSame(
    list(pods).map((pod) => pod.metadata?.name),
    ['orphan'],
  );
});

void t.test('scaling down a stuck rollout keeps the working pods', async (test) => {
  const { create, patch, available, images, list, deployment } = await start(test);
  create(deployments, withSpec({ strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }, 10));
  await eventually('available', available(10));
  patch(deployments, 'web', { spec: { template: template('web:broken') } });
  await eventually('a new pod exists that never gets ready', () => images().has('web:broken'));
  let fewest = 10;
  const serving = (): number => list(pods).filter((pod) => isPodActive(pod) && isReady(pod)).length;
  patch(deployments, 'web', { spec: { replicas: 3 } });
  await eventually('three old pods and a new one are left', () => {
    fewest = Math.min(fewest, serving());
    const { availableReplicas, updatedReplicas, replicas } = deployment().status ?? {};
    return availableReplicas === 3 && updatedReplicas === 1 && replicas === 4;
  });
  test.equal(fewest, 3);
});

void t.test('with Recreate, a rollback gets its revision while the old pods still run', async (test) => {
  const { create, patch, available, images, list, deployment } = await start(test);
  create(deployments, withSpec({ strategy: { type: 'Recreate' } }));
  await eventually('available', available(2));
  patch(deployments, 'web', { spec: { template: template('web:2') } });
  await eventually('recreated', () => available(2)() && images().has('web:2'));
  patch(pods, list(pods)[0]?.metadata?.name ?? '', { metadata: { finalizers: ['example.com/slow'] } });
  patch(deployments, 'web', { spec: { template: template('web:1') } });
  await eventually('revision 3', () => revisionOf(deployment()) === 3n);
  test.strictSame([...images()], ['web:2']);
});
