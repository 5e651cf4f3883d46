import t from 'tap';
import type { Test } from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import type { VolumeAttachment } from '../../../api/types/storage-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import {
  csiDrivers,
  events,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  volumeAttachments,
} from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

const managed = 'volumes.kubernetes.io/controller-managed-attach-detach';
const managedNode = (name: string, status: Node['status'] = {}): Node => ({
  metadata: { name, annotations: { [managed]: 'true' } },
  status,
});

void t.test('volumes are attached to their pods’ nodes, unless the driver needs no attachment', async (t) => {
  const { store, create, client } = await startCluster(t, {
    controllers: ['persistentvolume-attach-detach-controller'],
    leaderElect: false,
  });
  create(nodes, managedNode('n1'));
  create(csiDrivers, { metadata: { name: 'disks' }, spec: {} });
  create(csiDrivers, { metadata: { name: 'folders' }, spec: { attachRequired: false } });
  for (const driver of ['disks', 'folders']) {
    create(persistentVolumeClaims, { metadata: { name: driver }, spec: { volumeName: `pv-${driver}` } });
    create(persistentVolumes, { metadata: { name: `pv-${driver}` }, spec: { csi: { driver, volumeHandle: 'v' } } });
  }
  const volumes = ['disks', 'folders'].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  create(pods, { metadata: { name: 'pending' }, spec: { volumes } });
  create(pods, { metadata: { name: 'p' }, spec: { volumes, nodeName: 'n1' } });
  const attachments = (): VolumeAttachment[] => store.list(volumeAttachments, '') as VolumeAttachment[];
  await eventually('an attachment exists', () => attachments().length > 0);
  t.match(attachments(), [
    {
      // sha256 of volume, driver and node, concatenated
      metadata: { name: /^csi-[0-9a-f]{64}$/ },
      spec: { attacher: 'disks', nodeName: 'n1', source: { persistentVolumeName: 'pv-disks' } },
    },
  ]);
  t.equal(attachments().length, 1);
  await client.resource(pods).delete('p', 'default', { gracePeriodSeconds: 0 });
  await eventually('it is detached', () => attachments().length === 0);
});

/** Starts a cluster with a ready node n1, which has mounted the volume of a pod that is also named n1. */
async function withMountedVolume(t: Test, clock = systemClock, accessModes = ['ReadWriteMany']) {
  const controllers = ['persistentvolume-attach-detach-controller'];
  const cluster = await startCluster(t, { controllers, leaderElect: false, clock });
  const { store, create } = cluster;
  const status = { volumesInUse: ['kubernetes.io/csi/disks^v'], conditions: [{ type: 'Ready', status: 'True' }] };
  create(nodes, managedNode('n1', status));
  for (const name of ['n2', 'n3']) create(nodes, managedNode(name));
  create(persistentVolumeClaims, { metadata: { name: 'c' }, spec: { volumeName: 'pv' } });
  create(persistentVolumes, {
    metadata: { name: 'pv' },
    spec: { accessModes, csi: { driver: 'disks', volumeHandle: 'v' } },
  });
  const volumes = [{ name: 'c', persistentVolumeClaim: { claimName: 'c' } }];
  const runOn = (nodeName: string) => create(pods, { metadata: { name: nodeName }, spec: { volumes, nodeName } });
  const attachments = () => store.list(volumeAttachments, '') as VolumeAttachment[];
  runOn('n1');
  await eventually('an attachment exists', () => attachments().length > 0);
  return { ...cluster, runOn, attachments };
}

void t.test('a node’s status lists its attached volumes', async (t) => {
  const { store, patch, attachments } = await withMountedVolume(t);
  const listed = () => (store.get(nodes, '', 'n1') as Node).status?.volumesAttached ?? [];
  t.strictSame(listed(), []);
  patch(volumeAttachments, attachments()[0]?.metadata?.name ?? '', { status: { attached: true } });
  await eventually('the volume is listed', () => listed().length > 0);
  t.strictSame(listed(), [{ name: 'kubernetes.io/csi/disks^v', devicePath: '' }]);
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  patch(nodes, 'n1', { status: { volumesInUse: [] } });
  await eventually('the volume is detached', () => attachments().length === 0);
  t.strictSame(listed(), []);
});

