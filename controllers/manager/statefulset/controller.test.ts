import t from 'tap';
import type { ControllerRevision, StatefulSet } from '../../../api/types/apps-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { controllerRevisions, events, persistentVolumeClaims, pods, statefulSets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { startCluster, template } from '../testing/cluster.ts';

void t.test('a StatefulSet starts, updates, rolls back to its earlier revision, and scales down', async (test) => {
  const controllers = ['statefulset-controller'];
  const { store, create, patch, list, runPods } = await startCluster(test, { controllers, leaderElect: false });
  const spec = {
    replicas: 2,
    serviceName: 'web',
    revisionHistoryLimit: -1, // keeps all revisions
    selector: { matchLabels: { app: 'web' } },
    template: template('web:1'),
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Retain' },
  };
  create(statefulSets, { metadata: { name: 'web' }, spec });
  const rolledOut = (image: string) => (): boolean => {
    runPods();
    const { status, metadata } = store.get(statefulSets, 'default', 'web') as StatefulSet;
    const isNew = list(pods).every((pod) => pod.spec?.containers[0]?.image === image);
    const isDone = status?.currentRevision === status?.updateRevision && status?.readyReplicas === 2;
    return isNew && isDone && status?.observedGeneration === metadata?.generation;
  };
  const names = (): (string | undefined)[] => list(pods).map(({ metadata }) => metadata?.name);
  await eventually('the first rollout is done', rolledOut('web:1'));
  test.strictSame(names(), ['web-0', 'web-1']);
  const { name = '', labels } = list(controllerRevisions)[0]?.metadata ?? {};
  const hash = name.slice('web-'.length);
  test.strictSame(labels, { app: 'web', 'controller-revision-hash': hash, 'controller.kubernetes.io/hash': hash });
  const claims = (): string[] =>
    list(persistentVolumeClaims).map(
      ({ metadata }) => `${metadata?.name ?? ''} of ${metadata?.ownerReferences?.[0]?.name ?? 'nobody'}`,
    );
  await eventually('the set owns both claims', () => claims().join() === 'data-web-0 of web,data-web-1 of web');

  const label = 'statefulset.kubernetes.io/pod-name';
  patch(pods, 'web-0', { metadata: { labels: { [label]: 'changed' } } });
  await eventually('the label is restored', () => list(pods)[0]?.metadata?.labels?.[label] === 'web-0');

  patch(statefulSets, 'web', { spec: { template: template('web:2') } });
  await eventually('the update is rolled out', rolledOut('web:2'));
  patch(statefulSets, 'web', { spec: { template: template('web:1') } });
  await eventually('rolled back', rolledOut('web:1'));
  const revisions = list(controllerRevisions).map(({ revision }: ControllerRevision) => revision);
  test.strictSame(new Set(revisions), new Set([2, 3]), 'the rollback renumbers revision 1 to 3');

  patch(statefulSets, 'web', { spec: { replicas: 1 } });
  await eventually('only web-0 is left', () => names().join() === 'web-0');
  test.equal(claims().length, 2, 'the claims stay');
  test.equal(list(controllerRevisions).length, 2);
});

void t.test('a new claim gets its owner reference even if the claim informer lags behind', async (test) => {
  const controllers = ['statefulset-controller'];
  const { server, create, list } = await startCluster(test, { controllers, leaderElect: false });
  const path = '/api/v1/persistentvolumeclaims';
  await eventually('watched', () => server.requests.some((one) => one.includes(path) && one.includes('watch=true')));
  server.intercept = (_method, asked) => (asked === path ? new FakeStatus(500, 'InternalError', 'down') : undefined);
  server.dropWatches();
  const spec = {
    replicas: 1,
    selector: { matchLabels: { app: 'web' } },
    template: template('web:1'),
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Retain' },
  };
  create(statefulSets, { metadata: { name: 'web' }, spec });
  const owners = () => list(persistentVolumeClaims)[0]?.metadata?.ownerReferences;
  await eventually('the claim has an owner', () => owners() !== undefined);
  test.hasStrict(owners(), [{ kind: 'StatefulSet', name: 'web' }]);
});

void t.test('an event names the terminating claim that a new pod waits for', async (test) => {
  const controllers = ['statefulset-controller'];
  const { create, list } = await startCluster(test, { controllers, leaderElect: false });
  const metadata = { name: 'data-web-0', finalizers: ['example.com/x'], deletionTimestamp: '2026-01-01T00:00:00Z' };
  create(persistentVolumeClaims, { metadata });
  const spec = {
    replicas: 1,
    selector: { matchLabels: { app: 'web' } },
    template: template('web:1'),
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  };
  create(statefulSets, { metadata: { name: 'web' }, spec });
  const failure = () => list(events).find(({ reason }) => reason === 'FailedCreate');
  await eventually('the event is there', () => failure() !== undefined);
  test.equal(failure()?.message, 'Create Pod web-0 in StatefulSet web failed error: pvc data-web-0 is being deleted');
});

void t.test('an event reports that a new retention policy was applied to a pod’s claims', async (test) => {
  const controllers = ['statefulset-controller'];
  const { create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  const spec = {
    replicas: 1,
    selector: { matchLabels: { app: 'web' } },
    template: template('web:1'),
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  };
  create(statefulSets, { metadata: { name: 'web' }, spec });
  const update = () => list(events).find(({ reason }) => reason === 'SuccessfulUpdate');
  await eventually('the claim has an owner', () => !!list(persistentVolumeClaims)[0]?.metadata?.ownerReferences);
  await sleep(200);
  test.equal(update(), undefined);
  patch(statefulSets, 'web', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } } });
  await eventually('the event is there', () => update() !== undefined);
  test.equal(update()?.message, 'Update Pod web-0 in StatefulSet web successful');
});

