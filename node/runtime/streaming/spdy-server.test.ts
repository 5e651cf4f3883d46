import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { SpdyClient } from '../../../apiserver/streams/spdy-client.ts';
import { blockedHeartbeatMs } from '../../../base/http/http-limits.ts';
import { frameBytesMax } from '../../../base/http/spdy-frames.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { serveSpdy, type SpdyStream } from './spdy-server.ts';

void t.test('a blocked SPDY connection stays open for a live client, and closes when its client is gone', async (t) => {
  const clock = new TestClock();
  let failure: Error | null = null;
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(failure) });
  const toServer = new Duplex({
    read() {},
    write(chunk, _encoding, done) {
      socket.push(chunk);
      done();
    },
  });
  const input = new SpdyClient(toServer, Buffer.alloc(0)).open({ streamtype: 'stdin' }, { data() {}, end() {} });
  input.write(Buffer.alloc(2 * frameBytesMax));
  let serving: Promise<void> | undefined;
  const stdin = await new Promise<SpdyStream>((opened) => {
    serving = serveSpdy(socket, Buffer.alloc(0), opened, clock);
  });
  while (stdin.readableLength === 0) await setImmediate();
  clock.advance(100 * blockedHeartbeatMs);
  t.notOk(socket.destroyed);
  failure = new Error('EPIPE');
  clock.advance(blockedHeartbeatMs);
  await serving;
  t.ok(stdin.destroyed);
  t.equal(clock.pendingTimers, 0);
});

void t.test('a stream beyond the limit is refused, and the connection keeps working', async (t) => {
  const endOf = (peer: () => Duplex): Duplex =>
    new Duplex({
      read() {},
      write(chunk, _encoding, done) {
        peer().push(chunk);
        done();
      },
    });
  const socket: Duplex = endOf(() => toServer);
  const toServer = endOf(() => socket);
  const served: SpdyStream[] = [];
  void serveSpdy(socket, Buffer.alloc(0), (stream) => served.push(stream), new TestClock());
  const client = new SpdyClient(toServer, Buffer.alloc(0), () => () => {});
  const ended: number[] = [];
  const open = (id: number) => client.open({ requestid: `${id}` }, { data() {}, end: () => ended.push(id) });
  for (let id = 0; id <= 1000; id++) open(id);
  await eventually('a stream has ended', () => ended.length > 0);
  t.strictSame(ended, [1000]);
  served[0]?.destroy();
  open(1001);
  await eventually('the free place is taken', () => served.length > 1000);
  t.equal(served[1000]?.headers.get('requestid'), '1001');
});
