import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { keyBytes as b } from '../../mvcc/key-name.ts';
import type { StoredValue, StoreEvent } from '../../mvcc/types.ts';
import { etcd } from '../state-machine/command.ts';
import { watchAnswerCodec, WatchResponseEncoder } from './watch-response.ts';

const codec = etcd.codec('etcdserverpb.WatchResponse');
const header = { clusterId: 2n ** 63n, memberId: 7n, revision: 9, raftTerm: 3 };
const kv = (key: string, modRevision: number): StoredValue => ({
  key: b(key),
  value: b('v'.repeat(300)),
  createRevision: 2,
  modRevision,
  version: 1,
  lease: 0n,
  sub: 0,
  hash: 1,
});
const put: StoreEvent = { type: 0, kv: kv('a', 8), prevKv: kv('a', 5) };
const gone: StoreEvent = {
  type: 1,
  kv: { ...kv('b', 9), value: b(''), version: 0, createRevision: 0 },
  prevKv: undefined,
};

void t.test('WatchResponseEncoder produces the same bytes as the plain codec, for all watch options', (t) => {
  const encoder = new WatchResponseEncoder();
  for (const watchId of [0, 1, 300, 9_999, 10_000, 2 ** 40]) {
    for (const prevKv of [false, true]) {
      for (const fragment of [false, true]) {
        const events = [put, gone];
        const shown = prevKv ? events : events.map(({ type, kv }) => ({ type, kv }));
        const delivery = { header, watchId, events: encoder.encodeEvents(events, prevKv), fragment };
        const made = watchAnswerCodec.encode(encoder.encode(delivery));
        const whole = codec.encode({ header, watchId, events: shown, fragment });
        t.equal(Buffer.compare(made, whole), 0, `${watchId} ${prevKv} ${fragment}`);
      }
    }
  }
  t.end();
});

void t.test('the encoded header changes when the revision or the term changes', (t) => {
  const encoder = new WatchResponseEncoder();
  const delivery = { watchId: 1, events: encoder.encodeEvents([put], false), fragment: false };
  for (const [revision, raftTerm] of [
    [9, 3],
    [9, 3],
    [10, 3],
    [10, 4],
    [9, 3],
  ] as const) {
    const made = watchAnswerCodec.encode(encoder.encode({ ...delivery, header: { ...header, revision, raftTerm } }));
    t.match(codec.decode(made), { header: { revision, raftTerm }, watchId: 1 });
  }
  t.end();
});

void t.test('responses without events are encoded by the plain codec', (t) => {
  const created = { header, watchId: 4, created: true };
  t.strictSame(watchAnswerCodec.encode(created), codec.encode(created));
  t.match(watchAnswerCodec.decode(watchAnswerCodec.encode(created)), { watchId: 4, created: true });
  t.end();
});

void t.test('each watcher gets its own events, and watchers of the same events share their bytes', (t) => {
  const random = seededRandom(1);
  const encoder = new WatchResponseEncoder();
  const others = ['c', 'd', 'e'].map((key) => ({ ...put, kv: kv(key, 9) }));
  for (let watchId = 0; watchId < 50; watchId++) {
    const events = [put, ...others.filter(() => random.next() < 0.5)];
    const delivery = { header, watchId, events: encoder.encodeEvents(events, true), fragment: false };
    const first = encoder.encode(delivery);
    t.equal(Buffer.compare(watchAnswerCodec.encode(first), codec.encode({ header, watchId, events })), 0);
    t.equal(encoder.encodeEvents([...events], true).at(-1), first.parts.at(-1));
  }
  t.end();
});
