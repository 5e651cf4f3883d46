import { existsSync, globSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { nodes, pods } from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { localSettings } from '../configuration/fields.ts';
import { startNode } from '../testing/node.ts';
import { readManifests } from './manifest-files.ts';
import { staticPod } from './manifest.ts';
import { StaticPods } from './static-pods.ts';

const manifest = (image: string, name = 'web'): string =>
  `apiVersion: v1\nkind: Pod\nmetadata:\n  name: ${name}\nspec:\n  containers:\n  - name: c\n    image: ${image}\n`;

void t.test('staticPod applies defaults, and reports fields that a manifest must not have', (t) => {
  const pod = staticPod(`# a comment\n---\n${manifest('app:1')}---\n# nothing more\n`, '/m/web.yaml', 'n1');
  t.hasStrict(pod, {
    metadata: { name: 'web-n1', namespace: 'default', annotations: { 'kubernetes.io/config.source': 'file' } },
    spec: { nodeName: 'n1', restartPolicy: 'Always', containers: [{ imagePullPolicy: 'IfNotPresent' }] },
  });
  const volume = (source: string): string => `${manifest('a')}  volumes:\n  - name: v\n    ${source}\n`;
  const cases: Record<string, [text: string, message: RegExp]> = {
    'two pods': [
      `${manifest('a')}---\n${manifest('b')}`,
      /^the file has 2 documents; save each pod in a file of its own/,
    ],
    'another kind': [
      'apiVersion: apps/v1\nkind: Deployment\n',
      /^the file must hold a Pod of v1, not apps\/v1, Deployment/,
    ],
    'an empty file': ['', /^the file must hold a Pod/],
    'a misspelled field': [manifest('a').replace('image:', 'imgae:'), /^unknown field "spec.containers\[0\].imgae"/],
    'no container': ['apiVersion: v1\nkind: Pod\nmetadata: { name: a }\n', /spec.containers: Required value/],
    'a secret': [volume('secret: { secretName: s }'), /^static pods may not reference secrets$/],
    'a token': [volume('projected: { sources: [{ serviceAccountToken: { path: t } }] }'), /reference serviceaccounts/],
    'a CSI driver': [volume('csi: { driver: d }'), /reference csidrivers/],
    'broken YAML': ['a: [', /^yaml: /],
  };
  for (const [name, [text, message]] of Object.entries(cases)) {
    t.throws(() => staticPod(text, '/m/web.yaml', 'n1'), { message }, name);
  }
  t.end();
});

void t.test('readManifests accepts a BOM and CRLF, and skips hidden, duplicate and invalid files', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-manifests-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'a.yaml'), `\uFEFF${manifest('app').replaceAll('\n', '\r\n')}`);
  await writeFile(join(folder, 'b.yaml'), manifest('app'));
  await writeFile(join(folder, 'c.json'), '{"apiVersion":"v1"');
  await writeFile(join(folder, '.d.yaml.swp'), 'x');
  const { pods: found, problems } = await readManifests(folder, 'n1');
  t.strictSame([...found.keys()], ['default/web-n1']);
  t.match(problems.get(join(folder, 'b.yaml')), /^another file has a pod of the same name/);
  t.equal(problems.size, 2);
  t.equal((await readManifests(join(folder, 'a.yaml'), 'n1')).pods.size, 1, 'a single file');
  t.equal((await readManifests(join(folder, 'missing'), 'n1')).pods.size, 0);
});

