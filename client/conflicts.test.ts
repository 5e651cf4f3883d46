import t from 'tap';
import { startTestServer } from '../testing/api-server.ts';
import { overwriteStatus, replaceLists } from './conflicts.ts';
import { nodes } from './resources.ts';

void t.test('writes from an outdated object succeed unless a relevant field has changed', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const client = (await server.kubeClient()).resource(nodes);
  const old = await client.create({ metadata: { name: 'n', finalizers: ['example.com/hold'] } });
  await client.patch('n', 'merge', { metadata: { labels: { a: 'b' } } });
  const taints = [{ key: 'k', effect: 'NoSchedule' }];
  const conflict = { code: 409 };
  await t.rejects(replaceLists(client, old, 'spec', { taints }, ['/metadata/labels']), conflict);
  t.strictSame((await replaceLists(client, old, 'spec', { taints }, ['/spec/unschedulable'])).spec?.taints, taints);
  await t.rejects(replaceLists(client, old, 'spec', { taints: [] }), conflict);
  t.equal((await replaceLists(client, old, 'metadata', { finalizers: null })).metadata?.finalizers, undefined);
  await t.rejects(replaceLists(client, old, 'spec', { podCIDRs: ['invalid'] }), { code: 422 });
  const newer = await overwriteStatus(client, old, { volumesInUse: ['v'] });
  t.strictSame(newer.status?.volumesInUse, ['v']);
  await t.rejects(overwriteStatus(client, old, {}), conflict);
  await client.patch('n', 'merge', { metadata: { labels: { a: 'c' } } });
  t.equal((await overwriteStatus(client, newer, {})).status?.volumesInUse, undefined);

  await client.delete('n');
  await client.create({ metadata: { name: 'n' } });
  await t.rejects(replaceLists(client, old, 'spec', { taints }));
  await t.rejects(overwriteStatus(client, old, {}), conflict);
});
