import t from 'tap';
import type { AnyObject } from '../../diagnosis/model/object.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import type { ObjectRef } from '../model/drafts.ts';
import { openTab } from '../testing/open-tab.ts';

const withLabel = (yaml: string): string => yaml.replace('metadata:\n', 'metadata:\n  labels: { added: label }\n');

void t.test('a change does only what the user asked for', async (t) => {
  const { admin, kubeconfig, stop } = await startTestServer();
  t.teardown(stop);
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  const spec = { group: 'example.com', scope: 'Cluster', names: { plural: 'things', kind: 'Thing' }, versions };
  await admin.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    body: { metadata: { name: 'things.example.com' }, spec },
  });
  const things = '/apis/example.com/v1/things';
  const body =
    '{"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"one"},"spec":{"id":1234567890123456789}}';
  await eventually('the Thing is created', async () => (await admin.request('POST', things, { body })).status === 201);
  const ask = await openTab(t, await kubeconfig());
  const yamlOf = async (of: ObjectRef): Promise<string> => (await ask('object', { ...of, at: '' })).yaml;
  const edit = async (of: ObjectRef, yaml: string): Promise<string[]> => {
    const { differences } = await ask('draft', { of, wish: { type: 'edit', yaml }, isDryRun: false });
    return differences.map(({ path, before = '', after = '' }) => `${path}: ${before} → ${after}`.trim());
  };

  await t.test('integers above 2^53 keep all digits', async (t) => {
    const of = { kind: 'things.example.com', namespace: '', name: 'one' };
    t.strictSame(await edit(of, withLabel(await yamlOf(of))), ['metadata.labels:  → added: label']);
    t.match((await admin.request('GET', `${things}/one`)).text, '"id":1234567890123456789}');
    await eventually('the page shows the label', async () => (await yamlOf(of)).includes('added'));
    const changed = (await yamlOf(of)).replace('1234567890123456789', '1234567890123456788');
    t.strictSame(await edit(of, changed), ['spec.id: 1234567890123456789 → 1234567890123456788']);
  });

  await t.test('a Secret keeps the values that the editor hides, and the review does not show them', async (t) => {
    const secrets = '/api/v1/namespaces/default/secrets';
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"data":{"kept":"a2VwdA=="}}' };
    const data = { kept: 'a2VwdA==', changed: 'b2xk' };
    await admin.request('POST', secrets, { body: { metadata: { name: 'login', annotations }, data } });
    const of = { kind: 'secrets', namespace: 'default', name: 'login' };
    const yaml = await yamlOf(of);
    t.notMatch(yaml, /a2VwdA|b2xk/);
    t.match(await edit(of, yaml.replace(/changed: .*/, 'changed: bmV3')), [/^data.changed: \(hidden.* → \(hidden/]);
    t.hasStrict((await admin.request('GET', `${secrets}/login`)).json, {
      metadata: { annotations },
      data: { ...data, changed: 'bmV3' },
    });
    await t.rejects(edit(of, yaml), /cancel and edit it again/);
  });

  const deployments = '/apis/apps/v1/namespaces/default/deployments';
  const of = { kind: 'deployments.apps', namespace: 'default', name: 'web' };
  const labels = { app: 'web' };
  const revision = (n: string, more = {}) => ({
    metadata: {
      name: 'web',
      annotations: { 'deployment.kubernetes.io/revision': n, 'kubernetes.io/change-cause': `v${n}` },
      ...more,
    },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: `web:${n}` }] } },
    },
  });
  await admin.request('POST', deployments, { body: revision('2') });
  const stored = async () => (await admin.request('GET', `${deployments}/web`)).json as AnyObject;

  await t.test('an edit conflicts with another edit, but not with a new status', async (t) => {
    const original = await yamlOf(of);
    const wish = { type: 'edit', original, yaml: withLabel(original) } as const;
    await admin.request('PUT', `${deployments}/web/status`, { body: { ...(await stored()), status: { replicas: 1 } } });
    await t.resolves(ask('draft', { of, wish, isDryRun: true }));
    await ask('draft', { of, wish: { type: 'scale', replicas: 2 }, isDryRun: false });
    await t.rejects(ask('draft', { of, wish, isDryRun: true }), /has been modified/);
  });

  await t.test('scaling succeeds while others write the object', async (t) => {
    const scale = (replicas: number) => ask('draft', { of, wish: { type: 'scale', replicas }, isDryRun: false });
    await t.resolves(Promise.all([3, 4, 5, 6].map(scale)));
  });

  await t.test('rollbacks and restarts work like those of kubectl', async (t) => {
    const live = await stored();
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: live.metadata?.uid }];
    await admin.request('POST', deployments.replace('deployments', 'replicasets'), {
      body: revision('1', { ownerReferences }),
    });
    const { differences } = await ask('draft', { of, wish: { type: 'rollback' }, isDryRun: true });
    t.strictSame(
      differences.map(({ after }) => after),
      ['v1', 'web:1'],
    );
    await admin.request('PUT', `${deployments}/web`, { body: { ...live, spec: { ...live.spec, paused: true } } });
    for (const type of ['rollback', 'restart'] as const)
      await t.rejects(ask('draft', { of, wish: { type }, isDryRun: true }), /is paused/);
  });
});
