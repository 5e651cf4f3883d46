import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { type Random, seededRandom } from '../../base/random.ts';
import { loadProto } from '../../wire/proto/load.ts';
import { etcdProto } from '../../wire/proto/etcd.ts';
import { keyBytes, keyName, sameBytes } from './key-name.ts';
import { MvccStore } from './mvcc-store.ts';
import { noPosition, RecordLog } from './record-log.ts';
import { readMessage } from './record-message.ts';
import type { KeyValue, NewRecord } from './types.ts';

const response = loadProto(etcdProto).codec('etcdserverpb.RangeResponse');
const keyValue = loadProto(etcdProto).codec<KeyValue>('mvccpb.KeyValue');

/** Sizes and numbers are near the values at which a varint gets longer. */
function randomRecord(random: Random): NewRecord {
  const nearPower = (exponentMax: number): number => 128 ** random.below(exponentMax + 1) + random.below(3) - 1;
  const number = (): number => (random.below(4) === 0 ? Number.MAX_SAFE_INTEGER : nearPower(7));
  const bytes = (): Uint8Array => new Uint8Array(nearPower(2)).fill(random.below(256));
  const leases = [0n, 0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n)];
  const numbers = { createRevision: number(), modRevision: number(), version: number(), sub: 0 };
  return { key: bytes(), value: bytes(), lease: leases[random.below(leases.length)]!, ...numbers };
}

void t.test('a list is encoded like the records that were stored, whether from its messages or its fields', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const log = new RecordLog();
    const records = Array.from({ length: 200 }, () => randomRecord(random));
    const positions = records.map((record) => log.append(record, noPosition));
    for (const keysOnly of [false, true]) {
      const list = log.list(positions, keysOnly);
      const kvs = keysOnly ? records.map((record) => ({ ...record, value: new Uint8Array(0) })) : records;
      const wanted = response.encode({ kvs });
      t.ok(sameBytes(response.encode({ kvs: list }), wanted), `seed ${seed}: messages`);
      t.ok(sameBytes(response.encode({ kvs: [...list] }), wanted), `seed ${seed}: fields`);
      const contentBytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      t.equal(list.contentBytes, contentBytes);
    }
  }
  t.end();
});

void t.test('a message that is stored unchanged gives the same record as its decoded fields', (t) => {
  const random = seededRandom(1);
  const log = new RecordLog();
  let declined = 0;
  for (let i = 0; i < 2000; i++) {
    const plain = keyValue.encode(randomRecord(random));
    // an explicit zero, a padded varint, a repeated field or an unknown field
    const extra = Buffer.from(
      ['0a00', '1000', '2a00', '3000', '208100', '2a810061', '1805', '3801'][random.below(8)]!,
      'hex',
    );
    for (const message of [plain, Buffer.concat([extra, plain]), Buffer.concat([plain, extra])]) {
      const encoded = readMessage(message, i);
      if (encoded === undefined && message !== plain) {
        declined++;
        continue;
      }
      const decoded = { ...keyValue.decode(message), sub: i };
      deepStrictEqual(log.read(log.append(encoded!, noPosition)), log.read(log.append(decoded, noPosition)));
    }
  }
  t.ok(declined > 1000, 'other encodings are left to the general decoder');
  t.end();
});

void t.test('a list does not change when its records are compacted and their positions are used again', (t) => {
  const store = new MvccStore({ putRecord() {}, dropRecord() {}, putLease() {}, dropLease() {} });
  const writeAll = (value: string): void => {
    for (let i = 0; i < 100; i++) store.put({ key: keyBytes(`k${i}`), value: keyBytes(value) });
    store.compact(store.revision);
    while (store.compactPending) store.compactStep(100);
  };
  writeAll('old');
  const { kvs } = store.range({ key: keyBytes('k'), rangeEnd: keyBytes('l') });
  const before = response.encode({ kvs });
  for (let round = 0; round < 10; round++) writeAll('newer');
  t.ok(sameBytes(response.encode({ kvs }), before));
  t.equal([...kvs].filter(({ value }) => keyName(value) === 'old').length, 100);
  t.end();
});
