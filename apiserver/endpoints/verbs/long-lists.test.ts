import { request } from 'node:https';
import t from 'tap';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { configMaps } from '../../../client/resources.ts';
import { readAuditPolicy } from '../../audit/audit-policy.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';

const count = 34;
const text = 'ü'.repeat(500_000);

const names = Array.from({ length: count }, (_, i) => `long-${i + 10}`);
const etcd = new MemoryEtcd().client();
for (const name of names) {
  const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'default' }, data: { text } };
  const value = new TextEncoder().encode(JSON.stringify(object));
  await etcd.write({ guards: [], operations: [{ put: { key: `/registry/configmaps/default/${name}`, value } }] });
}

void t.test('long lists, which are streamed during encoding, arrive complete', async (t) => {
  const server = await startTestServer({ etcdClient: etcd });
  t.teardown(() => server.stop());
  const config = loadKubeconfig(await server.kubeconfig());
  const client = createKubeClient(config);
  t.teardown(() => client.close());
  const { items, metadata } = await client.resource(configMaps).list({ namespace: 'default' });
  const long = items.filter(({ data }) => data?.['text'] === text);
  t.strictSame(
    long.map((item) => item.metadata?.name),
    names,
  );
  t.match(metadata?.resourceVersion, /^\d+$/);

  const leaving = request(`${config.servers[0]}/api/v1/configmaps`, {
    ca: config.ca,
    cert: config.cert,
    key: config.key,
  });
  leaving.on('error', () => {});
  await new Promise<void>((resolve) => leaving.on('response', (answer) => answer.once('data', () => resolve())).end());
  leaving.destroy();
  const again = await client.resource(configMaps).list({ namespace: 'default' });
  t.equal(again.items.length, items.length, 'a client that disconnects does not affect others');
});

void t.test('an audit log that records responses gets the whole list', async (t) => {
  const events: string[] = [];
  const sink = { write: (event: string) => events.push(event) > 0, close: () => Promise.resolve() };
  const rules = [{ level: 'RequestResponse', verbs: ['list'], resources: [{ group: '', resources: ['configmaps'] }] }];
  const policy = readAuditPolicy({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules });
  const server = await startTestServer({ etcdClient: etcd, audit: { policy, sink } });
  t.teardown(() => server.stop());
  const client = createKubeClient(loadKubeconfig(await server.kubeconfig()));
  t.teardown(() => client.close());
  const { items } = await client.resource(configMaps).list({ namespace: 'default' });
  const last = JSON.parse(events.at(-1) ?? '') as { responseObject?: { items: unknown[] } };
  t.equal(last.responseObject?.items.length, items.length);
});
