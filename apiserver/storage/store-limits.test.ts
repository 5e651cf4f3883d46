/**
 * Any object that Kubernetes can store must fit into a store with etcd's default limits, and a full store must recover.
 */
import { randomBytes } from 'node:crypto';
import t from 'tap';
import type { Test } from 'tap';
import { encodeObject, protobufMediaType } from '../../api/codec/protobuf.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Service } from '../../api/types/core-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { startEtcdMember } from '../../store/etcd/member/member.ts';
import { systemMemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { reserveOptions } from '../../store/etcd/testing/test-cluster.ts';
import type { ApiServerOptions } from '../server.ts';
import { startMember } from '../../testing/etcd-process.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { readEncryptionConfiguration } from './encryption/encryption-configuration.ts';
import { prefixEnd } from './etcd-client.ts';
import { GrpcEtcdClient } from './grpc-etcd-client.ts';
import type { RestClient } from '../../client/rest-client.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow
const core = '/api/v1/namespaces/default';
const mebibyte = 1024 * 1024;
const merge = 'application/merge-patch+json';

async function ownStore(t: Test, quotaBackendBytes?: number): Promise<string> {
  const { options, remove } = await reserveOptions(1, quotaBackendBytes === undefined ? {} : { quotaBackendBytes });
  const member = await startEtcdMember(options[0]!, systemMemberPlatform);
  t.teardown(() => member.stop().then(remove));
  return options[0]!.listenClientUrls[0]!;
}

const realStore = async (t: Test): Promise<string> => (await startMember(t, { program: findPeer('etcd') })).url;

async function adminOn(t: Test, url: string, options: Partial<ApiServerOptions> = {}): Promise<RestClient> {
  const server = await startTestServer({ etcdServers: [url], ...options });
  t.teardown(() => server.stop());
  return server.admin;
}

/** Sends protobuf like kubectl, because in JSON the escapes would push these objects over the request size limit. */
async function send(admin: RestClient, method: string, path: string, object: KubeObject): Promise<number> {
  const body = encodeObject(object, { group: '', version: 'v1', kind: object.kind ?? '' });
  return (await admin.request(method, path, { body, contentType: protobufMediaType })).status;
}

function largeObjects(): KubeObject[] {
  const random = seededRandom(1);
  const textOf = (letters: string[], count: number): string =>
    Array.from({ length: count }, () => letters[random.below(letters.length)]).join('');
  const binary = { a: randomBytes(mebibyte).toString('base64') };
  const annotations = { a: '"'.repeat(250_000) };
  const manyKeys = Array.from({ length: 36_000 }, (_, i) => [`key-${i}`.padEnd(16, 'x'), 'v'.repeat(12)]);
  return [
    { kind: 'ConfigMap', metadata: { name: 'quotes' }, data: { a: textOf(['"', '\\', '\n'], mebibyte) } },
    { kind: 'ConfigMap', metadata: { name: 'control' }, data: { a: textOf(['\0', '\x1b', '<'], mebibyte) } },
    {
      kind: 'ConfigMap',
      metadata: { name: 'mixed' },
      data: { a: `\ufeff${textOf(['😀', '\x01', 'é'], 260_000)}`, b: '' },
      binaryData: { c: '' },
    },
    { kind: 'ConfigMap', metadata: { name: 'binary', annotations }, binaryData: binary },
    { kind: 'ConfigMap', metadata: { name: 'keys' }, data: Object.fromEntries(manyKeys) },
    { kind: 'Secret', metadata: { name: 'secret', annotations }, data: binary },
  ];
}

const contentOf = (object: KubeObject): string =>
  JSON.stringify([
    Object.entries(object['data'] ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)),
    object['binaryData'],
    object.metadata?.annotations,
  ]);

