import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import type { DeleteRangeResponse, RangeResponse, TxnResponse } from '../../../wire/proto/etcd-types.ts';
import { bytes, TestClient, text } from '../testing/test-client.ts';
import { TestCluster } from '../testing/test-cluster.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const keys = 12_032;
const opsMax = 128;

void t.test('a large Range response that is built in several steps is complete and consistent', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(() => client.close());
  const names = Array.from({ length: keys }, (_, i) => `k${String(i).padStart(6, '0')}`);
  for (let i = 0; i < keys; i += opsMax) {
    const success = names.slice(i, i + opsMax).map((name) => ({ requestPut: { key: bytes(name), value: bytes('v') } }));
    await client.call('KV/Txn', { success });
  }
  const list = (more: object = {}): Promise<RangeResponse> =>
    client.call<RangeResponse>('KV/Range', { key: bytes('k'), rangeEnd: bytes('l'), ...more });
  const namesOf = ({ kvs }: RangeResponse): string[] => kvs.map(({ key }) => text(key));

  // a write that commits while the response is being built must not affect the response
  const [all] = await Promise.all([list(), client.call('KV/DeleteRange', { key: bytes('k000001') })]);
  const first = all.header!.revision === keys / opsMax + 1 ? names : names.toSpliced(1, 1);
  const last = await list();
  t.strictSame(namesOf(all), first);
  t.match(all, { count: first.length, more: false });
  t.strictSame(namesOf(last), names.toSpliced(1, 1));
  const some = await list({ limit: 7000, keysOnly: true, sortOrder: 1 });
  t.strictSame(namesOf(some), names.toSpliced(1, 1).slice(0, 7000));
  t.match(some, { count: keys - 1, more: true, header: { revision: keys / opsMax + 2 } });
  t.ok(some.kvs.every(({ value }) => value.length === 0));

  // like 0, a negative revision means the current revision
  const lastKey = bytes(names.at(-1)!);
  const [current] = await Promise.all([list({ revision: -1 }), client.call('KV/Put', { key: lastKey })]);
  t.ok(current.kvs.every(({ modRevision }) => modRevision <= current.header!.revision));
});

void t.test('every kind of response carries a mix of small and large values unchanged', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(() => client.close());
  const random = seededRandom(1);
  const values = Array.from({ length: 300 }, (_, i) => `${i},`.repeat(1 + random.below(i % 10 === 0 ? 20_000 : 50)));
  await Promise.all(
    values.map((value, i) => client.call('KV/Put', { key: bytes(`k${1000 + i}`), value: bytes(value) })),
  );
  const range = { key: bytes('k'), rangeEnd: bytes('l') };
  const areAll = (kvs: readonly { value: Uint8Array }[]): boolean =>
    kvs.map(({ value }) => text(value)).join(' ') === values.join(' ');

  t.ok(areAll((await client.call<RangeResponse>('KV/Range', range)).kvs), 'range');
  const { responses } = await client.call<TxnResponse>('KV/Txn', { success: [{ requestRange: range }] });
  t.ok(areAll(responses[0]!.responseRange!.kvs), 'transaction');
  const body = JSON.stringify({ key: btoa('k'), range_end: btoa('l') });
  const json = await fetch(`${cluster.clientUrl(0)}/v3/kv/range`, { method: 'POST', body });
  t.equal(json.headers.get('transfer-encoding'), 'chunked');
  const { kvs } = (await json.json()) as { kvs: { value: string }[] };
  t.ok(areAll(kvs.map(({ value }) => ({ value: Buffer.from(value, 'base64') }))), 'JSON');
  const { prevKvs } = await client.call<DeleteRangeResponse>('KV/DeleteRange', { ...range, prevKv: true });
  t.ok(areAll(prevKvs), 'delete');
});
