import t from 'tap';
import type { KubeClient } from '../types.ts';
import { scopeOfObject } from './pod-scope.ts';

void t.test('scopeOfObject knows the short names that the server lists', async (t) => {
  const resources = [{ resource: 'rollouts', responseKind: { kind: 'Rollout' }, shortNames: ['ro'] }];
  const items = [{ metadata: { name: 'example.com' }, versions: [{ version: 'v1', resources }] }];
  const client = {
    request: async () => ({ kind: 'APIGroupDiscoveryList', items }),
    resource: () => ({ get: async () => ({ spec: { selector: { app: 'web' } } }) }),
  } as unknown as KubeClient;
  t.strictSame(await scopeOfObject(client, 'ro', 'web', 'shop'), { namespace: 'shop', labelSelector: 'app=web' });
  t.strictSame(await scopeOfObject(client, 'node', 'a,b=c', ''), { fieldSelector: 'spec.nodeName=a\\,b\\=c' });
  await t.rejects(scopeOfObject(client, 'rx', 'web', 'shop'), { message: 'the cluster has no resource type "rx"' });
});

void t.test('without a selector of its own, an object has the scope of its scale subresource', async (t) => {
  for (const selector of [undefined, { matchLabels: {} }]) {
    const paths: string[] = [];
    const client = {
      request: async (_: string, path: string) => (paths.push(path), { status: { selector: 'app=web' } }),
      resource: () => ({ get: async () => ({ spec: { selector } }) }),
    } as unknown as KubeClient;
    t.strictSame(await scopeOfObject(client, 'rc', 'web', 'shop'), { namespace: 'shop', labelSelector: 'app=web' });
    t.strictSame(paths, ['/api/v1/namespaces/shop/replicationcontrollers/web/scale']);
  }
});

void t.test('the scope of a CronJob includes only the pods of Jobs', async (t) => {
  const items = [
    { metadata: { name: 'try', ownerReferences: [{ uid: 'c', controller: true }] } },
    { metadata: { name: 'db-2' } },
  ];
  const resource = () => ({ get: async () => ({ metadata: { uid: 'c' } }), list: async () => ({ items }) });
  const client = { resource } as unknown as KubeClient;
  const { includes } = await scopeOfObject(client, 'cronjob', 'db', 'shop');
  const includesPodOf = (apiVersion: string, kind: string, name = 'db-16'): boolean | undefined =>
    includes?.({ metadata: { ownerReferences: [{ apiVersion, kind, name, uid: 'u', controller: true }] } });
  t.equal(includesPodOf('batch/v1', 'Job'), true);
  t.equal(includesPodOf('batch/v1', 'Job', 'try'), true, 'started by hand');
  t.equal(includesPodOf('batch/v1', 'Job', 'db-2'), false, 'not of this CronJob');
  t.equal(includesPodOf('apps/v1', 'StatefulSet'), false);
  t.equal(includesPodOf('batch.volcano.sh/v1alpha1', 'Job'), false);
});