for (const [until, change] of Object.entries({
  'it is unmounted': { status: { volumesInUse: [] } },
  'the node is out of service': { spec: { taints: [{ key: 'node.kubernetes.io/out-of-service' }] } },
  'six minutes have passed and the node is not ready': { status: { conditions: [] } },
})) {
  void t.test(`the volume of a force-deleted pod stays attached until ${until}`, async (t) => {
    let skippedMs = 0;
    const { client, patch, attachments } = await withMountedVolume(t, { ...systemClock, advancedMs: () => skippedMs });
    await client.resource(pods).delete('n1', 'default', { gracePeriodSeconds: 0 });
    await sleep(200);
    t.equal(attachments().length, 1);
    await eventually('the volume is detached', () => {
      skippedMs += 360_000;
      patch(nodes, 'n1', { status: { volumesInUse: ['kubernetes.io/csi/disks^v', `other-${skippedMs}`] } });
      patch(nodes, 'n1', change);
      return attachments().length === 0;
    });
  });
}

for (const [state, change] of Object.entries({
  finished: { status: { phase: 'Failed' } },
  'deleted and idle': {
    metadata: { finalizers: ['example.com/x'] },
    status: { containerStatuses: [{ name: 'c', state: { waiting: {} } }] },
  },
})) {
  void t.test(`a pod that is ${state} does not hold its volume on a node that is out of service`, async (t) => {
    const { store, patch, attachments } = await withMountedVolume(t);
    patch(pods, 'n1', change);
    if ('metadata' in change) store.delete(pods, 'default', 'n1', undefined);
    await sleep(200);
    t.equal(attachments().length, 1, 'the volume is still mounted');
    patch(nodes, 'n1', { spec: { taints: [{ key: 'node.kubernetes.io/out-of-service' }] } });
    await eventually('the volume is detached', () => attachments().length === 0);
  });
}

void t.test('a volume that a deleted node had mounted stays attached for six minutes', async (t) => {
  let skippedMs = 0;
  const clock = { ...systemClock, advancedMs: () => skippedMs };
  const { store, client, patch, attachments } = await withMountedVolume(t, clock);
  patch(volumeAttachments, attachments()[0]?.metadata?.name ?? '', { status: { attached: true } });
  await eventually('it is listed', () => (store.get(nodes, '', 'n1') as Node).status?.volumesAttached !== undefined);
  store.delete(nodes, '', 'n1', undefined);
  await client.resource(pods).delete('n1', 'default', { gracePeriodSeconds: 0 });
  await sleep(200);
  t.equal(attachments().length, 1);
  await eventually('the volume is detached', () => {
    skippedMs += 360_000;
    patch(nodes, 'n2', { status: { volumesInUse: [`other-${skippedMs}`] } });
    return attachments().length === 0;
  });
});

void t.test('an attachment that cannot be deleted does not block others', async (t) => {
  const { server, create, runOn, attachments } = await withMountedVolume(t);
  server.intercept = (_, path) => (path.endsWith('/csi-old') ? new FakeStatus(403, 'Forbidden', 'denied') : undefined);
  create(volumeAttachments, { metadata: { name: 'csi-old' }, spec: { nodeName: 'n2', source: {} } });
  await eventually('the deletion is tried', () => server.requests.some((request) => request.includes('/csi-old')));
  runOn('n2');
  await eventually('the new pod has its attachment', () => attachments().length === 3);
});

void t.test('a ReadWriteOnce volume is attached to one node at a time', async (t) => {
  const { patch, runOn, attachments } = await withMountedVolume(t, systemClock, ['ReadWriteOnce']);
  const nodeNames = () => attachments().map(({ spec }) => spec.nodeName);
  ['n2', 'n3'].forEach(runOn);
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  await sleep(200);
  t.strictSame(nodeNames(), ['n1']);
  patch(nodes, 'n1', { status: { volumesInUse: [] } });
  await eventually('the volume moves', () => nodeNames().includes('n2'));
  await sleep(200);
  t.strictSame(nodeNames(), ['n2']);
});