async function storesLargeObjects(t: Test, url: string): Promise<void> {
  const keys = [{ name: 'k', secret: randomBytes(32).toString('base64') }];
  const transformers = readEncryptionConfiguration({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers: [{ aescbc: { keys } }] }],
  });
  const admin = await adminOn(t, url, { encryption: () => transformers });
  for (const object of largeObjects()) {
    const name = object.metadata?.name ?? '';
    const collection = `${core}/${object.kind?.toLowerCase()}s`;
    const path = `${collection}/${name}`;
    t.equal(await send(admin, 'POST', collection, object), 201, `create ${name}`);
    const { json: read } = await admin.request('GET', path);
    const watch = admin.watch(`${collection}?watch=1&resourceVersion=${read.metadata?.resourceVersion}`);
    const body = { metadata: { labels: { a: 'b' } } };
    const patched = await admin.request('PATCH', path, { body, contentType: merge });
    const event = (await watch.next()).value as { object: KubeObject };
    await watch.return(undefined);
    t.ok(
      [read, patched.json, event.object].every((each) => contentOf(each) === contentOf(object)),
      'the content is unchanged',
    );
    t.strictSame(event.object.metadata, patched.json.metadata);
    const again = await admin.request('PATCH', path, { body, contentType: merge });
    t.equal(again.json.metadata?.resourceVersion, patched.json.metadata?.resourceVersion, 'a no-op writes nothing');
    t.equal(await send(admin, 'PUT', path, object), 200);
    t.equal((await admin.request('DELETE', path)).status, 200);
  }
  const [quotes] = largeObjects();
  const applied = await admin.request('PATCH', `${core}/configmaps/quotes?fieldManager=test`, {
    body: { apiVersion: 'v1', ...quotes },
    contentType: 'application/apply-patch+yaml',
  });
  t.equal(applied.json.metadata?.managedFields?.[0]?.manager, 'test');
}

const serviceOf = (name: string, count: number): object => ({
  metadata: { name },
  spec: { type: 'NodePort', ports: Array.from({ length: count }, (_, i) => ({ name: `p${i}`, port: i + 1 })) },
});

async function allocatesManyPorts(t: Test, url: string): Promise<void> {
  const admin = await adminOn(t, url);
  const other = await adminOn(t, url);
  const store = new GrpcEtcdClient({ servers: [url] });
  t.teardown(() => store.close());
  const key = '/registry/servicenodeports/';
  const hasPorts = async (count: number): Promise<void> => {
    const { items } = (await admin.request('GET', `${core}/services`)).json as unknown as { items: Service[] };
    const shown = items.flatMap(({ spec }) => spec?.ports?.flatMap(({ nodePort }) => nodePort ?? []) ?? []);
    const { kvs } = await store.range({ key, rangeEnd: prefixEnd(key), keysOnly: true });
    t.equal(shown.length, count);
    t.equal(kvs.map((kv) => kv.key.slice(key.length)).join(), shown.map(String).sort().join(), 'one key per node port');
  };
  const path = `${core}/services/all`;
  t.equal((await admin.request('POST', `${core}/services`, { body: serviceOf('all', 2_768) })).status, 201);
  await hasPorts(2_768);
  t.match((await other.request('POST', `${core}/services`, { body: serviceOf('more', 1) })).text, /range is full/);
  for (const count of [1, 33, 126, 140, 2_000]) {
    t.equal((await admin.request('PATCH', path, { body: serviceOf('all', count), contentType: merge })).status, 200);
    await hasPorts(count);
  }
  t.equal((await admin.request('DELETE', path)).status, 200);
  await hasPorts(0);
  const racing = [300, 1, 300, 30, 300, 140, 300, 32, 300, 300].map((count, i) =>
    (i % 2 === 0 ? admin : other).request('POST', `${core}/services`, { body: serviceOf(`s${i}`, count) }),
  );
  t.strictSame(new Set((await Promise.all(racing)).map(({ status }) => status)), new Set([201]));
  await hasPorts(2_003);
}

for (const [name, start, skip] of [
  ['our store', ownStore, false],
  ['etcd', realStore, skipUnlessInstalled('etcd')],
] as const) {
  void t.test(`${name} stores ConfigMaps and Secrets of 1 MiB`, { skip }, async (t) =>
    storesLargeObjects(t, await start(t)),
  );
  void t.test(`${name} stores a Service that uses every node port`, { skip }, async (t) =>
    allocatesManyPorts(t, await start(t)),
  );
}

void t.test('a server starts on a full store, and writes work again after deletions', async (t) => {
  const url = await ownStore(t, 4_000_000);
  const first = await startTestServer({ etcdServers: [url] });
  const create = (admin: RestClient, bytes: number) =>
    admin.request('POST', `${core}/configmaps`, {
      body: { metadata: { generateName: 'c' }, data: { a: 'a'.repeat(bytes) } },
    });
  await first.admin.request('POST', `${core}/serviceaccounts`, { body: { metadata: { name: 'default' } } });
  const pod = { metadata: { name: 'pending' }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  let answer = await first.admin.request('POST', `${core}/pods`, { body: pod });
  while (answer.status === 201) answer = await create(first.admin, 500_000);
  t.match(answer.text, /database space exceeded/);
  t.equal((await first.admin.request('DELETE', `${core}/pods/pending`)).status, 200);
  await first.stop();
  const admin = await adminOn(t, url);
  t.equal((await admin.request('DELETE', `${core}/configmaps`)).status, 200);
  await eventually('the store has space', async () => (await create(admin, 0)).status === 201);
});
