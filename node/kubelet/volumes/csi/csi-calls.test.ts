import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../../../api/types/core-v1.ts';
import type { CSINode } from '../../../../api/types/storage-v1.ts';
import { sleep, systemClock } from '../../../../base/clock.ts';
import { silentLog } from '../../../../base/log.ts';
import { seededRandom } from '../../../../base/random.ts';
import type { EventRecorder } from '../../../../client/events.ts';
import { createKubeClient } from '../../../../client/kube-client.ts';
import { csiDrivers, csiNodes, nodes, volumeAttachments } from '../../../../client/resources.ts';
import { attachmentName } from '../../../../client/volume-attachment.ts';
import { eventually } from '../../../../testing/eventually.ts';
import { FakeApiServer } from '../../../../client/testing/fake-api-server.ts';
import { serveGrpc } from '../../../../wire/grpc/frames/grpc-server.ts';
import type { PodSources } from '../../sources/pod-sources.ts';
import { csiStorage } from './csi-storage.ts';
import type { ClaimedVolume } from './csi-volumes.ts';
import { methodsOf } from './testing/folder-driver.ts';

const driver = 'mock.test';
const claimed = (name: string): ClaimedVolume => ({
  volume: { metadata: { name }, spec: { csi: { driver, volumeHandle: name } } },
  claim: { metadata: { name }, spec: { volumeName: name } },
  readonly: false,
});
const podWith = (uid: string, claimName: string): Pod => ({
  metadata: { name: uid, uid },
  spec: { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] },
});

type Handle = (call: string, volumeId: string, targetPath: string) => Promise<void>;