void t.test('a node without the annotation gets no attachment, but keeps one that is in use', async (t) => {
  const { create, patch, runOn, attachments } = await withMountedVolume(t);
  const nodeNames = () => new Set(attachments().map(({ spec }) => spec.nodeName));
  patch(nodes, 'n1', { metadata: { annotations: { [managed]: null } }, status: { volumesInUse: [] } });
  create(nodes, { metadata: { name: 'other' } });
  ['other', 'unknown', 'n2'].forEach(runOn);
  await eventually('the managed node has its attachment', () => nodeNames().has('n2'));
  t.strictSame(nodeNames(), new Set(['n1', 'n2']));
  patch(nodes, 'other', managedNode('other'));
  await eventually('the annotation takes effect', () => nodeNames().has('other'));
});

void t.test('events tell a pod once why its volume is not attached, and when it is', async (t) => {
  const { list, patch, runOn, attachments } = await withMountedVolume(t, systemClock, ['ReadWriteOnce']);
  const eventsOf = (pod: string): string[] =>
    list(events)
      .filter(({ involvedObject }) => involvedObject.name === pod)
      .map(({ reason, count, message }) => `${count} ${reason} ${message}`);
  const report = (status: object) => patch(volumeAttachments, attachments()[0]?.metadata?.name ?? '', { status });
  runOn('n2');
  await eventually('the second pod waits', () => eventsOf('n2').length === 1);
  report({ attached: false, attachError: { message: 'no such disk' } });
  await eventually('the error is reported', () => eventsOf('n1').length === 1);
  report({ attached: true, attachError: null });
  await eventually('the success is reported', () => eventsOf('n1').length === 2);
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  await eventually('the second pod waits for the unmount', () => eventsOf('n2').length === 2);
  t.strictSame(eventsOf('n1').sort(), [
    '1 FailedAttachVolume Cannot attach volume "pv" to node n1: no such disk',
    '1 SuccessfulAttachVolume Attached volume "pv" to node n1',
  ]);
  const waits = '1 FailedAttachVolume Cannot attach volume "pv" to node n2: it must first be detached from node n1';
  t.strictSame(eventsOf('n2').sort(), [waits, `${waits}, where it is used by n1`]);
});

const podUsing = (claimName: string) => ({
  metadata: { name: 'second' },
  spec: { nodeName: 'n2', volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] },
});

void t.test('a claim that names a volume gets no attachment until it is bound', async (t) => {
  const { create, patch, attachments } = await withMountedVolume(t);
  create(persistentVolumeClaims, { metadata: { name: 'd' }, spec: { volumeName: 'pv' }, status: { phase: 'Pending' } });
  create(pods, podUsing('d'));
  await sleep(200);
  t.equal(attachments().length, 1);
  patch(persistentVolumeClaims, 'd', { status: { phase: 'Bound' } });
  await eventually('it is attached', () => attachments().length === 2);
});

void t.test('a ReadWriteOnce disk with two PersistentVolumes is attached to one node', async (t) => {
  const { store, create, list, attachments } = await withMountedVolume(t, systemClock, ['ReadWriteOnce']);
  create(persistentVolumes, { ...store.get(persistentVolumes, '', 'pv'), metadata: { name: 'copy' } });
  create(persistentVolumeClaims, { metadata: { name: 'd' }, spec: { volumeName: 'copy' } });
  create(pods, podUsing('d'));
  await eventually('the pod is handled', () => list(events).length > 0 || attachments().length > 1);
  t.equal(attachments().length, 1);
});

void t.test('a volume stays attached while its use by the node is missing from the cache', async (t) => {
  const { server, patch, attachments } = await withMountedVolume(t);
  patch(nodes, 'n1', { status: { volumesInUse: [] } });
  await sleep(200);
  server.intercept = (_, path) =>
    path === '/api/v1/nodes' ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
  server.dropWatches();
  patch(nodes, 'n1', { status: { volumesInUse: ['kubernetes.io/csi/disks^v'] } });
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  const reads = () => server.requests.filter((line) => line === 'GET /api/v1/nodes/n1').length;
  await eventually('the pod is handled', () => reads() > 1 || attachments().length === 0);
  t.equal(attachments().length, 1);
});

void t.test('a new or waiting attachment causes no list of all attachments', async (t) => {
  const { server, list, runOn } = await withMountedVolume(t, systemClock, ['ReadWriteOnce']);
  const before = server.requests.length;
  runOn('n2');
  await eventually('the second pod waits', () => list(events).length > 0);
  t.strictSame(
    server.requests.slice(before).filter((line) => /^GET .*\/volumeattachments(\?(?!.*watch)|$)/.test(line)),
    [],
  );
});

