import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { EtcdError, type EtcdClient, type GuardedWrite } from './etcd-client.ts';
import { LatestVersions } from './latest-versions.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { WatchCache } from './watch-cache.ts';

const prefix = '/registry/configmaps/';
const bytes = (name: string, text: string): Uint8Array =>
  new TextEncoder().encode(JSON.stringify({ kind: 'ConfigMap', metadata: { name }, data: { text } }));

async function setUp() {
  const client = new MemoryEtcd().client();
  const asked: GuardedWrite[] = [];
  const reads: string[] = [];
  let failure: EtcdError | undefined;
  const counting: EtcdClient = {
    ...client,
    write: async (write) => {
      asked.push(write);
      if (failure !== undefined) throw failure;
      return client.write(write);
    },
    range: async (request) => {
      reads.push(request.key);
      return client.range(request);
    },
  };
  const put = async (name: string, text = ''): Promise<number> => {
    const operations = [{ put: { key: prefix + name, value: bytes(name, text) } }];
    return (await client.write({ guards: [], operations })).revision;
  };
  await put('a');
  await put('b');
  const cache = new WatchCache({ client, prefix, log: silentLog });
  cache.start();
  await cache.waitFor(1, 60_000);
  const latest = new LatestVersions(counting);
  const of = (name: string) => latest.of(prefix + name, () => cache.get(prefix + name));
  return { cache, put, of, asked, reads, fail: (error: EtcdError) => (failure = error) };
}

void t.test('LatestVersions', async (t) => {
  await t.test('one store request confirms for all callers that their cached versions are the latest', async (t) => {
    const { cache, of, asked, reads } = await setUp();
    const [a, again, b, none] = await Promise.all([of('a'), of('a'), of('b'), of('none')]);
    t.equal('cached' in a && a.cached, cache.get(`${prefix}a`));
    t.equal(again, a);
    t.equal('cached' in b && b.cached, cache.get(`${prefix}b`));
    t.strictSame(none, { cached: undefined }, 'the absence of an object is confirmed too');
    t.equal(asked.length, 1);
    t.equal(asked[0]?.guards.length, 3);
    t.strictSame(reads, []);
  });

  await t.test('if the cached version is outdated, the object is read from the store', async (t) => {
    const { cache, put, of, reads } = await setUp();
    cache.stop();
    const revision = await put('a', 'newer');
    await put('new');
    const [a, b, created] = await Promise.all([of('a'), of('b'), of('new')]);
    t.match(a, { stored: { modRevision: revision } });
    t.ok('cached' in b);
    t.match(created, { stored: { modRevision: revision + 1 } });
    t.strictSame(reads, [`${prefix}a`, `${prefix}new`]);
  });

  await t.test('a caller that arrives while a request is in flight causes a second request', async (t) => {
    const { of, asked } = await setUp();
    const first = of('a');
    await Promise.resolve();
    t.equal(asked.length, 1);
    await Promise.all([first, of('a')]);
    t.equal(asked.length, 2);
  });

  await t.test('a request has at most 100 comparisons, to stay within etcd’s limit', async (t) => {
    const { of, asked } = await setUp();
    await Promise.all(Array.from({ length: 250 }, (_, i) => of(`object-${i}`)));
    t.strictSame(
      asked.map(({ guards }) => guards.length),
      [100, 100, 50],
    );
  });

  await t.test('after a lost response the key is read directly; other errors reach the caller', async (t) => {
    const { of, reads, fail } = await setUp();
    fail(new EtcdError('unknown-outcome', 'lost'));
    t.match(await of('a'), { stored: { key: `${prefix}a` } });
    t.strictSame(reads, [`${prefix}a`]);
    fail(new EtcdError('unavailable', 'no leader'));
    await t.rejects(of('a'), { message: 'no leader' });
    await t.rejects(of('b'), { message: 'no leader' }, 'the next call queries the store again');
  });
});
