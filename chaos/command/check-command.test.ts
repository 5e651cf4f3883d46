import { createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import t from 'tap';
import { checkCommand } from './check-command.ts';
import { eventually } from '../../testing/eventually.ts';
import { runProgram } from './run-program.ts';

void t.test('checkCommand() reports why a program cannot be started', async (t) => {
  t.chdir(t.testdir({ folder: {} }));
  writeFileSync('plain', '#!/bin/sh\n');
  for (const [name, text] of Object.entries({ good: '#!/bin/sh\n', crlf: '#!/bin/sh\r\n', odd: '#!/no/such -u\n' }))
    writeFileSync(name, text, { mode: 0o755 });
  for (const command of [[], ['sh'], ['./good'], [process.execPath]]) t.doesNotThrow(() => checkCommand(command));
  for (const [program, message] of Object.entries({
    './plain': './plain is not executable. Run: chmod +x ./plain',
    good: 'good is not in PATH. For the file in this folder, write ./good',
    absent: /^absent is not in PATH$/,
    './absent': './absent does not exist',
    './folder': './folder is not a file',
    './crlf': './crlf has Windows line ends',
    './odd': './odd needs the interpreter /no/such, which does not exist',
  }))
    t.throws(() => checkCommand([program]), { message });
});

void t.test(
  'runProgram() kills a descendant that ignores SIGTERM',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const script = `process.on('SIGTERM', () => {}); net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1')`;
    const abort = new AbortController();
    const options = { env: process.env, input: 'ignore', signal: abort.signal, onLine() {} } as const;
    const ended = runProgram(['sh', '-c', '"$0" -e "$1"; true', process.execPath, script], options);
    const [socket] = (await once(server, 'connection')) as [Socket];
    server.close();
    t.teardown(() => socket.destroy());
    abort.abort();
    t.equal(await ended, 143);
    await eventually('the end of the descendant', () => socket.closed, 10_000);
  },
);
