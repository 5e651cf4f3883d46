import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { makeFolderSync } from '../files/make-folder.ts';
import { connectUnix, listenUnix } from './unix-socket.ts';

const folder = mkdtempSync(join(tmpdir(), 'kuorum-unix-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));
const hasDescriptorPaths = existsSync('/proc/self/fd');

const cases = [
  { name: 'a short path', path: join(folder, 'short.sock') },
  { name: 'a path of more than 108 bytes', path: join(folder, 'long'.repeat(50), 'é.sock'), needsDescriptors: true },
];

for (const { name, path, needsDescriptors = false } of cases) {
  const skip = needsDescriptors && !hasDescriptorPaths && 'needs /proc/self/fd';
  void t.test(`unix sockets at ${name}`, { skip }, async (t) => {
    makeFolderSync(join(path, '..'));
    writeFileSync(path, 'left by a killed process');
    const server = createServer((client) => client.end('here'));
    const remove = await listenUnix(server, path);
    const [answer] = (await once(connectUnix(path), 'data')) as [Buffer];
    t.equal(answer.toString(), 'here');

    const next = createServer((client) => client.end('next'));
    const removeNext = await listenUnix(next, path);
    remove();
    server.close();
    const [second] = (await once(connectUnix(path), 'data')) as [Buffer];
    t.equal(second.toString(), 'next', 'the cleanup of the old server leaves the new socket alone');
    removeNext();
    next.close();
    t.notOk(existsSync(path));
    const [error] = (await once(connectUnix(path), 'error')) as [NodeJS.ErrnoException];
    t.equal(error.code, 'ENOENT');
  });
}

void t.test('connectUnix reports a missing folder as an error of the socket', async (t) => {
  const [error] = (await once(connectUnix(join(folder, 'gone'.repeat(50), 'x.sock')), 'error')) as [Error];
  t.match(error.message, hasDescriptorPaths ? /ENOENT/ : /longer than/);
});
