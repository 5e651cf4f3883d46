import { text } from 'node:stream/consumers';
import t from 'tap';
import { spawn } from './spawn.ts';

const failures = {
  ENOENT: () => spawn('/no/such/program'),
  ENOTDIR: () => spawn('/dev/null/program'),
  E2BIG: () => spawn('true', ['x'.repeat(4_000_000)]),
};

for (const [code, start] of Object.entries(failures)) {
  void t.test(`a start that fails with ${code} emits error and then close`, async (t) => {
    const child = start();
    const events: unknown[] = [];
    child.on('error', (error: NodeJS.ErrnoException) => events.push(error.code));
    const closed = new Promise((resolve) => child.on('close', () => resolve(events.push('close'))));
    t.equal(await text(child.stdout), '');
    await closed;
    t.strictSame(events, [code, 'close']);
    t.equal(child.pid, undefined);
    t.equal(child.kill(), false);
  });
}