void t.test('a static pod changes with its manifest, and keeps running when its mirror pod is deleted', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-manifests-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const file = join(folder, 'web.yaml');
  const save = async (text: string): Promise<void> => {
    await writeFile(`${file}.new`, text);
    await rename(`${file}.new`, file);
  };
  await save(manifest('app:1'));
  const settings = { ...localSettings, staticPodPath: file, fileCheckFrequency: 100 };
  const node = await startNode(t, { settings });
  const { get, server, client, phase } = node;
  const imageNow = (): string | undefined => get('web-n1')?.status?.containerStatuses?.[0]?.image;
  await eventually('the mirror pod is Running', () => phase('web-n1') === 'Running');
  const mirror = get('web-n1');
  const uid = mirror?.metadata?.annotations?.['kubernetes.io/config.mirror'];
  t.hasStrict(mirror?.metadata?.ownerReferences, [{ kind: 'Node', name: 'n1', controller: true }]);
  const started = mirror?.status?.containerStatuses?.[0]?.containerID;

  await client.resource(pods).delete('web-n1', 'default', { gracePeriodSeconds: 0 });
  await eventually('the mirror pod is recreated', () => {
    const now = get('web-n1');
    return now !== undefined && now.metadata?.uid !== mirror?.metadata?.uid && now.status?.phase === 'Running';
  });
  t.equal(get('web-n1')?.status?.containerStatuses?.[0]?.containerID, started, 'the container was not restarted');

  await save('corrupt: [');
  await save(manifest('app:2'));
  await eventually('it runs the new image', () => imageNow()?.endsWith('app:2') === true);
  t.not(get('web-n1')?.metadata?.annotations?.['kubernetes.io/config.mirror'], uid);

  await rm(file);
  await eventually('it is gone', () => get('web-n1') === undefined);
  t.ok(server.store.get(nodes, '', 'n1'));
});

void t.test('a static pod terminated by a node shutdown runs again after the kubelet restarts', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-manifests-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'web.yaml'), manifest('app:1'));
  const settings = { ...localSettings, staticPodPath: folder, fileCheckFrequency: 100 };
  const { client, get, phase, ...node } = await startNode(t, { settings });
  await eventually('it runs', () => phase('web-n1') === 'Running');
  const first = get('web-n1')?.metadata?.uid;
  const status = { phase: 'Failed', reason: 'Terminated' };
  // patch the status while the kubelet is stopped, because a running kubelet would overwrite it
  await node.restart(() => client.resource(pods).patch('web-n1', 'merge', { status }, 'default', 'status'));
  await eventually('it runs again', () => phase('web-n1') === 'Running');
  t.not(get('web-n1')?.metadata?.uid, first);
  t.notMatch(get('web-n1')?.status, { reason: 'Terminated' });
});

void t.test('a static pod starts while no API server answers', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-manifests-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'web.yaml'), manifest('app:1'));
  const settings = { ...localSettings, staticPodPath: folder, fileCheckFrequency: 100 };
  const node = await startNode(t, { settings });
  node.server.intercept = () => new FakeStatus(503, 'ServiceUnavailable', 'not now');
  await writeFile(join(folder, 'other.yaml'), manifest('app:1', 'other'));
  const cri = createCriClient(node.kubelet.runtimeEndpoint);
  t.teardown(() => cri.close());
  const running = async (): Promise<string[]> =>
    (await cri.call('ListContainers', {})).containers.map(({ labels }) => labels['io.kubernetes.pod.name'] ?? '');
  await eventually('both run', async () => (await running()).sort().join() === 'other-n1,web-n1');
  node.server.intercept = () => undefined;
  await eventually('the API server shows both', () => {
    const all = node.server.store.list(pods, 'default') as Pod[];
    return all.filter(({ status }) => status?.phase === 'Running').length === 2;
  });
});

void t.test('if recheck() is called before start(), the check runs after the start', async (t) => {
  let rounds = 0;
  const statics = new StaticPods({ path: '', node: () => void rounds++ } as never);
  statics.recheck();
  await statics.start();
  await eventually('the first check runs', () => rounds === 1);
  statics.recheck();
  await eventually('the second check runs', () => rounds === 2);
  await statics.stop();
  t.equal(rounds, 2);
});

