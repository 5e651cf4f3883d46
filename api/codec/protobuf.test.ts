import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { applyDefaults } from '../kinds/apply-defaults.ts';
import { StatusError } from '../meta/status.ts';
import { fromHex, readTestdata, toHex } from '../testdata/read-testdata.ts';
import { parseGroupVersion, type GroupVersionKind } from '../schema/schema.ts';
import { decodeBody } from './body.ts';
import {
  decodeObject,
  encodeListItem,
  encodeMessage,
  encodeObject,
  encodeWatchEvent,
  envelopeOf,
  frame,
  ProtobufError,
} from './protobuf.ts';
import { nestingMax } from './json-scanner.ts';

/** A test vector. The serializers of k8s.io/apimachinery 0.36 produced `json` and `hex` from `input`. */
interface Vector {
  input: string;
  json: Record<string, unknown>;
  hex: string;
}
const vectors = readTestdata<Vector[]>('../testdata/protobuf.json');
const kindOf = (json: Record<string, unknown>): GroupVersionKind => ({
  ...parseGroupVersion(String(json['apiVersion'])),
  kind: String(json['kind']),
});
const configMap = { group: '', version: 'v1', kind: 'ConfigMap' };

void t.test('objects are encoded byte for byte like in k8s.io/api', (t) => {
  for (const { json, hex, input } of vectors) t.equal(toHex(encodeObject(json, kindOf(json))), hex, input.slice(0, 80));
  t.end();
});

void t.test('protobuf from k8s.io/api decodes to the same JSON as in Go', (t) => {
  for (const { json, hex, input } of vectors) {
    // Go decodes an empty required list as nil (null in JSON), so the comparison treats null as []
    const decoded = decodeObject(fromHex(hex));
    t.strictSame(nullAsEmpty(decoded), nullAsEmpty(json), input.slice(0, 80));
    t.equal(toHex(encodeObject(decoded, kindOf(json))), hex, 're-encoding gives the same bytes');
  }
  t.end();
});

function nullAsEmpty(value: unknown): unknown {
  if (value === null) return [];
  if (Array.isArray(value)) return value.map(nullAsEmpty);
  if (typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, nullAsEmpty(v)]));
}

void t.test('unknown field numbers of any wire type are skipped', (t) => {
  const plain = encodeObject({ metadata: { name: 'x' }, data: { a: 'b' } }, configMap);
  const known = toHex(plain);
  // appended to the envelope's `raw` field (tag 0x12): fields 900 (varint), 901 (bytes), 902 (fixed64), 903 (fixed32)
  const extra = ['a03801', 'aa380161', 'b1380000000000000000', 'bd3800000000'].join('');
  const at = known.indexOf('12', 8 + 2 * 17);
  const length = parseInt(known.slice(at + 2, at + 4), 16) + extra.length / 2;
  const bytes = fromHex(
    known.slice(0, at + 2) + length.toString(16).padStart(2, '0') + known.slice(at + 4, -8) + extra + known.slice(-8),
  );
  t.strictSame(decodeObject(bytes), decodeObject(plain));
  t.end();
});

void t.test('map keys such as __proto__ are plain data', (t) => {
  const data = JSON.parse('{"__proto__":"x","constructor":"y","toString":"z"}') as Record<string, string>;
  const decoded = decodeObject(encodeObject({ metadata: {}, data }, configMap));
  t.strictSame(Object.keys(decoded['data'] as object).sort(), ['__proto__', 'constructor', 'toString']);
  t.equal(Object.getPrototypeOf(decoded['data']), Object.prototype);
  t.end();
});

const caught = (run: () => unknown): unknown => {
  try {
    run();
  } catch (error) {
    return error;
  }
  return undefined;
};

void t.test('broken bytes are refused, never misread', (t) => {
  const whole = encodeObject({ metadata: { name: 'x', labels: { a: 'b' } }, data: { a: 'b' } }, configMap);
  // skip length 21: those bytes (the prefix and the type) are a valid message for an empty object
  for (let length = 0; length < whole.length - 4; length++) {
    if (length === 21) continue;
    t.throws(() => decodeObject(whole.subarray(0, length)), ProtobufError, `cut off after ${length} bytes`);
  }
  t.throws(() => decodeObject(fromHex('00000000')), { message: /does not appear to be a protobuf message/ });
  t.hasStrict(
    caught(() => decodeBody(fromHex('6b387300ff'), 'application/vnd.kubernetes.protobuf', configMap)),
    {
      code: 400,
      reason: 'BadRequest',
    },
  );
  t.end();
});

