import { createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { runProgram } from './run-program.ts';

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