void t.test('a ReadWriteOnce volume stays on one node while its attachment is missing from the cache', async (t) => {
  const { server, store, list, patch, runOn, attachments } = await withMountedVolume(t, systemClock, ['ReadWriteOnce']);
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  patch(nodes, 'n1', { status: { volumesInUse: [] } });
  await eventually('the volume is detached', () => attachments().length === 0);
  await sleep(200);
  server.intercept = (method, path) =>
    method === 'GET' && path.endsWith('/volumeattachments') ? new FakeStatus(503, 'ServiceUnavailable', '') : undefined;
  server.dropWatches();
  runOn('n2');
  await eventually('the volume is attached', () => attachments().length === 1);
  store.delete(pods, 'default', 'n2', { gracePeriodSeconds: 0 });
  runOn('n3');
  await eventually('the pod is handled', () => list(events).length > 0 || attachments().length > 1);
  t.strictSame(
    attachments().map(({ spec }) => spec.nodeName),
    ['n2'],
  );
});

void t.test('a volume stays attached until it is removed from its node’s status', async (t) => {
  const { server, store, patch, attachments } = await withMountedVolume(t);
  patch(volumeAttachments, attachments()[0]?.metadata?.name ?? '', { status: { attached: true } });
  await eventually('it is listed', () => (store.get(nodes, '', 'n1') as Node).status?.volumesAttached?.length === 1);
  let refusals = 0;
  server.intercept = (_, path) => {
    if (!path.endsWith('/nodes/n1/status')) return undefined;
    refusals++;
    return new FakeStatus(500, 'InternalError', 'not now');
  };
  patch(pods, 'n1', { status: { phase: 'Succeeded' } });
  patch(nodes, 'n1', { status: { volumesInUse: [] } });
  await eventually('the write is repeated', () => refusals > 1);
  t.equal(attachments().length, 1);
  server.intercept = () => undefined;
  await eventually('the volume is detached', () => attachments().length === 0);
});

for (const volumeHandle of [undefined, 'another']) {
  void t.test(`a mounted disk stays attached if its volume is ${volumeHandle ? 'replaced' : 'removed'}`, async (t) => {
    const { store, create, patch, attachments } = await withMountedVolume(t);
    const name = attachments()[0]?.metadata?.name ?? '';
    const listed = () => (store.get(nodes, '', 'n1') as Node).status?.volumesAttached ?? [];
    store.delete(persistentVolumes, '', 'pv', undefined);
    if (volumeHandle)
      create(persistentVolumes, { metadata: { name: 'pv' }, spec: { csi: { driver: 'disks', volumeHandle } } });
    await sleep(100);
    patch(volumeAttachments, name, { status: { attached: true } });
    await eventually('the disk is listed', () => listed().length > 0);
    t.strictSame(listed(), [{ name: 'kubernetes.io/csi/disks^v', devicePath: '' }]);
    t.ok(store.find(volumeAttachments, '', name));
    patch(nodes, 'n1', { status: { volumesInUse: [] } });
    await eventually('the disk is detached', () => !store.find(volumeAttachments, '', name));
  });
}

void t.test('no disk is attached for a lost claim, or for an ephemeral claim of another pod', async (t) => {
  const { create, runOn, attachments } = await withMountedVolume(t);
  create(persistentVolumeClaims, { metadata: { name: 'copy' }, spec: { volumeName: 'pv' }, status: { phase: 'Lost' } });
  create(persistentVolumeClaims, { metadata: { name: 'p-data' }, spec: { volumeName: 'pv' } });
  const volumes = [
    { name: 'copy', persistentVolumeClaim: { claimName: 'copy' } },
    { name: 'data', ephemeral: {} },
  ];
  await sleep(100);
  create(pods, { metadata: { name: 'p' }, spec: { volumes, nodeName: 'n2' } });
  runOn('n3');
  const attachedTo = () => attachments().map(({ spec }) => spec.nodeName);
  await eventually('the last pod has its attachment', () => attachedTo().includes('n3'));
  t.strictSame(attachedTo().toSorted(), ['n1', 'n3']);
});
