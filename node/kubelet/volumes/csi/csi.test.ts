import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Container, PersistentVolumeClaim, Pod } from '../../../../api/types/core-v1.ts';
import type { CSINode } from '../../../../api/types/storage-v1.ts';
import { createKubeClient } from '../../../../client/kube-client.ts';
import {
  configMaps,
  csiDrivers,
  csiNodes,
  events,
  leases,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  services,
  volumeAttachments,
} from '../../../../client/resources.ts';
import { eventually } from '../../../../testing/eventually.ts';
import { FakeApiServer } from '../../../../client/testing/fake-api-server.ts';
import { attachmentName } from '../../../../client/volume-attachment.ts';
import { ociMissing } from '../../../runtime/testing/busybox.ts';
import { testRuntime } from '../../../runtime/testing/runtime.ts';
import { startKubelet } from '../../kubelet.ts';
import { testImage } from '../../testing/containerd.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../testing/own-network.ts';
import { startFolderDriver } from './testing/folder-driver.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const kinds = [pods, nodes, services, configMaps, secrets, events, leases].concat([
  persistentVolumeClaims,
  persistentVolumes,
  csiDrivers,
  csiNodes,
  volumeAttachments,
]);

void t.test('pods use volumes of a CSI driver', { skip: ociMissing() ?? false }, async (t) => {
  if (!hasOwnNetwork) {
    await inOwnNetwork(t);
    return;
  }
  const { endpoint } = await testRuntime(t, 'current');
  const server = new FakeApiServer(kinds);
  const client = createKubeClient({ servers: [await server.listen()] });
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-csi-'));
  const start = () =>
    startKubelet({
      client,
      nodeName: 'n1',
      nodeIp: '127.0.0.1',
      runtimeEndpoint: endpoint,
      dataDir,
      relistMs: 200,
      statusUpdateMs: 500,
      volumeRefreshMs: 500,
    });
  let kubelet = await start();
  const driver = await startFolderDriver(dataDir);
  t.teardown(async () => {
    await kubelet.stop();
    await driver.close();
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  await eventually('the driver is registered', () => driver.calls.includes('registered true'));
  t.match((server.store.list(csiNodes, '') as CSINode[])[0], {
    metadata: { name: /^n1$/ },
    spec: {
      drivers: [{ name: driver.name, nodeID: 'id-1', topologyKeys: ['kuorum.test/rack'], allocatable: { count: 5 } }],
    },
  });

  const csi = { driver: driver.name, volumeHandle: 'vol-1' };
  server.store.create(csiDrivers, '', {
    metadata: { name: driver.name },
    spec: { podInfoOnMount: true, requiresRepublish: true },
  } as object);
  const provide = (name: string, volume: string, spec: object): void => {
    const claim = server.store.create(persistentVolumeClaims, 'default', {
      metadata: { name, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
      spec: { volumeName: volume },
      status: {
        phase: 'Bound',
        capacity: { storage: '1Mi' },
        conditions: [{ type: 'FileSystemResizePending', status: 'True' }],
      },
    } as PersistentVolumeClaim);
    const claimRef = { name, namespace: 'default', uid: claim.metadata?.uid };
    const object = { metadata: { name: volume }, spec: { ...spec, claimRef }, status: { phase: 'Bound' } };
    server.store.create(persistentVolumes, '', object);
  };
  provide('data', 'pv-1', { csi, capacity: { storage: '1Mi' } });
  const run = (name: string, claimName: string, command: string, volume: Partial<Container>): Pod =>
    server.store.create(pods, 'default', {
      metadata: { name },
      spec: {
        nodeName: 'n1',
        restartPolicy: 'Never',
        containers: [
          { name: 'c', image: testImage, imagePullPolicy: 'Never', command: ['sh', '-c', command], ...volume },
        ],
        volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }],
      },
    } as Pod);
  const create = (name: string): Pod =>
    run(name, 'data', `echo ${name} >> /data/log; sleep 1000`, {
      volumeMounts: [{ name: 'v', mountPath: '/data' }],
    });
  const attach = (volumeHandle: string, persistentVolumeName: string): void => {
    server.store.create(volumeAttachments, '', {
      metadata: { name: attachmentName({ ...csi, volumeHandle }, 'n1') },
      spec: { attacher: driver.name, nodeName: 'n1', source: { persistentVolumeName } },
      status: { attached: true, attachmentMetadata: { device: 'sdx' } },
    } as object);
  };
  const phase = (name: string): string | undefined =>
    (server.store.list(pods, 'default') as Pod[]).find(({ metadata }) => metadata?.name === name)?.status?.phase;

  create('one');
  const messages = (): (string | undefined)[] =>
    server.store.list(events, 'default').map((event) => (event as { message?: string }).message);
  await eventually('the pod waits for the attachment', () =>
    messages().some((message) => message?.includes('volume vol-1 is not attached to the node yet')),
  );
  attach('vol-1', 'pv-1');
  await eventually('the pod runs', () => phase('one') === 'Running');
  create('two');
  await eventually('the second pod runs', () => phase('two') === 'Running');
  const log = (): Promise<string> => readFile(join(dataDir, 'data', 'vol-1', 'log'), 'utf8').catch(() => '');
  await eventually('both have written', async () => (await log()).split('\n').length > 2);
  t.ok(driver.calls.includes('stage vol-1 sdx') && driver.calls.includes('publish vol-1 one'), driver.calls.join());

  const published = (): string[] => driver.calls.filter((call) => call === 'publish vol-1 two');
  await eventually('the volume is republished, as the driver requires', () => published().length > 1);

  await client.resource(persistentVolumes).patch('pv-1', 'merge', { spec: { capacity: { storage: '2Mi' } } });
  await eventually('the node expands the resized volume', () => driver.calls.includes('expand vol-1 2097152'));
  const claimed = async () => (await client.resource(persistentVolumeClaims).get('data', 'default')).status;
  await eventually('the claim shows the new capacity', async () => (await claimed())?.capacity?.['storage'] === '2Mi');
  t.strictSame((await claimed())?.conditions, [], 'the claim has no pending resize condition');

  provide('disk', 'pv-2', { csi: { ...csi, volumeHandle: 'vol-2' }, volumeMode: 'Block' });
  attach('vol-2', 'pv-2');
  run('raw', 'disk', 'test -b /dev/xvda', { volumeDevices: [{ name: 'v', devicePath: '/dev/xvda' }] });
  await eventually('a container gets a block volume as a device', () => phase('raw') === 'Succeeded');
  const inUse = async () => (await client.resource(nodes).get('n1')).status?.volumesInUse ?? [];
  await eventually('the node releases the volume when the pod has ended', async () => (await inUse()).length === 1);
  t.ok(driver.calls.includes('unstage vol-2'));

  await client.resource(pods).delete('one', 'default', { gracePeriodSeconds: 0 });
  await eventually('its volume is unpublished', () => driver.calls.includes('unpublish vol-1'));
  t.notOk(driver.calls.includes('unstage vol-1'), 'the volume stays staged for the other pod');
  await kubelet.stop();
  kubelet = await start();
  t.strictSame(await inUse(), [`kubernetes.io/csi/${driver.name}^vol-1`]);
  await client.resource(pods).delete('two', 'default', { gracePeriodSeconds: 0 });
  await eventually('the volume is unstaged after its last pod, even by a restarted kubelet', () =>
    driver.calls.includes('unstage vol-1'),
  );
  await eventually('the pod is gone', () => phase('two') === undefined);
  // a pod deleted without a grace period is gone from the API before the kubelet has cleaned up
  const mounts = (): Promise<string> => readFile('/proc/self/mounts', 'utf8');
  await eventually('nothing is mounted any more', async () => !(await mounts()).includes(dataDir));
});
