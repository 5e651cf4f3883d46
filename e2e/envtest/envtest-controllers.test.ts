/** Imitates envtest: runs the etcd, kube-apiserver and kubectl that `kuorum envtest --controllers` provides. */
import { join } from 'node:path';
import t from 'tap';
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
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { startMember } from '../../testing/etcd-process.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // busy machines are slow

Object.assign(process.env, buildOnce());
const assets = (await kuorum(['envtest', '--controllers'])).stdout.trim();

void t.test('envtest with controllers collects garbage and deletes namespaces', async (t) => {
  const folder = temporaryFolder(t);
  const { url } = await startMember(t, { program: join(assets, 'etcd'), flags: ['--unsafe-no-fsync=true'] });
  const program = join(assets, 'kube-apiserver');
  t.match((await execute(program, ['--help'])).stdout, /--secure-port/, 'envtest first reads the help text');
  const flags = ['--disable-admission-plugins=ServiceAccount', '--allow-privileged=true'];
  const server = await startKubeApiserver({ program, folder, etcdServers: [url], flags });
  t.teardown(server.stop);
  const client = createKubeClient(loadKubeconfig(server.kubeconfig));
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
  t.strictSame((await client.resource(serviceAccounts).list()).items, [], 'no ServiceAccount controller runs');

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

void t.test(
  "kubectl in the assets folder runs the user's kubectl, even if that folder is first in PATH",
  { skip: skipUnlessInstalled('kubectl') },
  async (t) => {
    const env = { PATH: `${assets}:${process.env['PATH']}` };
    t.match((await execute(join(assets, 'kubectl'), ['version', '--client'], { env })).stdout, /^Client Version/);
  },
);
