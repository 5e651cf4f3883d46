import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { FreshRevision } from './fresh-revision.ts';
import { ListReader } from './list-reader.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import type { ObjectCodec } from './object-codec.ts';
import { encodeForStore } from './stored-json.ts';
import { WatchCache } from './watch-cache.ts';

const prefix = '/registry/example.com/reports/';
const names = Array.from({ length: 100 }, (_, i) => String(100 + i));

/** Stores reports of random sizes. The codec records the objects that it makes, and the size of its largest batch. */
async function storeReports(seed: number) {
  const random = seededRandom(seed);
  const client = new MemoryEtcd().client();
  const put = (name: string) => {
    const text = 'x'.repeat(random.below(80_000));
    const value = encodeForStore({ kind: 'Report', apiVersion: 'example.com/v1', metadata: { name }, text });
    return client.write({ guards: [], operations: [{ put: { key: prefix + name, value } }] });
  };
  for (const name of names) await put(name);
  const seen = { made: [] as WeakRef<object>[], batchBytes: 0 };
  const codec: ObjectCodec = {
    toStored: (object) => object,
    fromStored(objects) {
      seen.batchBytes = Math.max(seen.batchBytes, JSON.stringify(objects).length);
      const converted = objects.map((object) => ({ ...object, apiVersion: 'example.com/v2' }));
      seen.made.push(...converted.map((object) => new WeakRef(object)));
      return converted;
    },
  };
  const cache = new WatchCache({ client, prefix, codec });
  return { put, seen, cache, reader: new ListReader(client, cache, new FreshRevision(client, '/health'), codec) };
}

for (const seed of [1, 2, 3]) {
  void t.test(`custom objects are converted once, in batches of 1 MiB, and kept as JSON (seed ${seed})`, async (t) => {
    const { put, seen, cache, reader } = await storeReports(seed);
    cache.start();
    t.teardown(() => cache.stop());
    await cache.waitFor(1, 60_000);
    const query = { prefix, limit: 10, continue: '', resourceVersion: 0, match: undefined };
    const first = await reader.list(query);
    await cache.waitFor((await put('150')).revision, 60_000);
    const rest = await reader.list({ ...query, limit: 0, continue: first.continue });
    const items = [...first.items, ...rest.items];
    t.strictSame(
      items.map(({ apiVersion, metadata }) => `${apiVersion} ${metadata?.name}`),
      names.map((name) => `example.com/v2 ${name}`),
    );
    t.ok(items.every(({ modRevision }) => modRevision <= first.revision));
    t.equal(seen.made.length, names.length + 2, 'only the two versions of the changed object are converted again');
    t.ok(seen.batchBytes > 900_000 && seen.batchBytes < 1_100_000);
    await nextTurn();
    collectGarbage();
    t.ok(seen.made.filter((object) => object.deref()).length < 10, 'the parsed objects are freed');
  });
}
