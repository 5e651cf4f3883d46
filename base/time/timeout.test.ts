import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import t from 'tap';
import { systemClock } from '../clock.ts';
import { seededRandom } from '../random.ts';
import { startTimeout, timeoutSignal } from './timeout.ts';

const stall = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

void t.test('after a stall, input that has arrived is handled before timers and periodic work', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[peer]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  t.teardown(() => [client.destroy(), peer.destroy(), server.close()]);
  for (const kind of ['after', 'every'] as const) {
    const order: string[] = [];
    client.once('data', () => order.push('answer'));
    await new Promise((resolve) => {
      setImmediate(() => {
        const cancel = systemClock[kind](100, () => resolve([order.push('timer'), cancel()]));
        peer.write('answer');
        stall(250);
      });
    });
    t.strictSame(order, ['answer', 'timer'], kind);
  }
});

void t.test('a timeout is extended while the process is stalled, up to a limit', async (t) => {
  const endOf = (lateMsOf: (step: number) => number) => {
    let nowMs = 0;
    let endMs = 0;
    let next = { delayMs: 0, action: () => {} };
    const after = (delayMs: number, action: () => void) => {
      next = { delayMs, action };
      return () => {};
    };
    const clock = { monotonicMs: () => nowMs, after };
    startTimeout(1000, () => (endMs = nowMs), clock);
    for (let i = 0; i < 20; i++) {
      if (endMs > 0) break;
      nowMs += next.delayMs + lateMsOf(i);
      next.action();
    }
    return endMs;
  };
  t.equal(
    endOf(() => 0),
    1000,
    'no stall',
  );
  t.equal(
    endOf((i) => (i === 0 ? 3000 : 0)),
    4200,
    'a stall at the start',
  );
  t.equal(
    endOf((i) => (i === 4 ? 3000 : 0)),
    4200,
    'a stall at the end',
  );
  t.equal(
    endOf(() => 300),
    5000,
    'a process that always lags',
  );
});

void t.test('timeoutSignal aborts with a TimeoutError', async (t) => {
  const signal = timeoutSignal(10);
  const stopHolding = systemClock.after(60_000, () => {});
  await once(signal, 'abort');
  stopHolding();
  t.equal(signal.reason.name, 'TimeoutError');
});

void t.test('a timer waits for its whole delay, even beyond the limit of setTimeout', (t) => {
  const random = seededRandom(1);
  const real = globalThis.setTimeout;
  for (const delayMs of [
    1,
    2 ** 31 - 1,
    2 ** 31,
    ...Array.from({ length: 20 }, () => random.below(400) * 86_400_000),
  ]) {
    const waits: number[] = [];
    globalThis.setTimeout = ((action: () => void, ms: number) => [waits.push(ms), action()]) as never;
    systemClock.after(delayMs, () => {})();
    globalThis.setTimeout = real;
    t.equal(
      waits.reduce((sum, ms) => sum + ms),
      delayMs,
    );
    t.ok(Math.max(...waits) < 2 ** 31);
  }
  t.end();
});
