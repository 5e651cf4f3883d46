import { EventEmitter, once } from 'node:events';
import { Duplex } from 'node:stream';
import t from 'tap';
import { nextTurn } from '../../base/time/slices.ts';
import { ExecTranslator } from './exec-translator.ts';

void t.test('an exec fails if the connection to the node ends before the status', async (t) => {
  for (const end of [
    (node: Duplex) => node.push(null),
    (node: Duplex) => node.destroy(),
    (node: Duplex) => node.destroy(new Error('ECONNRESET')),
  ]) {
    const events = new EventEmitter();
    const send = (data: Buffer) => data.length > 1 && events.emit('sent', data.subarray(1).toString());
    const client = Object.assign(events, {
      protocol: 'v5.channel.k8s.io',
      readyState: 1,
      OPEN: 1,
      send,
      close() {},
      resume() {},
    });
    const node = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(), allowHalfOpen: false });
    new ExecTranslator(client as never, node, Buffer.alloc(0), { stdout: true } as never).start();
    end(node);
    const [status] = (await once(events, 'sent')) as [string];
    t.hasStrict(JSON.parse(status), { status: 'Failure' });
    events.emit('close');
  }
});

void t.test('an exec that has ended discards the client’s input, so that it sees the client close', async (t) => {
  let isPaused = false;
  const client = Object.assign(new EventEmitter(), {
    pause: () => (isPaused = true),
    resume: () => (isPaused = false),
    close() {},
    OPEN: 1,
  });
  const node = new Duplex({ read() {}, write() {} });
  new ExecTranslator(client as never, node, Buffer.alloc(0), { stdin: true } as never).start();
  const input = Buffer.alloc(2 ** 20);
  client.emit('message', input);
  t.ok(isPaused);
  await once(node.destroy(), 'close');
  client.emit('message', input);
  t.notOk(isPaused);
});

void t.test(
  'after the client has closed, the connection to the node stays until the node has read the input',
  async (t) => {
    const client = Object.assign(new EventEmitter(), { OPEN: 1, resume() {}, close() {} });
    const written: Buffer[] = [];
    const node = new Duplex({
      read() {},
      write(chunk, _encoding, done) {
        written.push(chunk);
        done();
      },
    });
    new ExecTranslator(client as never, node, Buffer.alloc(0), { stdin: true } as never).start();
    client.emit('message', Buffer.from('\0input'));
    client.emit('close', 1000);
    await nextTurn();
    t.ok(!node.destroyed && !node.writableEnded);
    node.push(written.at(-1)); // the node answers a ping with the same frame
    await nextTurn();
    t.ok(node.destroyed);
  },
);
