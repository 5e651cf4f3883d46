/** The programs of `kuorum envtest --controllers`, started with envtest's flags. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { EnvtestPlane, writeFiles } from '../../bench/compare/envtest/envtest-plane.ts';
import { ifFound } from '../../client/api-errors.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import {
  configMaps,
  namespaces,
  persistentVolumeClaims,
  pods,
  secrets,
  serviceAccounts,
} from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { buildOnce, execute, kuorum } from '../../testing/local-cluster.ts';
import { lacking } from '../../testing/peers.ts';

t.setTimeout(700_000); // busy machines are slow

Object.assign(process.env, buildOnce());
const assets = (await kuorum(['envtest', '--controllers'])).stdout.trim();

void t.test('envtest with controllers collects garbage and deletes namespaces', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-envtest-'));
  const files = await writeFiles(join(folder, 'pki'));
  const programs = { apiserver: join(assets, 'kube-apiserver'), etcd: join(assets, 'etcd'), apiserverFlags: [] };
  const plane = new EnvtestPlane(programs, join(folder, 'plane'), files);
  t.teardown(async () => {
    await plane.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  const client = createKubeClient({ servers: [await plane.start()], ca: files.pki.ca, ...files.client });
  t.teardown(() => client.close());
  const named = (name: string) => ({ name, namespace: 'shop' });
  await client.resource(namespaces).create({ metadata: { name: 'shop' } });

  const owner = await client.resource(configMaps).create({ metadata: named('owner') });
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata?.uid ?? '' }];
  await client.resource(secrets).create({ metadata: { ...named('owned'), ownerReferences } });
  await client.resource(configMaps).delete('owner', 'shop');
  await eventually(
    'the dependent is gone',
    async () => !(await ifFound(client.resource(secrets).get('owned', 'shop'))),
  );
  t.strictSame((await client.resource(serviceAccounts).list()).items, [], 'no other controller runs');

  const containers = [{ name: 'main', image: 'web' }];
  await client.resource(pods).create({ metadata: named('bound'), spec: { nodeName: 'absent', containers } });
  const claim = await client.resource(persistentVolumeClaims).create({
    metadata: named('data'),
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  t.strictSame(claim.metadata?.finalizers, ['kubernetes.io/pvc-protection']);
  await client.resource(namespaces).delete('shop');
  await eventually('the namespace is gone', async () => !(await ifFound(client.resource(namespaces).get('shop'))));
  t.strictSame((await client.resource(pods).list()).items, []);
});

void t.test("its kubectl is the user's, also if the folder is in PATH", { skip: lacking('kubectl') }, async (t) => {
  const env = { PATH: `${assets}:${process.env['PATH']}` };
  t.match((await execute(join(assets, 'kubectl'), ['version', '--client'], { env })).stdout, /^Client Version/);
});
