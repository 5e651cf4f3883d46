import t from 'tap';
import { MvccStore } from '../../mvcc/mvcc-store.ts';
import { noSink } from '../state-machine/apply-entry.ts';
import { etcd } from '../state-machine/command.ts';
import { bytes } from '../testing/test-client.ts';
import { rangeStream } from './range-stream.ts';
import type { RangeRequest, RangeStreamResponse } from '../../../wire/proto/etcd-types.ts';

const codec = etcd.codec<RangeRequest>('etcdserverpb.RangeRequest');
const keys = 100;

for (const revision of [0, -1, keys + 1]) {
  void t.test(`a range stream at revision ${revision} does not see writes made between its chunks`, async (t) => {
    const mvcc = new MvccStore(noSink);
    for (let i = 0; i < keys; i++) mvcc.put({ key: bytes(`k${i}`), value: bytes('v') });
    const all = { key: bytes('k'), rangeEnd: bytes('l') };
    let received = 0;
    const stream = {
      signal: new AbortController().signal,
      send: ({ rangeResponse }: RangeStreamResponse) => (received += rangeResponse!.kvs.length),
      drained: () => mvcc.deleteRange(all),
    };
    const context = {
      stateMachine: { state: { mvcc } },
      auth: {},
      node: { standing: {} },
      limits: { maxRequestBytes: 1e6 },
    };
    const request = codec.decode(codec.encode({ ...all, revision, serializable: true }));
    await rangeStream(context as never, stream as never, request);
    t.strictSame([received, mvcc.keyCount], [keys, 0]);
  });
}
