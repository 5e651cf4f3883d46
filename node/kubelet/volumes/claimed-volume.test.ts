import { chmod, cp, mkdir, mkdtemp, rm, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { bindCompleted, provisionedBy } from '../../../api/volumes/binding.ts';
import {
  localProvisioner,
  removalAnnotation,
  volumeNameOf,
  volumesIdAnnotation,
} from '../../../api/volumes/local-volumes.ts';
import { nodes } from '../../../client/resources.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { claimedPath } from './claimed-volume.ts';
import { LocalVolumes } from './local-volumes.ts';
import { mountVolumes } from './volumes.ts';
import type { PodSources } from '../sources/pod-sources.ts';

const pod: Pod = { metadata: { name: 'p', namespace: 'ns' } };
const claim = (name: string, annotations = { [bindCompleted]: 'yes' }): PersistentVolumeClaim => ({
  metadata: { name, namespace: 'ns', uid: name, annotations },
  spec: { volumeName: `of-${name}` },
});
const volume = (of: string, source: object, annotations = {}): PersistentVolume => ({
  metadata: { name: `of-${of}`, annotations },
  spec: { claimRef: { namespace: 'ns', name: of, uid: of }, ...source },
});

void t.test('a claim is mounted from its volume’s path', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-claims-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const localVolumes = await LocalVolumes.open(folder);
  const made = join(folder, 'volumes', 'of-new');
  const ours = { [provisionedBy]: localProvisioner, [volumesIdAnnotation]: localVolumes.id };
  const volumes = [
    volume('new', { hostPath: { path: made, type: 'DirectoryOrCreate' } }, ours),
    volume('local', { local: { path: folder } }, { 'pv.beta.kubernetes.io/gid': '1234' }),
    volume('link', { local: { path: join(folder, 'link') } }),
    volume('gone', { local: { path: join(folder, 'none') } }),
    volume('far', { local: { path: folder }, nodeAffinity: { required: { nodeSelectorTerms: [] } } }),
    volume('csi', { csi: { driver: 'x', volumeHandle: 'y' } }),
    { ...volume('stolen', {}), spec: { claimRef: { namespace: 'ns', name: 'other', uid: 'other' } } },
  ];
  const claims = [
    ...['new', 'local', 'link', 'gone', 'far', 'csi', 'stolen'].map((name) => claim(name)),
    claim('waits', {} as never),
  ];
  const sources = {
    claim: (_, name) => Promise.resolve(claims.find(({ metadata }) => metadata?.name === name)),
    volume: (name) => Promise.resolve(volumes.find(({ metadata }) => metadata?.name === name)),
  } as Partial<PodSources> as PodSources;
  const place = {
    folder: join(folder, 'mounted'),
    localVolumes,
    standIns: join(folder, 'own'),
    isReadOnly: false,
    note: () => {},
    warn: () => {},
    groups: new Set<number>(),
    node: { matches: async () => false },
  };
  t.equal(await claimedPath(sources, pod, 'v', 'new', place), made);
  t.equal((await stat(made)).mode & 0o777, 0o777, 'the folder is writable by any user');
  t.equal(await claimedPath(sources, pod, 'v', 'local', place), folder);
  t.strictSame([...place.groups], [1234], 'the containers get the group ID from the annotation');
  if (process.getuid?.() === 0) {
    const grouped = { ...pod, spec: { containers: [], securityContext: { fsGroup: 2000 } } };
    await claimedPath(sources, grouped, 'v', 'new', place);
    t.equal((await stat(made)).gid, 2000, "the folder belongs to the pod's fsGroup");
    await mkdir(join(folder, 'target'));
    await symlink('target', join(folder, 'link'));
    await claimedPath(sources, grouped, 'v', 'link', place);
    t.equal((await stat(join(folder, 'target'))).gid, 2000, 'the group is also set through a symlink');
  }
  const refused: [string, RegExp][] = [
    ['none', /"none" not found/],
    ['waits', /"waits" is not bound/],
    ['gone', /is not a directory/],
    ['far', /NodeAffinity check failed for volume "of-far"/],
    ['csi', /only hostPath, local and CSI volumes/],
    ['stolen', /bound to another claim/],
  ];
  for (const [name, message] of refused) await t.rejects(claimedPath(sources, pod, 'v', name, place), { message });
});

