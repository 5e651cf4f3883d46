import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { events } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { EventFeed } from './event-feed.ts';

void t.test('EventFeed delivers each event once, even after a broken watch and a compaction', async (t) => {
  const server = new FakeApiServer([events]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const end = new AbortController();
  t.teardown(async () => {
    end.abort();
    await client.close();
    await server.close();
  });
  const add = (name: string) =>
    server.store.create(events, 'default', { metadata: { name }, involvedObject: {}, message: name } as object);
  add('sent before');
  const feed = new EventFeed(client, server.store.revision, systemClock);
  const texts = () => feed.peek().groups.map(({ records }) => records[0]?.text);
  const arrives = (name: string) => eventually(name, () => texts().includes(name));
  add('listed');
  void feed.run(end.signal);
  await arrives('listed');
  add('watched');
  await arrives('watched');
  server.dropWatches();
  add('resumed');
  await arrives('resumed');
  server.dropWatches();
  add('compacted');
  server.store.compact();
  await arrives('compacted');
  t.strictSame(texts(), ['listed', 'watched', 'resumed', 'compacted']);
});
