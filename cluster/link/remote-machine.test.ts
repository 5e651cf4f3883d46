import { PassThrough, Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import t, { type Test } from 'tap';
import { sendMessage } from './messages.ts';
import { RemoteMachine } from './remote-machine.ts';

async function connectedRemote(t: Test, onChange: (trouble: string | undefined) => void = () => {}) {
  const arriving = new PassThrough();
  const socket = Duplex.from({ readable: arriving, writable: new PassThrough().resume() }).on('error', () => {});
  const remote = new RemoteMachine({
    tickMs: 1000,
    dial: () => new Promise(() => {}),
    run: () => ({ run: 'r', ageMs: 0 }),
    onCopy: () => {},
    news: () => ({}),
    onNews: () => {},
    serve: () => {},
    onChange,
  });
  t.teardown(() => remote.stop());
  remote.accept(socket as TLSSocket, { service: 'channel', epoch: 'e' });
  await turn();
  return { remote, arriving };
}

void t.test('an invalid message is reported as the reason why the connection ended', async (t) => {
  const troubles: (string | undefined)[] = [];
  const { remote, arriving } = await connectedRemote(t, (trouble) => troubles.push(trouble));
  arriving.write(Buffer.alloc(4));
  while (remote.isUp) await turn();
  t.strictSame(troubles, [undefined, 'a message of 0 bytes is not allowed']);
});

void t.test('the heartbeat timeout grows after brief silences, and shrinks again after a stable period', async (t) => {
  const { remote, arriving } = await connectedRemote(t);
  const ping = async (): Promise<void> => {
    sendMessage(arriving, {});
    for (let i = 0; i < 5; i++) await turn();
  };
  const ticksUntilSilent = async (): Promise<number> => {
    let ticks = 0;
    for (; remote.isUp; ticks++) remote.tick();
    await ping();
    return ticks;
  };
  for (const expected of [5, 10, 20, 20]) t.equal(await ticksUntilSilent(), expected);
  for (let i = 0; i < 60; i++) {
    remote.tick();
    await ping();
  }
  t.equal(await ticksUntilSilent(), 5);
});