/** Prepares the folder of a `local` volume for a pod with an fsGroup. Returns the warnings and the group's rights. */
async function mountLocal(folder: string, source: object) {
  await chmod(folder, 0o700);
  const sources = {
    claim: async () => claim('c'),
    volume: async () => volume('c', { local: { path: folder }, ...source }),
  };
  const grouped = { ...pod, spec: { containers: [], securityContext: { fsGroup: process.getgid?.() } } };
  const reasons: string[] = [];
  const warn = (_: string, reason: string) => reasons.push(reason);
  const place = { folder, standIns: folder, isReadOnly: false, note: () => {}, warn };
  await claimedPath(sources as never, grouped, 'v', 'c', place);
  return { reasons, isRegrouped: ((await stat(folder)).mode & 0o070) !== 0 };
}

void t.test('mountOptions of a local folder cause a warning, and `ro` keeps fsGroup from changing it', async (t) => {
  const folder = t.testdir();
  const reasons = ['MountOptionsIgnored'];
  t.strictSame(await mountLocal(folder, {}), { reasons: [], isRegrouped: true });
  t.strictSame(await mountLocal(folder, { mountOptions: ['noatime'] }), { reasons, isRegrouped: true });
  t.strictSame(await mountLocal(folder, { mountOptions: ['ro'] }), { reasons, isRegrouped: false });
});

const skip = process.getuid?.() !== 0 && 'needs root';
void t.test('fsGroup changes a local volume only while no other pod has mounted it', { skip }, async (t) => {
  const top = t.testdir({ data: {} });
  const path = join(top, 'data');
  const sources = { claim: async () => claim('c'), volume: async () => volume('c', { local: { path } }) };
  const podWith = (fsGroup: number): Pod => ({
    metadata: { namespace: 'ns', uid: `${fsGroup}` },
    spec: {
      securityContext: { fsGroup },
      containers: [{ name: 'c', volumeMounts: [{ name: 'v', mountPath: '/v' }] }],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }],
    },
  });
  const first = podWith(1001);
  const second = podWith(2002);
  const nodePods = { pods: () => [first, second], files: { podDir: (uid: string) => join(top, uid) } };
  const mount = async (own: Pod) => {
    const reasons: string[] = [];
    const warn = (_: string, reason: string) => reasons.push(reason);
    const podDir = nodePods.files.podDir(own.metadata?.uid ?? '');
    await mountVolumes({ pod: own, podDir, standIns: top, sources, nodePods, warn } as never);
    return [(await stat(path)).gid, ...reasons];
  };
  t.strictSame(await mount(first), [1001], 'a pod that has not mounted the volume does not count');
  t.strictSame(await mount(second), [1001, 'AlreadyMountedVolume']);
  first.status = { phase: 'Succeeded' };
  t.strictSame(await mount(second), [2002]);
});

