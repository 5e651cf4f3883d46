import { once } from 'node:events';
import { PassThrough, Readable, Writable } from 'node:stream';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import type { OutputListener } from '../container/supervised-process.ts';
import { joinAttach } from './attach.ts';
import { endCommand, followSizes, joinExec } from './remote-command.ts';

void t.test('the JSON field names of a terminal resize message are case-insensitive, as in Go', async (t) => {
  const sizes: string[] = [];
  const stream = Readable.from([Buffer.from('{"height":24,"width":80}{"Width":90,"Height":30}')]);
  await followSizes(stream, async ({ width, height }) => void sizes.push(`${width}x${height}`));
  t.strictSame(sizes, ['80x24', '90x30']);
});

void t.test('followSizes refuses a size that is not a number', async (t) => {
  const stream = Readable.from([Buffer.from('{"Width":"80","Height":24}')]);
  await t.rejects(
    followSizes(stream, () => Promise.resolve()),
    /width must be a number/,
  );
});

void t.test('exec with a terminal and attach end if the client has disconnected before they begin', async (t) => {
  const error = new PassThrough().destroy();
  await once(error, 'close');
  let kill = (): void => {};
  const exitCode = new Promise((resolve) => (kill = () => resolve(137)));
  const process = { exitCode, kill, stdout: Readable.from([]), stderr: Readable.from([]) };
  t.equal(await joinExec(process as never, { error, resize: new PassThrough() }), 137);
  const listeners = new Set();
  await joinAttach({ listeners, ended: new Promise(() => {}) } as never, { error }, {} as never);
  t.equal(listeners.size, 0);
});

/** Returns a process without a terminal, which ends when the test calls `end`, or when it is killed. */
function fakeProcess(stdin?: Writable) {
  const stdout = new PassThrough();
  let exit = (_code: number): void => {};
  const exitCode = new Promise((resolve) => (exit = resolve));
  const end = (code: number): void => {
    stdout.end();
    exit(code);
  };
  return { stdin, stdout, stderr: Readable.from([]), exitCode, end, kill: () => end(137), readsInput: async () => {} };
}

void t.test('a command gets all input that its client has sent, whenever the client disconnects', async (t) => {
  const random = seededRandom(1);
  for (let round = 0; round < 200; round++) {
    const client = { error: new PassThrough(), stdin: new PassThrough(), stdout: new PassThrough() };
    const got: Buffer[] = [];
    const process = fakeProcess(
      new Writable({
        write(chunk, _, done) {
          got.push(chunk);
          setImmediate(done);
        },
      }),
    );
    process.stdin?.once('finish', () => process.end(0));
    const sent = Array.from({ length: random.below(8) }, (_, i) => Buffer.alloc(1 + random.below(90_000), i));
    const steps = [
      ...sent.map((chunk) => () => client.stdin.push(chunk)),
      () => Object.values(client).forEach((stream) => stream.destroy()),
    ];
    let joined: Promise<number> | undefined;
    steps.splice(random.below(steps.length + 1), 0, () => void (joined = joinExec(process as never, client)));
    for (const step of steps) {
      step();
      if (random.below(2) === 0) await nextTurn();
    }
    if ((await joined) !== 0 || !Buffer.concat(got).equals(Buffer.concat(sent))) return t.fail(`round ${round}`);
  }
  return t.pass('no input is lost, and no command is killed');
});

void t.test('a command without a client is killed once it has printed more than 1 MiB', async (t) => {
  for (const [bytes, code] of [
    [1024 * 1024, 0],
    [1024 * 1024 + 1, 137],
  ] as const) {
    const process = fakeProcess();
    const stdout = new PassThrough();
    const joined = joinExec(process as never, { error: new PassThrough(), stdout });
    await once(stdout.destroy(), 'close');
    process.stdout.write(Buffer.alloc(bytes));
    await nextTurn();
    process.end(0);
    t.equal(await joined, code);
  }
});

void t.test('endCommand discards unread input', async (t) => {
  const stdin = new PassThrough();
  await endCommand({ error: new PassThrough(), stdin }, '');
  t.ok(stdin.destroyed);
});

void t.test('attach leaves no listeners on a slow client, and disconnects one that stops reading', async (t) => {
  const clock = new TestClock();
  const stdout = new PassThrough({ highWaterMark: 1 });
  const listeners = new Set<OutputListener>();
  const process = { listeners, ended: new Promise(() => {}) };
  void joinAttach(process as never, { error: new PassThrough(), stdout }, { clock } as never);
  const send = () => [...listeners][0]?.('stdout', Buffer.from('text'));
  for (let i = 0; i < 5; i++) await Promise.all([send(), stdout.read()]);
  clock.advance(10_000);
  t.strictSame([stdout.listenerCount('close'), stdout.destroyed], [0, false]);
  const blocked = send();
  clock.advance(10_000);
  await blocked;
  t.ok(stdout.destroyed);
});
