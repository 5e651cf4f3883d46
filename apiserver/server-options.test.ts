import t from 'tap';
import { sleep, systemClock } from '../base/clock.ts';
import { startTestServer } from '../testing/api-server.ts';
import { MemoryEtcd } from './testing/memory-etcd.ts';

void t.test('0 means no limit for requests in flight, watches and events', async (t) => {
  const etcdClient = new MemoryEtcd().client();
  const limits = { readsMax: 0, changesMax: 0, fairness: true };
  const server = await startTestServer({ etcdClient, limits, watchSecondsMin: 0, eventTtlSeconds: 0 });
  t.teardown(server.stop);
  const user = await server.clientFor('CN=ada');
  t.equal((await user.request('GET', '/version')).status, 200);

  const path = '/api/v1/namespaces/default/events';
  const frames = server.admin.watch(`${path}?watch=true`, new AbortController().signal);
  const first = frames[Symbol.asyncIterator]().next();
  await sleep(100, systemClock);
  etcdClient.leaseGrant = () => Promise.reject(new Error('the event needs no lease'));
  const body = { metadata: { name: 'e' }, involvedObject: { namespace: 'default' } };
  t.equal((await server.admin.request('POST', path, { body })).status, 201);
  t.hasStrict(await first, { value: { type: 'ADDED' } });
});