void t.test('a mirror pod that the API server refuses does not block the others', async (t) => {
  const path = await mkdtemp(join(tmpdir(), 'kuorum-manifests-'));
  t.teardown(() => rm(path, { recursive: true }));
  for (const name of ['a', 'b']) await writeFile(join(path, `${name}.yaml`), manifest('app', name));
  const tried: unknown[] = [];
  let warnings = 0;
  const create = async ({ metadata }: Pod): Promise<void> => {
    if (tried.push(metadata?.name) === 1) throw new Error('namespace not found');
  };
  const statics = new StaticPods({
    path,
    nodeName: 'n1',
    node: () => ({}),
    clock: systemClock,
    log: { warn: () => warnings++ },
    client: { resource: () => ({ create }) },
    apiPods: { list: () => [], get: () => {} },
    runner: { set: () => {} },
  } as never);
  await statics.start();
  statics.recheck();
  await eventually('the refusal is logged', () => warnings === 1);
  await statics.stop();
  t.strictSame(tried, ['a-n1', 'b-n1']);
});

void t.test('a static pod keeps running while its manifest or folder cannot be read', async (t) => {
  for (const broken of ['manifests/web.yaml', 'manifests']) {
    const top = t.testdir({ manifests: { 'web.yaml': manifest('app') } });
    const named: unknown[] = [];
    let rounds = 0;
    const statics = new StaticPods({
      path: join(top, 'manifests'),
      nodeName: 'n1',
      node: () => void rounds++,
      clock: systemClock,
      log: { error: ({ file }: { file: string }) => named.push(file) },
      apiPods: { get: () => {} },
      runner: { set: () => {}, gone: () => {}, has: () => false },
    } as never);
    await statics.start();
    const path = join(top, broken);
    await rm(path, { recursive: true });
    await symlink(path, path);
    statics.recheck();
    await eventually('the files are read again', () => rounds > 0);
    await statics.stop();
    await rm(path);
    t.equal(statics.list().length, 1, broken);
    t.strictSame(named, [path]);
  }
});

void t.test('an edited static pod starts as soon as the old one has ended', async (t) => {
  const file = join(t.testdir({ 'web.yaml': manifest('app:1') }), 'web.yaml');
  let running: string | undefined;
  const images: unknown[] = [];
  const runner = {
    has: (uid: string) => uid === running,
    gone: () => systemClock.soon(() => (running = undefined)),
    set({ metadata, spec }: Pod) {
      running = metadata?.uid;
      images.push(spec?.containers[0]?.image);
    },
  };
  const surroundings = { clock: systemClock, log: silentLog, apiPods: { get: () => {} }, node: () => {} };
  const statics = new StaticPods({ ...surroundings, runner, nodeName: 'n1', path: file, periodMs: 3_600_000 } as never);
  await statics.start();
  t.teardown(() => statics.stop());
  await writeFile(file, manifest('app:2'));
  statics.recheck();
  await eventually('the new pod runs', () => images.includes('app:2'));
});

void t.test('a static pod keeps its files and its mirror if the manifests are unreadable at the start', async (t) => {
  const volume = '    volumeMounts: [{ name: v, mountPath: /v }]\n  volumes: [{ name: v, emptyDir: {} }]\n';
  const folder = t.testdir({ real: { 'web.yaml': `${manifest('app')}${volume}` } });
  const staticPodPath = join(folder, 'link');
  const linkTo = async (target: string) => {
    await rm(staticPodPath, { force: true });
    await symlink(target, staticPodPath);
  };
  await linkTo('real');
  const node = await startNode(t, { settings: { ...localSettings, staticPodPath, fileCheckFrequency: 50 } });
  await eventually('the pod runs', () => node.phase('web-n1') === 'Running');
  const find = (name: string) => globSync(`${node.dataDir}/pods/**/${name}`);
  await writeFile(join(find('v')[0]!, 'data'), '');
  const leftover = join(node.dataDir, 'pods', crypto.randomUUID());
  await node.restart(async () => {
    await linkTo('link');
    await mkdir(leftover);
  });
  await eventually('the folder of a deleted pod is removed', () => !existsSync(leftover));
  await sleep(1000);
  t.equal(node.phase('web-n1'), 'Running');
  t.equal(find('v/data').length, 1);
  await linkTo('missing');
  await eventually('the pod is removed once the path can be read', () => find('v/data').length === 0);
});
