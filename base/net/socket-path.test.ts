import { join } from 'node:path';
import t from 'tap';
import { socketPathFor } from './socket-path.ts';

void t.test('a Unix socket path stays within the length limit, even with a long TMPDIR', (t) => {
  const { TMPDIR } = process.env;
  t.teardown(() => {
    if (TMPDIR === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = TMPDIR;
  });
  const long = join('/tmp', 'x'.repeat(120));
  t.equal(socketPathFor('/run/a.sock'), '/run/a.sock');
  process.env['TMPDIR'] = '/short';
  t.match(socketPathFor(join(long, 'a.sock')), /^\/short\/kuorum-\w{16}\.sock$/);
  process.env['TMPDIR'] = long;
  t.match(socketPathFor(join(long, 'a.sock')), /^\/tmp\/kuorum-\w{16}\.sock$/);
  t.not(socketPathFor(join(long, 'a.sock')), socketPathFor(join(long, 'b.sock')));
  t.end();
});
