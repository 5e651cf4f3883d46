import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { seededRandom } from '../../base/random.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { CachedObject } from './cached-object.ts';
import { largeBytes } from './large-bytes.ts';
import { encodeForStore } from './stored-json.ts';

const encoder = new TextEncoder();
const stored = (value: Uint8Array, modRevision = 7): CachedObject =>
  CachedObject.decode({ key: '/registry/pods/a', value, createRevision: 1, modRevision, version: 1, lease: '0' });

const pod = (parts: Partial<KubeObject> = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a', resourceVersion: '3', labels: { 'it"s': '"metadata":{' } },
  ...parts,
});
const shown = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, resourceVersion: '7' },
});

void t.test('a stored object gets its revision as resourceVersion, however its JSON is formatted', (t) => {
  const objects: Record<string, KubeObject> = {
    small: pod(),
    'with multi-byte characters': pod({ spec: { text: 'é€😀\u2028\\"' } }),
    long: pod({ spec: { text: 'é'.repeat(20_000) } }),
    'with an empty metadata': pod({ metadata: {} }),
    'without metadata': { apiVersion: 'v1', kind: 'Pod' },
    'without a kind': { metadata: { name: 'a' } },
    'with quotes in kind and apiVersion': pod({ kind: 'P"o\\d', apiVersion: '"metadata":{' }),
  };
  for (const [name, object] of Object.entries(objects)) {
    const { resourceVersion: _, ...metadata } = object.metadata ?? {};
    const forms = {
      'as encodeForStore writes it': encodeForStore(object),
      'as plain JSON.stringify writes it': encoder.encode(JSON.stringify({ ...object, metadata })),
      'with a trailing newline': encoder.encode(`${JSON.stringify({ ...object, metadata }, undefined, 1)}\n`),
    };
    for (const [form, value] of Object.entries(forms)) {
      const what = `${name}, ${form}`;
      t.strictSame(stored(value).object, shown(object), what);
      const { kind = '', apiVersion = '' } = object;
      if (/["\\]/.test(kind)) continue;
      t.strictSame(JSON.parse(stored(value).json), { ...shown(object), kind, apiVersion }, `${what}: JSON`);
      t.strictSame(JSON.parse(stored(value).deletedAt(9).json).metadata.resourceVersion, '9', `${what}: deleted`);
    }
  }
  t.end();
});

void t.test('after pack(), `object` is the same instance if something still references it', (t) => {
  const one = stored(encodeForStore(pod()));
  const { object } = one;
  one.pack();
  t.equal(one.object, object);
  t.end();
});

void t.test('a large object is kept in one form only, whichever form callers ask for first', async (t) => {
  const object = pod({ spec: { text: 'x'.repeat(largeBytes) } });
  const entries = [stored(encodeForStore(object)), new CachedObject('a', shown(object), 7, '0')];
  const held = entries.map((entry) => {
    const first = entry.object;
    t.ok(entry.json.length > largeBytes && entry.object === first, 'a caller that holds it gets the same instance');
    return new WeakRef(first);
  });
  await nextTurn();
  collectGarbage();
  for (const [i, entry] of entries.entries()) {
    t.ok(held[i]!.deref() === undefined, 'the decoded object is freed');
    t.hasStrict(entry.outline, { metadata: { name: 'a', labels: object.metadata?.labels } });
    t.notOk('spec' in entry.outline, 'the outline needs no parsing');
    t.strictSame(entry.object, shown(object));
  }
});

void t.test('the error for an undecodable value names its key', (t) => {
  const edited = Buffer.from(encodeForStore(pod()));
  edited[edited.indexOf('"name"')] = 0x20;
  t.throws(() => stored(edited), { name: 'UnreadableError', message: /registry\/pods\/a/ }, 'a corrupted value');
  t.throws(() => stored(encoder.encode('{"kind":')), { name: 'UnreadableError', message: /registry\/pods\/a/ });
  t.end();
});

void t.test('`slim` is the object without managedFields, whatever strings they contain', (t) => {
  for (const manager of ['kubectl', 'a}],', 'a}],"name":"b', '"}],"name":"', '\\"}],"', 'é"}']) {
    const managedFields = [{ manager, fieldsV1: { 'f:metadata': { [`k:{"name":"${manager}"}`]: {} } } }];
    const metadata = { name: 'a', labels: { a: 'b' }, managedFields: [...managedFields, ...managedFields] };
    const object = pod({ metadata });
    const { managedFields: _, ...slim } = metadata;
    const others = encoder.encode(JSON.stringify(object));
    for (const one of [stored(encodeForStore(object)), stored(others)]) {
      t.strictSame(JSON.parse(one.json), shown(object), manager);
      t.strictSame(JSON.parse(one.slim.json), shown(pod({ metadata: slim })), `${manager}: slim`);
    }
  }
  t.strictSame(JSON.parse(stored(encodeForStore(pod())).slim.json), shown(pod()), 'an object without managedFields');
  t.end();
});

void t.test('objects whose parsed form would not fit into the heap can all be read', async (t) => {
  const script = `
    const { CachedObject } = await import(${JSON.stringify(new URL('cached-object.ts', import.meta.url))});
    const report = { kind: 'Report', apiVersion: 'a.io/v1', rows: Array(10_000).fill({}) };
    const all = Array.from({ length: 400 }, () => new CachedObject('a', report, 7, '0').jsonOnly());
    let rows = 0;
    for (const { object } of all) rows += await new Promise((resolve) => setImmediate(resolve, object.rows.length));
    console.log(rows / all.length);`;
  const flags = ['--max-old-space-size=128', '--max-semi-space-size=1', '--input-type=module'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', script]);
  t.match(stdout, '10000');
});

void t.test('`metadata` is that of the object, whatever its strings contain', (t) => {
  const random = seededRandom(1);
  for (const length of [...Array<number>(50).fill(6), 200_000]) {
    const text = Array.from({ length }, () => '"\\{}\n\u2028a'[random.below(7)]).join('');
    // a number as a key comes before `metadata` in the JSON
    const object = pod({
      metadata: { name: 'a', annotations: { text } },
      [random.below(4) === 0 ? 5 : 'spec']: { text },
    });
    t.strictSame(new CachedObject('a', shown(object), 7, '0').jsonOnly().metadata, shown(object).metadata);
  }
  t.end();
});

void t.test('the error for a value that is still encrypted names the missing setting', (t) => {
  t.throws(() => stored(encoder.encode('k8s:enc:aesgcm:v1:k1:x')), /is encrypted, but --encryption-provider-config/);
  t.end();
});

void t.test('watches share the encoding of an object, but the object does not keep it alive', async (t) => {
  const object = new CachedObject('/registry/pods/a', pod(), 7, '0');
  let encodings = 0;
  const encoded = () => object.encoded('json', () => Uint8Array.of(++encodings))[0];
  t.strictSame([encoded(), encoded()], [1, 1]);
  await nextTurn();
  collectGarbage();
  t.strictSame([encoded(), encoded()], [2, 2]);
});
