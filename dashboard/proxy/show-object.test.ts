import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { startTestServer } from '../../testing/api-server.ts';
import type { ObjectView } from '../model/object-view.ts';
import { openTab } from '../testing/open-tab.ts';
import { ApiAccess } from './api-access.ts';
import { showObject } from './show-object.ts';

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
    const { link } = await ask('object', { ...of, at: '' });
    t.equal(link?.name, name);
    await t.rejects(ask('delete', { ...of, uid: 'earlier' }), /UID in the precondition/, 'a replaced object stays');
    t.ok(await ask('delete', link!));
  }
});

void t.test('showObject sends the next change soon, even after a very slow update', async (t) => {
  const { admin, kubeconfig, stop } = await startTestServer();
  const api = new ApiAccess(loadKubeconfig(await kubeconfig()));
  t.teardown(() => api.close().then(stop));
  const done = new AbortController();
  const monotonicMs = systemClock.monotonicMs.bind(systemClock);
  const send = async ({ link }: ObjectView): Promise<void> => {
    if (link !== undefined) return done.abort();
    await admin.request('POST', '/api/v1/namespaces', { body: { metadata: { name: 'late' } } });
    // the next reading of the clock says that this update took an hour
    const anHourLater = (): number => Object.assign(systemClock, { monotonicMs }).monotonicMs() + 3_600_000;
    Object.assign(systemClock, { monotonicMs: anHourLater });
  };
  const request = { kind: 'namespaces', namespace: '', name: 'late', at: '' };
  void showObject(api, new ClusterRecord(), () => false)(request, { signal: done.signal, send, onMore: () => {} });
  t.ok(await pollUntil(() => done.signal.aborted, 30_000, 50));
});