/** Starts the CSI part of a kubelet. `plug` starts a mock driver with its socket below `plugins_registry`. */
async function start(test: Test, handle: Handle = () => Promise.resolve()) {
  const server = new FakeApiServer([nodes, csiNodes, csiDrivers, volumeAttachments]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const dataDir = await mkdtemp(join(tmpdir(), 'csi-'));
  const node = server.store.create(nodes, '', { metadata: { name: 'n1' } });
  const sources = {
    claim: (_: string, name: string) => Promise.resolve(claimed(name).claim),
    volume: (name: string) => Promise.resolve(claimed(name).volume),
  } as PodSources;
  const options = { client, clock: systemClock, log: silentLog, nodeName: 'n1', dataDir, node: () => node };
  const storage = csiStorage({ ...options, reportInUse: () => Promise.resolve() }, sources, {} as EventRecorder);
  await storage.drivers.start();
  const plugged = new Set<{ close(): Promise<void> }>();
  test.teardown(async () => {
    await storage.drivers.stop();
    for (const each of plugged) await each.close();
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  const call = (name: string) => (request: { volumeId: string; targetPath?: string }) =>
    handle(name, request.volumeId, request.targetPath ?? '').then(() => ({}));
  const nodeIds = (): string[] =>
    (server.store.list(csiNodes, '') as CSINode[]).flatMap(({ spec }) => spec.drivers.map(({ nodeID }) => nodeID));
  const plug = async (name: string, nodeId: string): Promise<string> => {
    const path = join(dataDir, 'plugins_registry', name);
    const methods = methodsOf({
      '/pluginregistration.Registration/GetInfo': () => ({
        type: 'CSIPlugin',
        name: driver,
        endpoint: '',
        supportedVersions: ['1.0.0'],
      }),
      '/pluginregistration.Registration/NotifyRegistrationStatus': () => ({}),
      '/csi.v1.Node/NodeGetInfo': () => ({ nodeId, maxVolumesPerNode: 0, accessibleTopology: { segments: {} } }),
      '/csi.v1.Node/NodeGetCapabilities': () => ({ capabilities: [{ rpc: { type: 1 } }] }),
      '/csi.v1.Node/NodeStageVolume': call('stage'),
      '/csi.v1.Node/NodePublishVolume': call('publish'),
      '/csi.v1.Node/NodeUnpublishVolume': call('unpublish'),
      '/csi.v1.Node/NodeUnstageVolume': call('unstage'),
    });
    await mkdir(dirname(path), { recursive: true });
    await rm(path, { force: true });
    plugged.add(await serveGrpc({ urls: [`unix://${path}`], methods }));
    await eventually(`${nodeId} is registered`, () => nodeIds().includes(nodeId));
    return path;
  };
  const describe = (spec: object) =>
    server.store.create(csiDrivers, '', { metadata: { name: driver }, spec } as object);
  return {
    ...storage,
    store: server.store,
    plug,
    nodeIds,
    describe,
    podDir: (uid: string) => join(dataDir, 'pods', uid),
  };
}

for (const seed of [1, 2, 3]) {
  void t.test(`a driver gets one call at a time for a volume, in a valid order, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const busy = new Set<string>();
    const staged = new Set<string>();
    /** the volume of each target path */
    const published = new Map<string, string>();
    const wrong: string[] = [];
    const { volumes, plug, describe, podDir } = await start(t, async (call, volume, path) => {
      if (busy.has(volume)) wrong.push(`${call} ${volume} during another call`);
      if (call === 'publish' && !staged.has(volume)) wrong.push(`${volume} is published without staging`);
      if (call === 'unstage' && [...published.values()].includes(volume)) wrong.push(`${volume} unstaged too early`);
      busy.add(volume);
      await sleep(random.below(15));
      busy.delete(volume);
      if (random.below(8) === 0) throw new Error('the driver fails');
      if (call === 'stage') staged.add(volume);
      if (call === 'unstage') staged.delete(volume);
      if (call === 'publish') published.set(path, volume);
      if (call === 'unpublish') published.delete(path);
    });
    describe({ attachRequired: false, requiresRepublish: true });
    await plug('mock.sock', 'id');
    const succeeds = (work: Promise<unknown>) =>
      work.then(
        () => true,
        () => false,
      );
    const lives = Array.from({ length: 8 }, async (_, i) => {
      const volume = `disk-${random.below(2)}`;
      const pod = podWith(`pod-${i}`, volume);
      const folder = podDir(`pod-${i}`);
      await sleep(random.below(300));
      await eventually('it is mounted', () => succeeds(volumes.publishPersistent(pod, folder, claimed(volume))));
      const refreshed = succeeds(volumes.refresh(pod, folder));
      await sleep(random.below(20));
      await eventually('it is unmounted', () => succeeds(volumes.unpublishAll(folder)));
      await refreshed;
    });
    await Promise.all(lives);
    t.strictSame(wrong, []);
    t.strictSame([...staged, ...published.keys(), ...volumes.inUse], [], 'nothing is left');
  });
}

void t.test('a volume is mounted only if the CSIDriver object lists its lifecycle mode', async (t) => {
  const cases: [modes: string[] | undefined, inline: RegExp, persistent: RegExp][] = [
    [
      undefined,
      /"Ephemeral" not supported by driver mock.test \(no CSIDriver object\)$/,
      /is not attached to the node yet$/,
    ],
    [['Persistent'], /"Ephemeral" not supported by driver mock.test \(only supports \["Persistent"\]\)$/, /^mounted$/],
    [['Ephemeral'], /^mounted$/, /"Persistent" not supported/],
  ];
  for (const [volumeLifecycleModes, inline, persistent] of cases) {
    const { volumes, plug, describe, podDir } = await start(t);
    if (volumeLifecycleModes) describe({ attachRequired: false, volumeLifecycleModes });
    await plug('mock.sock', 'id');
    const outcome = (work: Promise<string>) =>
      work.then(
        () => 'mounted',
        (error: Error) => error.message,
      );
    const pod = podWith('a', 'disk');
    t.match(await outcome(volumes.publishInline(pod, podDir('a'), { name: 'v', csi: { driver } })), inline);
    t.match(await outcome(volumes.publishPersistent(pod, podDir('a'), claimed('disk'))), persistent);
  }
});

void t.test('each new socket in plugins_registry is registered, whatever its name or subfolder', async (t) => {
  const { drivers, plug, nodeIds } = await start(t);
  const first = await plug('registrar', 'first');
  await writeFile(join(dirname(first), 'file.sock'), '');
  await plug('registrar', 'replaced');
  const deep = await plug('a/b/reg.socket', 'deep');
  t.strictSame(nodeIds(), ['deep'], 'a driver’s newest socket is used');
  t.equal(drivers.socketOf(driver), deep);
  await rm(deep);
  await eventually('the older socket is used again', () => nodeIds().includes('replaced'));
  await rm(first);
  await eventually('the driver is gone', () => nodeIds().length === 0);
});

void t.test('a kubelet that is killed while it unstages a volume finds the volume after its restart', async (t) => {
  const found: string[][] = [];
  const { volumes, plug, describe, podDir } = await start(t, async (call) => {
    if (call !== 'unstage') return;
    await volumes.start();
    found.push(volumes.inUse);
  });
  describe({ attachRequired: false });
  await plug('mock.sock', 'id');
  for (const uid of ['a', 'b']) await volumes.publishPersistent(podWith(uid, 'disk'), podDir(uid), claimed('disk'));
  for (const uid of ['a', 'b']) await volumes.unpublishAll(podDir(uid));
  t.strictSame(found, [['kubernetes.io/csi/mock.test^disk']]);
  await volumes.start();
  t.strictSame(volumes.inUse, []);
});

void t.test('a volume stays staged if the record of another pod that uses it cannot be read', async (t) => {
  const calls: string[] = [];
  const { volumes, plug, describe, podDir } = await start(t, async (call) => void calls.push(call));
  describe({ attachRequired: false });
  await plug('mock.sock', 'id');
  for (const uid of ['a', 'b']) await volumes.publishPersistent(podWith(uid, 'disk'), podDir(uid), claimed('disk'));
  const record = join(podDir('b'), 'volumes/kubernetes.io~csi/disk/vol_data.json');
  await rm(record);
  await symlink(record, record);
  await t.rejects(volumes.unpublishAll(podDir('a')), { code: 'ELOOP' });
  t.notOk(calls.includes('unstage'));
});

void t.test('a failing volume does not block the refresh and unmount of the pod’s other volumes', async (t) => {
  const calls: string[] = [];
  let broken = '';
  const { volumes, plug, describe, podDir } = await start(t, async (call, volume) => {
    if (volume === broken) throw new Error('the disk is gone');
    calls.push(`${call} ${volume}`);
  });
  describe({ attachRequired: false, requiresRepublish: true });
  await plug('mock.sock', 'id');
  const names = ['a', 'b'];
  const own = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const pod: Pod = { metadata: { name: 'p', uid: 'p' }, spec: { containers: [], volumes: own } };
  for (const name of names) await volumes.publishPersistent(pod, podDir('p'), claimed(name));
  broken = 'a';
  calls.length = 0;
  await t.rejects(volumes.refresh(pod, podDir('p')));
  await t.rejects(volumes.unpublishAll(podDir('p')));
  t.strictSame(calls, ['publish b', 'unpublish b', 'unstage b']);
  t.strictSame(volumes.inUse, ['kubernetes.io/csi/mock.test^a']);
});

void t.test('a damaged vol_data.json blocks only its own volume, and the error names it', async (t) => {
  const calls: string[] = [];
  const { volumes, plug, describe, podDir } = await start(t, async (call, id) => void calls.push(`${call} ${id}`));
  describe({ attachRequired: false });
  await plug('mock.sock', 'id');
  const mount = (uid: string, name: string) =>
    volumes.publishPersistent(podWith(uid, name), podDir(uid), claimed(name));
  for (const uid of ['damaged', 'sharing']) await mount(uid, 'shared');
  const record = join(podDir('damaged'), 'volumes/kubernetes.io~csi/shared/vol_data.json');
  const namesRecord = { message: /pods\/damaged\/.*\/vol_data\.json is damaged/ };
  for (const content of ['{"driverName":', '\0\0\0', 'null', '{}']) {
    await mount('other', 'own');
    await writeFile(record, content);
    calls.length = 0;
    await volumes.start();
    await volumes.unpublishAll(podDir('other'));
    for (const uid of ['damaged', 'sharing']) await t.rejects(volumes.unpublishAll(podDir(uid)), namesRecord);
    t.strictSame(calls, ['unpublish own', 'unstage own', 'unpublish shared']);
  }
  await rm(record);
  for (const uid of ['damaged', 'sharing']) await volumes.unpublishAll(podDir(uid));
  t.strictSame(volumes.inUse, [], 'deleting the file ends the blockage');
});

void t.test('a volume is not mounted while it is being detached', async (t) => {
  const calls: string[] = [];
  const { volumes, plug, podDir, store } = await start(t, async (call) => void calls.push(call));
  await plug('mock.sock', 'id');
  const name = attachmentName({ driver, volumeHandle: 'disk' }, 'n1');
  store.create(volumeAttachments, '', { metadata: { name, finalizers: ['attacher'] } });
  store.patch(volumeAttachments, '', name, { status: { attached: true } }, '');
  const mount = (uid: string) => volumes.publishPersistent(podWith(uid, 'disk'), podDir(uid), claimed('disk'));
  await mount('a');
  store.delete(volumeAttachments, '', name, undefined);
  await t.rejects(mount('b'), /is being detached/);
  t.strictSame(calls, ['stage', 'publish']);
});
