import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { openTab } from '../testing/open-tab.ts';

void t.test('the dashboard opens and deletes an object with any name that the API accepts', async (t) => {
  const { admin, kubeconfig, stop } = await startTestServer();
  t.teardown(stop);
  const ask = await openTab(t, await kubeconfig());
  const random = seededRandom(1);
  const signs = '=,\\!?#&+: ä';
  const randomName = (i: number): string =>
    `${i}${Array.from({ length: 4 }, () => signs[random.below(signs.length)]).join('')}`;
  for (const name of ['CN=alice,O=dev', ...Array.from({ length: 20 }, (_, i) => randomName(i))]) {
    const of = { kind: 'clusterroles.rbac.authorization.k8s.io', namespace: '', name };
    // The first answer about an existing object may come from the dashboard's record, without a request.
    t.equal((await ask('object', { ...of, at: '' })).link, undefined);
    await admin.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterroles', { body: { metadata: { name } } });
    t.equal((await ask('object', { ...of, at: '' })).link?.name, name);
    t.ok(await ask('delete', of));
  }
});
