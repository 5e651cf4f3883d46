import { Readable } from 'node:stream';
import t from 'tap';
import { configMaps, customResourceDefinitions, pods } from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import type { ResourceRef } from '../../../client/types.ts';
import { ClusterRecord } from '../../../diagnosis/record/cluster-record.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ApiAccess } from '../api-access.ts';
import { RecordFeed } from './feed-record.ts';
import { readPast, type PastRequest } from './read-past.ts';

void t.test('readPast starts at the oldest version in the watch cache if the requested version is older', async (t) => {
  const metadata = { name: 'a', uid: 'u', resourceVersion: '60', creationTimestamp: new Date().toISOString() };
  const stream = async ({ path }: { path: string }): Promise<Readable> => {
    const from = Number(/resourceVersion=(\d+)/.exec(path)?.[1]);
    const expired = { type: 'ERROR', object: { code: 410, message: `too old resource version: ${from} (50)` } };
    const event = from < 50 ? expired : { type: 'ADDED', object: { kind: 'ConfigMap', metadata } };
    return Readable.from([Buffer.from(`${JSON.stringify(event)}\n`)]);
  };
  const past = await readPast({
    transport: { stream, parserFor: () => JSON.parse } as unknown as PastRequest['transport'],
    kind: 'configmaps',
    path: '/api/v1/configmaps',
    typed: (item) => item,
    from: 10,
    until: 70,
    wanted: [20, 60],
    pause: async () => {},
    signal: new AbortController().signal,
  });
  t.strictSame(
    [...past.changes()].map(({ type, object }) => [type, object.link.name]),
    [['created', 'a']],
  );
});

void t.test('RecordFeed follows a kind whose CRD is created just after API discovery ran', async (t) => {
  const served: ResourceRef[] = [pods, customResourceDefinitions];
  const server = new FakeApiServer(served);
  const api = new ApiAccess({ servers: [await server.listen()] });
  const end = new AbortController();
  t.teardown(async () => {
    end.abort();
    await api.close();
    await server.close();
  });
  const feed = new RecordFeed(api, new ClusterRecord(), 'default', async () => {});
  void feed.run(end.signal);
  await eventually('the feed is ready', () => feed.isReady);
  served.push(configMaps);
  server.store.create(customResourceDefinitions, '', { metadata: { name: 'new' } });
  await eventually('the new kind is listed', () => feed.knows('configmaps', 'default'));
});
