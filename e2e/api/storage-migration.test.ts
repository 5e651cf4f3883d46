/**
 * Tests that a StorageVersionMigration removes an old stored version of a custom resource. The controllers run as the
 * user system:kube-controller-manager, as in a real cluster.
 */
import t from 'tap';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import { silentLog } from '../../base/log.ts';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { clusterTrustBundles, customResourceDefinitions, storageVersionMigrations } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const group = 'example.com';
const version = (name: string, storage: boolean): object => ({
  name,
  storage,
  served: true,
  schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
});
const definition = {
  metadata: { name: `widgets.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [version('v1', true), version('v2', false)],
  },
} as unknown as CustomResourceDefinition;

void t.test('a migration rewrites objects in the new storage version and drops the old version', async (t) => {
  const etcd = new MemoryEtcd();
  const api = await startTestServer({ etcdClient: etcd.client() });
  const admin = await api.kubeClient();
  const manager = startControllerManager({
    client: await api.kubeClient('CN=system:kube-controller-manager'),
    identity: 'm',
    log: silentLog,
    leaderElect: false,
    controllers: [
      'storage-version-migrator-controller',
      'kube-apiserver-serving-clustertrustbundle-publisher-controller',
    ],
    settings: { rootCa: api.ca.cert },
  });
  t.teardown(async () => {
    await manager.stop();
    await api.stop();
  });

  const definitions = admin.resource<CustomResourceDefinition>(customResourceDefinitions);
  await definitions.create(definition);
  const path = `/apis/${group}/v1/namespaces/default/widgets`;
  const widget = { apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: 'a' } };
  await eventually('the new kind is served', () =>
    admin.request('POST', path, widget).then(
      () => true,
      () => false,
    ),
  );
  const storedVersion = async (): Promise<string> => {
    const { kvs } = await etcd.client().range({ key: '/registry/', rangeEnd: '/registry0' });
    const one = kvs.find(({ key }) => key.endsWith('/widgets/default/a'));
    return (JSON.parse(new TextDecoder().decode(one?.value)) as { apiVersion: string }).apiVersion;
  };
  t.equal(await storedVersion(), `${group}/v1`);

  const versions = [version('v1', false), version('v2', true)];
  await definitions.patch(`widgets.${group}`, 'merge', { spec: { versions } });
  await eventually('both versions may be in the store', async () => {
    const { status } = await definitions.get(`widgets.${group}`);
    return status?.storedVersions?.join() === 'v1,v2';
  });
  await admin
    .resource(storageVersionMigrations)
    .create({ metadata: { name: 'm' }, spec: { resource: { group, resource: 'widgets' } } });
  await eventually('the migration has succeeded', async () => {
    const { status } = await admin.resource(storageVersionMigrations).get('m');
    return status?.conditions?.some(({ type }) => type === 'Succeeded') === true;
  });
  t.equal(await storedVersion(), `${group}/v2`);
  t.strictSame((await definitions.get(`widgets.${group}`)).status?.storedVersions, ['v2']);

  const { items } = await admin.resource(clusterTrustBundles).list();
  t.match(items, [{ spec: { signerName: 'kubernetes.io/kube-apiserver-serving', trustBundle: api.ca.cert } }]);
});