void t.test('the largest and smallest int64 stay within int64 as JSON', (t) => {
  const gvk = { group: 'apps', version: 'v1', kind: 'ControllerRevision' };
  const envelope = (revision: string): string => `6b387300120${(revision.length / 2 + 1).toString(16)}18${revision}`;
  const written = ['ffffffffffffffff7f', '80808080808080808001'].map((revision) => {
    const { object } = decodeBody(fromHex(envelope(revision)), 'application/vnd.kubernetes.protobuf', gvk);
    return JSON.stringify(object['revision']);
  });
  t.strictSame(written, ['9223372036854775000', '-9223372036854775000']);
  t.end();
});

void t.test('nesting deeper than the limit is refused', (t) => {
  let json = '{"a":1}';
  for (let i = 0; i < nestingMax + 1; i++) json = `{"a":${json}}`;
  const deep = `{"apiVersion":"v1","kind":"List","items":[${json}]}`;
  const error = caught(() =>
    decodeBody(new TextEncoder().encode(deep), 'application/json', { group: '', version: 'v1', kind: 'List' }),
  );
  t.match(error, { message: /exceeded max depth/ });
  t.end();
});

void t.test('kubectl create in protobuf gives the same object as in JSON', (t) => {
  const vector = vectors.find((v) => v.input.includes('"image":"nginx"'));
  if (vector === undefined) throw new Error('no test vector has a Deployment');
  const gvk = kindOf(vector.json);
  const fromBytes = decodeBody(fromHex(vector.hex), 'application/vnd.kubernetes.protobuf', gvk).object;
  const fromText = decodeBody(new TextEncoder().encode(vector.input), 'application/json', gvk).object;
  t.strictSame(applyDefaults(fromBytes, gvk), applyDefaults(fromText, gvk));
  t.end();
});

void t.test('a watch event has no envelope, but the object inside it has one', (t) => {
  const object = { metadata: { name: 'x' } };
  const event = encodeWatchEvent('ADDED', object, configMap);
  const inner = toHex(encodeObject(object, configMap));
  t.ok(toHex(event).startsWith('0a054144444544'));
  t.ok(toHex(event).endsWith(inner));
  t.equal(toHex(frame(event)).slice(0, 8), event.length.toString(16).padStart(8, '0'));
  t.end();
});

void t.test('a list has the same bytes whether encoded whole or item by item', (t) => {
  const gvk = { group: '', version: 'v1', kind: 'ConfigMapList' };
  const list = { metadata: { resourceVersion: '7', continue: 'a', remainingItemCount: 3 } };
  const items = ['a', 'b'].map((name) => ({ metadata: { name }, data: { name } }));
  const parts = [encodeMessage(list, gvk), ...items.map((item) => encodeListItem(item, gvk))];
  t.equal(
    Buffer.concat(envelopeOf(parts, gvk)).toString('hex'),
    Buffer.from(encodeObject({ ...list, items }, gvk)).toString('hex'),
  );
  t.end();
});

void t.test('the Unix epoch is decoded as a time, not as an unset field', (t) => {
  const metadata = { creationTimestamp: '1970-01-01T00:00:00Z' };
  t.strictSame(decodeObject(encodeObject({ metadata }, configMap))['metadata'], metadata);
  t.end();
});

void t.test('a damaged protobuf body gets 400, or gives an object that can be encoded again', async (t) => {
  const random = seededRandom(1);
  const unexpected = new Set<string>();
  for (let round = 0; round < 20_000; round++) {
    const { json, hex } = vectors[random.below(vectors.length)]!;
    const bytes = Buffer.from(hex, 'hex');
    const at = random.below(bytes.length);
    // a run of equal bytes makes overlong varints and nested groups
    bytes.fill(random.below(256), at, Math.min(bytes.length, at + 1 + random.below(2) * random.below(200)));
    try {
      encodeObject(decodeBody(bytes, 'application/vnd.kubernetes.protobuf', kindOf(json)).object, kindOf(json));
    } catch (error) {
      if (!(error instanceof StatusError && error.code === 400)) unexpected.add(String(error));
    }
  }
  t.strictSame([...unexpected], []);
});

void t.test('a map entry without a value gets the zero value', async (t) => {
  const gvk = { group: 'resource.k8s.io', version: 'v1', kind: 'ResourceSlice' };
  const slice = { spec: { devices: [{ name: 'd', attributes: { key: {} } }] } };
  const whole = Buffer.from(encodeObject(slice, gvk)).toString('latin1');
  t.ok(whole.includes('key\x12\x00'));
  // turn the value (field 2) into an unknown field
  const bytes = Buffer.from(whole.replace('key\x12\x00', 'key\x1a\x00'), 'latin1');
  t.strictSame(decodeObject(bytes), decodeObject(Buffer.from(whole, 'latin1')));
});