void t.test('a volume’s folder is found by name, and is not recreated if it is missing', async (t) => {
  const top = await mkdtemp(join(tmpdir(), 'kuorum-claims-'));
  t.teardown(() => rm(top, { recursive: true }));
  const open = (cluster: string) => LocalVolumes.open(join(top, cluster, 'node'), join(top, cluster, 'shared'));
  const [first, second] = await Promise.all([open('first'), open('first')]);
  t.equal(first.id, second.id, 'nodes that share a volumes folder get the same ID for that folder');
  const path = join(first.folder, 'of-db');
  const db = volume('db', { hostPath: { path } }, { [volumesIdAnnotation]: first.id });
  t.equal(await first.folderOf(db), path);
  await cp(join(top, 'first'), join(top, 'copy'), { recursive: true, verbatimSymlinks: true });
  t.equal(await (await open('copy')).folderOf(db), join(top, 'copy/shared/of-db'), 'a copy uses its own folder');
  const restored = await open('restored');
  await t.rejects(restored.folderOf(db), { message: /"of-db" is missing. It was last at .*first.shared.of-db/ });
  t.equal(await restored.folderOf(db, true), join(restored.folder, 'of-db'), 'a simulated pod needs no data');
  await t.rejects(restored.folderOf(db), { message: /is missing/ }, 'the simulated pod left no empty folder');
  await mkdir(join(top, 'restored/node/volumes/of-db'), { recursive: true });
  t.equal(
    await restored.folderOf(db),
    join(top, 'restored/node/volumes/of-db'),
    'a volume that an older release created is found in the node’s folder',
  );
  await rm(path, { recursive: true });
  await t.rejects(second.folderOf(db), { message: /is missing. Copy it to/ });
});

void t.test('the node removes the volume folders listed in its annotations, and marks them as removed', async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-claims-'));
  const server = new FakeApiServer([nodes]);
  const client = createKubeClient({ servers: [await server.listen()] });
  t.teardown(async () => {
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  const volumes = await LocalVolumes.open(dataDir);
  const [gone, stays] = ['1', '2'].map((digit) => volumeNameOf(`0000000${digit}-1111-4222-8333-444444444444`));
  for (const name of [gone, stays]) await mkdir(join(volumes.folder, name ?? '', 'deep'), { recursive: true });
  const key = removalAnnotation(gone ?? '');
  const node = server.store.create(nodes, '', { metadata: { name: 'n1', annotations: { [key]: 'remove' } } });
  const removed = { metadata: { name: gone ?? '', annotations: { [volumesIdAnnotation]: volumes.id ?? '' } } };
  await volumes.folderOf(removed);
  await volumes.removeRequested(client, node);
  await t.rejects(
    volumes.folderOf(removed),
    { message: /is missing/ },
    'a volume that a backup brings back reports its missing data',
  );
  t.equal(server.store.get(nodes, '', 'n1').metadata?.annotations?.[key], 'removed');
  await t.rejects(stat(join(volumes.folder, gone ?? '')));
  t.ok(await stat(join(volumes.folder, stays ?? '')));
});

void t.test('a claim is not mounted if the pod would not protect it from deletion', async (t) => {
  const folder = t.testdir();
  const place = { folder, standIns: folder, isReadOnly: false, note: () => {}, warn: () => {} };
  const mount = (metadata: object, source: object) => {
    const found = claim('c');
    const sources = {
      claim: async () => ({ ...found, metadata: { ...found.metadata, ...metadata } }),
      volume: async () => volume('c', { local: { path: folder } }),
    } as Partial<PodSources> as PodSources;
    const spec = { containers: [], volumes: [{ name: 'v', ...source }] };
    return claimedPath(sources, { metadata: { ...pod.metadata, uid: 'own' }, spec }, 'v', 'c', place);
  };
  const ownedBy = (uid: string) => ({ ownerReferences: [{ uid, controller: true }] });
  t.equal(await mount(ownedBy('own'), { ephemeral: {} }), folder);
  await t.rejects(mount(ownedBy('earlier'), { ephemeral: {} }), /PVC ns\/c was not created for pod ns\/p/);
  await t.rejects(mount({}, { ephemeral: {} }), /pod is not owner/);
  const deletionTimestamp = '2020-01-01T00:00:00Z';
  t.equal(await mount({ deletionTimestamp, finalizers: ['kubernetes.io/pvc-protection'] }, {}), folder);
  await t.rejects(mount({ deletionTimestamp, finalizers: ['other'] }, {}), /is being deleted/);
});
