import { PassThrough, Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import t, { type Test } from 'tap';
import { seededRandom } from '../../base/random.ts';
import { readMessage, sendMessage } from './messages.ts';
import { RemoteMachine, type RemoteMachineOptions } from './remote-machine.ts';

const idleOptions: RemoteMachineOptions = {
  tickMs: 1000,
  dial: () => new Promise(() => {}),
  run: () => ({ run: 'r', ageMs: 0 }),
  onCopy: () => {},
  news: () => ({}),
  onNews: () => {},
  serve: () => {},
  onChange: () => {},
};

// the types of Node.js lack this form of `Duplex.from`
const socketOf = (readable: PassThrough, writable: PassThrough) =>
  Duplex.from({ readable, writable } as never).on('error', () => {});

async function connectedRemote(t: Test, onChange: (trouble: string | undefined) => void = () => {}) {
  const arriving = new PassThrough();
  const socket = socketOf(arriving, new PassThrough().resume());
  const remote = new RemoteMachine({
    ...idleOptions,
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

void t.test(
  'after a change of address, only the streams on the old path end, whenever the new channel comes',
  async (t) => {
    const socketAt = (remoteAddress: string) => {
      const arriving = new PassThrough();
      const duplex = socketOf(arriving, new PassThrough().resume());
      const socket = Object.assign(duplex, { remoteAddress, localAddress: 'here', setKeepAlive: () => duplex });
      return { socket: socket as unknown as TLSSocket, arriving };
    };
    const settle = async () => {
      for (let i = 0; i < 5; i++) await turn();
    };
    const random = seededRandom(1);
    for (let round = 0; round < 20; round++) {
      const dialed = socketAt('old');
      const dials = [dialed.socket];
      const remote = new RemoteMachine({
        ...idleOptions,
        dial: () => (dials.length > 0 ? Promise.resolve(dials.pop()!) : new Promise(() => {})),
      });
      const accept = async (address: string, service: string) => {
        const made = socketAt(address);
        remote.accept(made.socket, { service, epoch: 'e' });
        await settle();
        return made;
      };
      remote.tick();
      sendMessage(dialed.arriving, { epoch: 'e' });
      await settle();
      if (random.below(2) === 0) await accept('old', 'channel');
      const before = await accept('old', 'packets');
      const silence = random.below(8);
      for (let i = 0; i < silence; i++) remote.tick();
      const channel = await accept('new', 'channel');
      const after = await accept('new', 'packets');
      for (let i = 0; i < 10; i++) {
        remote.tick();
        sendMessage(channel.arriving, {});
        await settle();
      }
      t.strictSame(
        [remote.isUp, before.socket.destroyed, after.socket.destroyed],
        [true, true, false],
        `${silence} ticks`,
      );
      remote.stop();
    }
  },
);

void t.test('a new channel gets the news that changed during its handshake', async (t) => {
  const sent = new PassThrough();
  const socket = socketOf(new PassThrough(), sent);
  let table = 'old';
  const remote = new RemoteMachine({
    ...idleOptions,
    news: () => ({ table }),
    onNews() {
      table = 'new';
      remote.tell();
    },
  });
  t.teardown(() => remote.stop());
  remote.accept(socket as TLSSocket, { service: 'channel', epoch: 'e' });
  const next = async () => (await readMessage(sent, 60_000))['table'];
  t.strictSame([await next(), await next()], ['old', 'new']);
});
