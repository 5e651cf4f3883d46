/** Objects that other API servers or older releases have left in the store. */
import t from 'tap';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';

const metadata = { uid: 'aa-1', creationTimestamp: '2026-01-02T03:04:05Z' };

/** For each etcd key: the stored object, its URL path in the current API version, and the expected response fields. */
const left = {
  'clustertrustbundles/roots': {
    stored: { apiVersion: 'certificates.k8s.io/v1beta1', kind: 'ClusterTrustBundle', spec: { trustBundle: 'x' } },
    path: '/apis/certificates.k8s.io/v1/clustertrustbundles/roots',
    shown: { apiVersion: 'certificates.k8s.io/v1', spec: { trustBundle: 'x' } },
  },
  'horizontalpodautoscalers/default/web': {
    stored: {
      apiVersion: 'autoscaling/v1',
      kind: 'HorizontalPodAutoscaler',
      spec: {
        minReplicas: 1,
        maxReplicas: 5,
        scaleTargetRef: { kind: 'Deployment', name: 'web' },
        targetCPUUtilizationPercentage: 70,
      },
    },
    path: '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web',
    shown: {
      apiVersion: 'autoscaling/v2',
      spec: { metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { averageUtilization: 70 } } }] },
    },
  },
  'leases/default/mine': {
    stored: { apiVersion: 'coordination.k8s.io/v1beta1', kind: 'Lease', spec: { holderIdentity: 'me' } },
    path: '/apis/coordination.k8s.io/v1/namespaces/default/leases/mine',
    shown: { apiVersion: 'coordination.k8s.io/v1', spec: { holderIdentity: 'me' } },
  },
};

void t.test('objects stored in an old API version can be read, listed and patched in the current one', async (t) => {
  const etcd = new MemoryEtcd().client();
  const server = await startTestServer({ etcdClient: etcd });
  t.teardown(() => server.stop());
  for (const [key, { stored, path, shown }] of Object.entries(left)) {
    const [name = '', namespace] = key.split('/').slice(1).reverse();
    const object = { ...stored, metadata: { ...metadata, name, ...(namespace !== undefined && { namespace }) } };
    const value = new TextEncoder().encode(JSON.stringify(object));
    await etcd.write({ guards: [], operations: [{ put: { key: `/registry/${key}`, value } }] });
    const read = await server.admin.request('GET', path);
    t.match(read.json, { ...shown, kind: stored.kind }, path);
    const list = await server.admin.request('GET', path.replace(/\/[^/]+$/, ''));
    t.match(list.json, { items: [{ spec: shown.spec }] });
    const labels = { seen: 'yes' };
    const changed = await server.admin.request('PATCH', path, {
      body: { metadata: { labels } },
      contentType: 'application/merge-patch+json',
    });
    t.match(changed.json, { ...shown, metadata: { labels } }, `PATCH ${path}`);
    t.equal(changed.json.metadata?.generation, read.json.metadata?.generation, 'a label is no new generation');
  }
});

void t.test('writes of an autoscaler in v1 keep its spec and status apart, including the fields of v2', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const send = async (method: string, version: string, path: string, body?: object) => {
    const url = `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers${path}`;
    const answer = await server.admin.request(method, url, { body });
    if (answer.status >= 300) throw new Error(answer.text);
    return answer.json;
  };
  const plain = { maxReplicas: 5, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } };
  const metrics = [
    { type: 'Resource', resource: { name: 'memory', target: { type: 'Utilization', averageUtilization: 50 } } },
  ];
  const behavior = { scaleDown: { selectPolicy: 'Disabled' } };
  const web = { metadata: { name: 'web' }, spec: plain };
  const { spec } = await send('POST', 'v2', '', { ...web, spec: { ...plain, metrics, behavior } });

  await send('PUT', 'v1', '/web/status', { ...web, status: { currentReplicas: 1, desiredReplicas: 1 } });
  t.strictSame((await send('GET', 'v2', '/web'))['spec'], spec, 'a write of the status keeps the spec');

  const conditions = [{ type: 'AbleToScale', status: 'True', reason: 'Ready' }];
  const { status } = await send('PUT', 'v2', '/web/status', { ...web, status: { desiredReplicas: 1, conditions } });
  const { annotations } = (await send('GET', 'v1', '/web')).metadata!;
  await send('PUT', 'v1', '/web', web);
  t.strictSame((await send('GET', 'v2', '/web'))['status'], status, 'a write of the spec keeps the status');

  await send('POST', 'v1', '', { metadata: { name: 'copy', annotations }, spec: plain });
  t.notMatch(JSON.stringify((await send('GET', 'v2', '/copy'))['status']), /AbleToScale/, 'a copy has a new status');
});
