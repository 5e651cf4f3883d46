import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import t from 'tap';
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

void t.test('exec and attach end if the client has disconnected before they begin', async (t) => {
  const error = new PassThrough().destroy();
  await once(error, 'close');
  let kill = (): void => {};
  const exitCode = new Promise((resolve) => (kill = () => resolve(137)));
  const process = { exitCode, kill, stdout: Readable.from([]), stderr: Readable.from([]) };
  t.equal(await joinExec(process as never, { error }), 137);
  const listeners = new Set();
  await joinAttach({ listeners, ended: new Promise(() => {}) } as never, { error }, {} as never);
  t.equal(listeners.size, 0);
});

void t.test('endCommand discards unread input', async (t) => {
  const stdin = new PassThrough();
  await endCommand({ error: new PassThrough(), stdin }, '');
  t.ok(stdin.destroyed);
});
