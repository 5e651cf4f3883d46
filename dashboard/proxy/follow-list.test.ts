import t from 'tap';
import type { Test } from 'tap';
import { createKubeClient } from '../../client/kube-client.ts';
import { configMaps } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { followList } from './follow-list.ts';
import { TableList } from './table-list.ts';

async function start(t: Test) {
  const server = new FakeApiServer([configMaps]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const end = new AbortController();
  t.teardown(async () => {
    end.abort();
    await client.close();
    await server.close();
  });
  const seen: string[] = [];
  const follow = () =>
    followList(
      client.resource(configMaps),
      {},
      {
        begin: () => void seen.push('begin'),
        page: ({ items }) => seen.push(`${items.length} items`) > 0,
        event: (type, { data }) => void seen.push(`${type} ${data?.['v']}`),
      },
      end.signal,
    );
  return { server, client, seen, follow };
}

void t.test('followList repeats no event after a connection breaks', async (t) => {
  const { server, seen, follow } = await start(t);
  void follow();
  await eventually('the list', () => seen.length === 2);
  server.store.create(configMaps, 'default', { metadata: { name: 'once' }, data: { v: '1' } } as object);
  const write = (v: string) => server.store.patch(configMaps, 'default', 'once', { data: { v } }, '');
  write('2');
  await eventually('two events', () => seen.length === 4);
  server.dropWatches();
  write('3');
  await eventually('the last event', () => seen.includes('MODIFIED 3'));
  t.strictSame(seen, ['begin', '0 items', 'ADDED 1', 'MODIFIED 2', 'MODIFIED 3']);
});

void t.test('followList restarts without pagination if a list expires between two pages', async (t) => {
  const { server, seen, follow } = await start(t);
  for (let i = 0; i < 201; i++) server.store.create(configMaps, 'default', { metadata: { name: `c${i}` } });
  server.intercept = () =>
    server.requests.at(-1)?.includes('continue=') ? new FakeStatus(410, 'Expired', '') : undefined;
  void follow();
  await eventually('both lists', () => seen.length === 4);
  t.strictSame(seen, ['begin', '200 items', 'begin', '201 items']);
});

void t.test('followList rejects if the server refuses the list', async (t) => {
  const { server, follow } = await start(t);
  server.intercept = () => new FakeStatus(403, 'Forbidden', 'not for you');
  await t.rejects(follow(), { code: 403 });
});

void t.test('TableList drops the rows read so far if its initial list request restarts', async (t) => {
  const list = new TableList(() => {});
  for (const uid of ['deleted', 'kept']) {
    list.begin();
    list.page({ items: [{ metadata: { uid } }] });
    t.strictSame([...list.rows.keys()], [uid]);
  }
});

void t.test('TableList tells a lost permission from one that covers only lists', async (t) => {
  for (const verb of ['list', 'watch']) {
    const { server, client } = await start(t);
    server.intercept = () => {
      if (server.requests.at(-1)?.includes('watch=')) return new FakeStatus(403, 'Forbidden', 'cannot watch');
      return verb === 'list' && list.isComplete ? new FakeStatus(403, 'Forbidden', 'cannot list') : undefined;
    };
    const list = new TableList(() => {});
    await t.rejects(list.run(client, configMaps, {}, new AbortController().signal), { message: `cannot ${verb}` });
  }
});
