import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import t from 'tap';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { pairStreams } from './port-forward.ts';
import { SpdyStream } from './spdy-server.ts';

void t.test('port-forward forgets a stream that closes or stays without a partner, and keeps pairs open', async (t) => {
  const clock = new TestClock();
  const ports: number[] = [];
  const onStream = pairStreams((port) => ports.push(port), clock);
  const open = (streamtype: string, port: string): SpdyStream => {
    const stream = new SpdyStream(1, new Map(Object.entries({ streamtype, port })), new PassThrough(), () => {});
    onStream(stream);
    return stream;
  };
  await once(open('error', '1').destroy(), 'close');
  t.equal(clock.pendingTimers, 0);
  const streams = [open('data', '1'), open('error', '2'), open('error', '3')];
  clock.advance(29_000);
  streams.push(open('data', '3'));
  clock.advance(60_000);
  t.strictSame(ports, [3]);
  t.strictSame(
    streams.map(({ destroyed }) => destroyed),
    [true, true, false, false],
  );
});
