import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { EtcdChannel, etcdWire } from './etcd-channel.ts';
import { failureOf } from './etcd-messages.ts';
import type { EtcdTransport } from './etcd-transport.ts';

const status = etcdWire.codec('etcdserverpb.StatusResponse').encode({ version: '3.6.0', leader: 1n });

/** A fake transport. As with a real socket, timers that are already due fire before the response is delivered. */
function transportOf(answers: boolean): EtcdTransport {
  let close = (): void => {};
  const unary = (_path: string, _request: Uint8Array, timeoutMs: number): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      const cancel = systemClock.after(timeoutMs, () => reject(new Error('no answer in time')));
      close = cancel;
      if (!answers) return;
      systemClock.soon(() => {
        cancel();
        resolve(status);
      });
    });
  return { unary, close: () => close() } as unknown as EtcdTransport;
}

void t.test('a member that answers counts as alive, even after a pause of this process', async (t) => {
  const channel = new EtcdChannel('a', () => transportOf(true));
  const alive = channel.ping();
  const untilMs = systemClock.monotonicMs() + 1_500;
  while (systemClock.monotonicMs() < untilMs);
  t.equal(await alive, true);
});

void t.test('a member that does not respond counts as dead', async (t) => {
  const channel = new EtcdChannel('a', () => transportOf(false));
  t.equal(await channel.ping(), false);
  channel.close();
});

void t.test("a member's denial shows that it is alive, but a proxy's denial leads to another member", async (t) => {
  const judged = async (message: string) => {
    const error = Object.assign(new Error(message), { code: 7 });
    const transport = { unary: () => Promise.reject(error) } as unknown as EtcdTransport;
    return { isAlive: await new EtcdChannel('a', () => transport).ping(), isLost: failureOf(error) === 'lost' };
  };
  t.strictSame(await judged('etcdserver: permission denied'), { isAlive: true, isLost: false });
  for (const text of ['HTTP status 403', 'RBAC: access denied'])
    t.strictSame(await judged(text), { isAlive: false, isLost: true });
});
