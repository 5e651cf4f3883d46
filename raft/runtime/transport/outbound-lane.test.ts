import t from 'tap';
import { sleep } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { freePort } from '../../../testing/ports.ts';
import { OutboundLane } from './outbound-lane.ts';

void t.test('a lane skips its backoff only once in an outage', async (t) => {
  const urls = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const lane = new OutboundLane({
    own: { id: 'a', clusterId: 'c' },
    peer: { id: 'b', urls },
    lane: 'urgent',
    tls: undefined,
    log: silentLog,
    onUp() {},
    onSent() {},
    onClosed() {},
    onRemoved() {},
  });
  t.teardown(() => lane.stop());
  let skips = 0;
  for (let i = 0; i < 100; i++) {
    await sleep(1);
    const before = lane.url; // each attempt takes the other URL
    lane.skipBackoff();
    if (lane.url !== before) skips++;
  }
  t.equal(skips, 1);
});
