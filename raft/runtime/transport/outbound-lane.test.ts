import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { sleep } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../testing/eventually.ts';
import { freePort } from '../../../testing/ports.ts';
import { OutboundLane } from './outbound-lane.ts';
import { removedRefusal } from './peer-protocol.ts';

function startLane(t: Test, urls: string[]) {
  const seen = { warnings: 0, isRemoved: false };
  const lane = new OutboundLane({
    own: { id: 'a', clusterId: 'c' },
    peer: { id: 'b', urls },
    lane: 'urgent',
    tls: undefined,
    log: { ...silentLog, warn: () => void seen.warnings++ },
    onUp() {},
    onSent() {},
    onClosed() {},
    onRemoved: () => (seen.isRemoved = true),
  });
  t.teardown(() => lane.stop());
  return { lane, seen };
}

const deadUrls = async () => [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];

void t.test('a lane skips its backoff only once in an outage', async (t) => {
  const { lane } = startLane(t, await deadUrls());
  let skips = 0;
  for (let i = 0; i < 100; i++) {
    await sleep(1);
    const before = lane.url; // each attempt takes the other URL
    lane.skipBackoff();
    if (lane.url !== before) skips++;
  }
  t.equal(skips, 1);
});

void t.test('a lane warns once for each URL of a peer that is down', async (t) => {
  const { lane, seen } = startLane(t, await deadUrls());
  for (let attempt = 0; attempt < 4; attempt++) {
    const before = lane.url;
    await eventually('the lane tries the other URL', () => lane.url !== before);
  }
  t.equal(seen.warnings, 2);
});

for (const [text, isRemoved] of [
  [removedRefusal('a').message, true],
  ['RBAC: access denied', false],
] as const) {
  void t.test(`the denial "${text}" means ${isRemoved ? 'a' : 'no'} removal`, async (t) => {
    const headers = { 'content-type': 'application/grpc', 'grpc-status': '7', 'grpc-message': text };
    const server = createServer().on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => {}).respond(headers, { endStream: true });
    });
    t.teardown(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { seen } = startLane(t, [`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
    await eventually('the lane is refused', () => seen.warnings > 0);
    t.equal(seen.isRemoved, isRemoved);
  });
}
