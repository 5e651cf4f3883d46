import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../../base/clock.ts';
import { silentLog } from '../../../../base/log.ts';
import { createKubeClient } from '../../../../client/kube-client.ts';
import { csiNodes, nodes } from '../../../../client/resources.ts';
import { FakeApiServer } from '../../../../client/testing/fake-api-server.ts';
import { eventually } from '../../../../testing/eventually.ts';
import { CsiDrivers } from './csi-drivers.ts';
import { startFolderDriver } from './testing/folder-driver.ts';

void t.test('a kubelet unregisters a driver that was removed while the kubelet was down', async (t) => {
  const server = new FakeApiServer([nodes, csiNodes]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const annotations = { 'csi.volume.kubernetes.io/nodeid': '{"gone":"1"}' };
  const node = await client.resource(nodes).create({ metadata: { name: 'n1', annotations } });
  await client
    .resource(csiNodes)
    .create({ metadata: { name: 'n1' }, spec: { drivers: [{ name: 'gone', nodeID: '1' }] } });
  const drivers = new CsiDrivers({
    client,
    clock: systemClock,
    log: silentLog,
    nodeName: 'n1',
    dataDir: t.testdir(),
    node: () => node,
  });
  t.teardown(async () => {
    await drivers.stop();
    await client.close();
    await server.close();
  });
  await drivers.start();
  await eventually(
    'no driver is listed',
    async () => (await client.resource(csiNodes).get('n1')).spec.drivers.length === 0,
  );
  t.strictSame((await client.resource(nodes).get('n1')).metadata?.annotations, {});
});

void t.test('a kubelet registers its drivers again for a Node that was deleted and created again', async (t) => {
  const server = new FakeApiServer([nodes, csiNodes]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const createNode = () => client.resource(nodes).create({ metadata: { name: 'n1' } });
  let node = await createNode();
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-csi-'));
  const options = { client, clock: systemClock, log: silentLog, nodeName: 'n1', dataDir, node: () => node };
  const drivers = new CsiDrivers(options);
  await drivers.start();
  const driver = await startFolderDriver(dataDir);
  t.teardown(async () => {
    await drivers.stop();
    await driver.close();
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  await eventually('the driver is registered', () => driver.calls.includes('registered true'));
  await client.resource(nodes).delete('n1');
  node = await createNode();
  await writeFile(join(dataDir, 'plugins_registry', 'starts-a-scan'), '');
  await eventually('the new Node owns the CSINode', async () => {
    const { metadata } = await client.resource(csiNodes).get('n1');
    return metadata?.ownerReferences?.[0]?.uid === node.metadata?.uid;
  });
  t.match((await client.resource(nodes).get('n1')).metadata?.labels, { 'kuorum.test/rack': 'r1' });
});
