import protobuf from 'protobufjs';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { etcdProto } from './etcd.ts';
import type { RangeRequest, TxnRequest } from './etcd-types.ts';
import { loadProto } from './load.ts';
import { WireError } from './wire-reader.ts';

const sample = `
syntax = "proto3";
package sample;
message Inner { string name = 1; int64 id = 2; }
message All {
  int32 i32 = 1; uint32 u32 = 2; bool flag = 4; double d = 5; float f = 6;
  string text = 7; bytes raw = 8; int64 big = 9; int64 number = 10 [jstype = JS_NUMBER]; uint64 ubig = 11;
  repeated int32 packed = 13; repeated string texts = 14; repeated Inner inners = 15; Inner inner = 16;
  map<string, string> labels = 17; map<string, Inner> nested = 18; map<int32, int64> counts = 19;
  oneof choice { string left = 20; bytes right = 21; }
  optional int32 maybe = 22; fixed64 fixed = 23; Kind kind = 1000;
  enum Kind { A = 0; B = 300; }
}`;
const proto = loadProto(sample);
const all = proto.codec('sample.All');
const peer = protobuf.parse(sample).root.lookupType('sample.All');

const cases: Record<string, Record<string, unknown>> = {
  nothing: {},
  'small scalars': { i32: 5, u32: 7, flag: true, d: 1.5, f: 0.25, text: 'hé', raw: new Uint8Array([1, 2]) },
  'extreme scalars': { i32: -1, u32: 0xffffffff, text: 'x'.repeat(70_000), kind: 300 },
  'wide integers': {
    big: -(2n ** 63n),
    number: -(2 ** 53 - 1),
    ubig: 2n ** 64n - 1n,
    fixed: 2n ** 63n + 1n,
  },
  'wide integers at a byte boundary': { big: 2n ** 32n, number: 2 ** 32, ubig: 2n ** 35n - 1n },
  lists: { packed: [1, -1, 0x7fffffff], texts: ['', 'b'], inners: [{ name: 'n', id: 1n }, {}] },
  maps: { labels: { a: 'b', '': 'c' }, nested: { x: { name: 'y', id: 3n } }, counts: { 4: 5n } },
  'a byte order mark': { text: '\uFEFFroot' },
  presence: { left: '', maybe: 0, inner: {} },
};

void t.test('encode and decode agree with protobufjs', (t) => {
  for (const [name, message] of Object.entries(cases)) {
    const bytes = all.encode(message as never);
    const seen = peer.decode(bytes);
    t.strictSame(all.encode(all.decode(bytes) as never), bytes, `${name}: re-encoding gives the same bytes`);
    t.strictSame(all.decode(peer.encode(seen).finish()), all.decode(bytes), `${name}: decodes protobufjs bytes`);
    for (const [field, value] of Object.entries(message)) {
      if (typeof value === 'object' || value === undefined) continue;
      const expected = `${value as string | number | bigint}`;

      t.equal(
        String(seen.toJSON()[field] ?? peer.toObject(seen, { longs: String })[field]),
        field === 'kind' ? 'B' : expected,
        `${name}: ${field}`,
      );
    }
  }
  t.end();
});

void t.test('decode fills in defaults, and leaves absent oneof, optional and message fields undefined', (t) => {
  const empty = all.decode(new Uint8Array(0));
  t.match(empty, { i32: 0, text: '', big: 0n, number: 0, flag: false });
  t.strictSame([empty['packed'], empty['labels']], [[], {}]);
  t.strictSame([empty['left'], empty['maybe'], empty['inner']], [undefined, undefined, undefined]);
  t.end();
});

void t.test('decode refuses truncated fields and overlong varints with a WireError', (t) => {
  const bytes = all.encode({ text: 'hello', inner: { name: 'x' } });
  const betweenFields = all.encode({ text: 'hello' }).length;
  for (let i = 1; i < bytes.length; i++) {
    if (i !== betweenFields) t.throws(() => all.decode(bytes.subarray(0, i)), WireError, `cut at ${i}`);
  }
  t.throws(() => all.decode(new Uint8Array([0x3a, 0x05, 0x61])), WireError);
  t.throws(() => all.decode(new Uint8Array([0x48, ...Array<number>(11).fill(0xff)])), WireError);
  t.end();
});

void t.test('etcd: names are camelCase, revisions are numbers, ids are bigints', (t) => {
  const etcd = loadProto(etcdProto);
  const range = etcd.codec<RangeRequest>('etcdserverpb.RangeRequest');
  t.match(range.decode(range.encode({ rangeEnd: new Uint8Array([0]), revision: 7 })), { revision: 7, keysOnly: false });
  const txn = etcd.codec<TxnRequest>('etcdserverpb.TxnRequest');
  const bytes = txn.encode({ compare: [{ target: 2, modRevision: 0 }], success: [{ requestPut: { lease: 9n } }] });
  t.match(txn.decode(bytes), {
    compare: [{ modRevision: 0, lease: undefined }],
    success: [{ requestPut: { lease: 9n } }],
  });
  t.equal(etcd.methods.get('/etcdserverpb.Watch/Watch')?.kind, 'bidi-stream');
  t.equal(etcd.methods.get('/etcdserverpb.Maintenance/Snapshot')?.kind, 'server-stream');
  t.end();
});

void t.test('large fields at any depth are encoded as protobufjs encodes them, and are not copied', (t) => {
  const sizes = [1, 127, 16_383, 16_384, 70_000];
  for (let seed = 1; seed <= 50; seed++) {
    const random = seededRandom(seed);
    const text = (): string => String(random.below(10)).repeat(sizes[random.below(sizes.length)]!);
    const inners = Array.from({ length: random.below(5) }, () => ({ name: text() }));
    const message = { text: text(), raw: Buffer.from(text()), inners, nested: { a: { name: text() } }, left: text() };
    const expected = Buffer.from(peer.encode(message).finish());
    const parts = all.encodeParts(message);
    t.ok(expected.equals(all.encode(message)) && expected.equals(Buffer.concat(parts)), `seed ${seed}`);
    t.equal(parts.includes(message.raw), message.raw.length >= 16_384);
  }
  t.end();
});

void t.test("a message of small fields that is longer than the writer's buffer agrees with protobufjs", (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const random = seededRandom(seed);
    const inners = Array.from({ length: 30_000 }, (_, i) => ({ name: String(i).repeat(1 + random.below(12)) }));
    t.ok(Buffer.from(peer.encode({ inners }).finish()).equals(all.encode({ inners })), `seed ${seed}`);
  }
  t.end();
});
