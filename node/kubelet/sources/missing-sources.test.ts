import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Volume } from '../../../api/types/core-v1.ts';
import { pods, secrets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { PodSources } from './pod-sources.ts';
import { startNode } from '../testing/node.ts';
import { container, pod } from '../testing/pods.ts';
import { mountVolumes } from '../volumes/volumes.ts';

const mounting = (name: string) => [container('c', { volumeMounts: [{ name, mountPath: '/v' }] })];

void t.test('a pod that mounts a missing Secret waits as ContainerCreating, and gets no sandbox', async (t) => {
  const { create, get, events, phase, condition, server } = await startNode(t);
  const volumes = [
    { name: 'cert', secret: { secretName: 'comes-later' } },
    { name: 'unused', secret: { secretName: 'never-comes' } },
  ];
  create('a', { containers: mounting('cert'), volumes });
  const failure = () => events().find(({ reason }) => reason === 'FailedMount');
  await eventually('the event is there', () => failure() !== undefined);
  t.equal(failure()?.message, 'MountVolume.SetUp failed for volume "cert" : secret "comes-later" not found');
  await eventually('its status is there', () => get('a')?.status?.containerStatuses !== undefined);
  t.hasStrict(get('a')?.status?.containerStatuses, [{ state: { waiting: { reason: 'ContainerCreating' } } }]);
  t.equal(condition('a', 'PodReadyToStartContainers'), 'False');
  t.notOk(
    events().some(({ reason }) => reason === 'Pulling' || reason === 'Pulled'),
    'no image is pulled',
  );
  server.store.create(secrets, 'default', { metadata: { name: 'comes-later' } });
  await eventually('the pod runs', () => phase('a') === 'Running');
});

void t.test('a container restarts although its Secret is gone', async (t) => {
  const { create, get, phase, server, client } = await startNode(t);
  server.store.create(secrets, 'default', { metadata: { name: 's' } });
  const [first] = mounting('cert');
  const again = { ...first, name: 'c', command: ['sleep', '0.5'] };
  create('a', { containers: [again], volumes: [{ name: 'cert', secret: { secretName: 's' } }] });
  await eventually('the pod runs', () => phase('a') === 'Running');
  server.store.delete(secrets, 'default', 's', undefined);
  await eventually('it was restarted', () => (get('a')?.status?.containerStatuses?.[0]?.restartCount ?? 0) > 0);
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 1 });
});

const sources = {
  configMap: (_: string, name: string) => Promise.resolve(name === 'settings' ? { data: { a: '1' } } : undefined),
  secret: (_: string, name: string) => Promise.resolve(name === 'keys' ? { data: { k: 'eA==' } } : undefined),
  claim: () => Promise.resolve(undefined),
} as Partial<PodSources> as PodSources;
const items = [{ key: 'none', path: 'p' }];

void t.test('mountVolumes names each missing source, and skips optional ones', async (t) => {
  const podDir = await mkdtemp(join(tmpdir(), 'kuorum-mounts-'));
  t.teardown(() => rm(podDir, { recursive: true }));
  const mount = async (volume: Omit<Volume, 'name'>) => {
    const warnings: string[] = [];
    const paths = await mountVolumes({
      pod: pod({ containers: mounting('v'), volumes: [{ name: 'v', ...volume }] }),
      standIns: podDir,
      podDir: await mkdtemp(join(podDir, 'pod-')),
      sources,
      node: { name: 'n1', ips: ['192.0.2.1'], allocatable: {} },
      podIps: [],
      warn: (message) => warnings.push(message),
    });
    return { path: paths.get('v'), warnings };
  };
  const both = { sources: [{ secret: { name: 'x' } }, { configMap: { name: 'y' } }, { secret: { name: 'keys' } }] };
  const missing: [volume: Omit<Volume, 'name'>, message: string][] = [
    [{ secret: { secretName: 'x' } }, 'secret "x" not found'],
    [{ secret: { secretName: 'keys', items } }, 'references non-existent secret key: none'],
    [{ configMap: { name: 'x' } }, 'configmap "x" not found'],
    [{ configMap: { name: 'settings', items } }, 'configmap references non-existent config key: none'],
    [{ projected: { sources: [{ configMap: { name: 'x' } }] } }, 'configmap "x" not found'],
    [{ projected: both }, '[secret "x" not found, configmap "y" not found]'],
    [{ persistentVolumeClaim: { claimName: 'x' } }, 'volume: persistentvolumeclaim "x" not found'],
    [
      { csi: { driver: 'secrets.example' } },
      'kubernetes.io/csi: mounter.SetUpAt failed to get CSI client: driver name secrets.example not found in the list of registered CSI drivers',
    ],
    [{ nfs: { server: 'x', path: '/' } }, 'volumes of type nfs are not supported by this kubelet'],
  ];
  for (const [volume, message] of missing) {
    const warnings = [`MountVolume.SetUp failed for volume "v" : ${message}`];
    t.strictSame(await mount(volume), { path: undefined, warnings }, message);
  }
  const optional = true;
  const present: Omit<Volume, 'name'>[] = [
    { secret: { secretName: 'x', optional } },
    { secret: { secretName: 'x', items, optional } },
    { secret: { secretName: 'keys', items, optional } },
    { configMap: { name: 'settings', items, optional } },
    { projected: { sources: [{ secret: { name: 'x', optional } }, { configMap: { name: 'x', optional } }] } },
    { projected: { sources: [{}] } },
    { projected: { sources: null as never } }, // API servers return null for a volume without sources
  ];
  for (const volume of present)
    t.match(await mount(volume), { path: /./, warnings: { length: 0 } }, JSON.stringify(volume));
  const { path = '' } = await mount({
    projected: { sources: [{ secret: { name: 'x', optional } }, ...both.sources.slice(2)] },
  });
  t.equal(await readFile(join(path, 'k'), 'utf8'), 'x');
});