void t.test(
  'a set reports a generation as observed only after its claims follow the retention policy',
  async (test) => {
    const controllers = ['statefulset-controller'];
    const { create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
    const spec = {
      replicas: 1,
      selector: { matchLabels: { app: 'web' } },
      template: template('web:1'),
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    };
    create(statefulSets, { metadata: { name: 'web' }, spec });
    const claim = () => list(persistentVolumeClaims)[0]?.metadata;
    const set = () => list(statefulSets)[0];
    await eventually('the claim has an owner', () => !!claim()?.ownerReferences && set()?.status?.replicas === 1);
    patch(statefulSets, 'web', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } } });
    await eventually('both are updated', () => !claim()?.ownerReferences && set()?.status?.observedGeneration === 2);
    test.ok(Number(claim()?.resourceVersion) < Number(set()?.metadata?.resourceVersion));
  },
);

const parallelSpec = () => ({
  replicas: 2,
  podManagementPolicy: 'Parallel',
  selector: { matchLabels: { app: 'web' } },
  template: template('web:1'),
  volumeClaimTemplates: [{ metadata: { name: 'data' } }],
});

void t.test('a Parallel set starts the pods that have claims, although a later claim is refused', async (test) => {
  const { server, create, list } = await startCluster(test, {
    controllers: ['statefulset-controller'],
    leaderElect: false,
  });
  server.intercept = (method, path) =>
    method === 'POST' && path.endsWith('/persistentvolumeclaims') && list(persistentVolumeClaims).length > 0
      ? new FakeStatus(403, 'Forbidden', 'exceeded quota')
      : undefined;
  create(statefulSets, { metadata: { name: 'web' }, spec: parallelSpec() });
  await eventually('a pod exists', () => list(pods).length > 0);
  test.equal(list(pods).length, 1);
});

void t.test('a set replaces a pod, although a write for another pod is refused', async (test) => {
  const cases = [
    { refused: 'DELETE', target: '/pods/web-1', change: { replicas: 1 } },
    {
      refused: 'PATCH',
      target: '/persistentvolumeclaims/data-web-1',
      change: { replicas: 1, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } },
    },
  ];
  for (const { refused, target, change } of cases) {
    const controllers = ['statefulset-controller'];
    const { server, store, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
    create(statefulSets, { metadata: { name: 'web' }, spec: parallelSpec() });
    await eventually('both pods are counted', () => list(statefulSets)[0]?.status?.replicas === 2);
    server.intercept = (method, path) =>
      method === refused && path.endsWith(target) ? new FakeStatus(403, 'Forbidden', 'denied') : undefined;
    patch(statefulSets, 'web', { spec: change });
    await eventually('the change is observed', () => list(statefulSets)[0]?.status?.observedGeneration === 2);
    store.delete(pods, 'default', 'web-0', {});
    await eventually('web-0 is back, and web-1 stays', () => list(pods).length === 2);
    test.pass(`${refused} ${target}`);
  }
});

void t.test('a change of a claim’s owners that a policy refuses is reported and retried', async (test) => {
  const controllers = ['statefulset-controller'];
  const { server, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  const spec = {
    replicas: 1,
    selector: { matchLabels: { app: 'web' } },
    template: template('web:1'),
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  };
  create(statefulSets, { metadata: { name: 'web' }, spec });
  const isOwned = (): boolean => !!list(persistentVolumeClaims)[0]?.metadata?.ownerReferences;
  await eventually('the set owns the claim', isOwned);
  server.intercept = (_, path) => (path.endsWith('/data-web-0') ? new FakeStatus(422, 'Invalid', 'denied') : undefined);
  patch(statefulSets, 'web', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } } });
  const update = () => list(events).find(({ reason }) => reason?.endsWith('Update'));
  await eventually('an event reports the update', () => update() !== undefined);
  test.equal(update()?.message, 'Update Pod web-0 in StatefulSet web failed error: denied');
  server.intercept = () => undefined;
  await eventually('the claim has no owner', () => !isOwned());
});

void t.test('a set that is deleted during its sync does not become the owner of a claim', async (test) => {
  const controllers = ['statefulset-controller'];
  const { store, server, create, patch, list } = await startCluster(test, { controllers, leaderElect: false });
  const spec = {
    selector: { matchLabels: template('db').metadata.labels },
    template: template('db'),
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  };
  create(statefulSets, { metadata: { name: 'db' }, spec: { ...spec, replicas: 1 } });
  const owners = () => list(persistentVolumeClaims)[0]?.metadata?.ownerReferences;
  await eventually('the set owns the claim', () => owners() !== undefined);
  // the server deletes the set just before it answers the controller's next request for the claim or the set
  server.intercept = (_, path) => {
    if (/\/(data-db-0|db)$/.test(path) && !list(statefulSets)[0]?.metadata?.deletionTimestamp)
      store.delete(statefulSets, 'default', 'db', { propagationPolicy: 'Orphan' });
    return undefined;
  };
  patch(persistentVolumeClaims, 'data-db-0', { metadata: { ownerReferences: null } });
  await eventually('the set is deleted', () => {
    patch(pods, 'db-0', { metadata: { annotations: { wake: String(performance.now()) } } });
    return list(statefulSets)[0]?.metadata?.deletionTimestamp;
  });
  await sleep(200);
  test.equal(owners(), undefined);
});
