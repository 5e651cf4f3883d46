import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { ociMissing } from '../testing/busybox.ts';
import { NetworkDialer } from './network-dialer.ts';

const skip = ociMissing() ?? false;

/** A server that half-closes at once, reads the socket only after stdin has ended, and prints the byte count. */
const slowPod = `
const server = require('node:net').createServer({ allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
  server.close();
  socket.end().on('close', () => console.log(socket.bytesRead));
  process.stdin.resume().on('end', () => socket.resume());
});
server.listen(80, '127.0.0.1', () => console.error('ready'));
`;
/** Shrinks the kernel's TCP buffers, so that the last bytes stay queued in the dialer's relay process. */
const network = 'ip link set lo up && for m in r w; do echo 4096 4096 4096 > /proc/sys/net/ipv4/tcp_${m}mem; done';

void t.test('a slow pod receives all bytes after it has half-closed the connection', { skip }, async (t) => {
  const pod = spawn('unshare', ['--net', 'sh', '-c', `${network} && exec "$@"`, 'sh', process.execPath, '-e', slowPod]);
  t.teardown(() => void pod.kill());
  await once(pod.stderr, 'data');
  const dialer = await NetworkDialer.start(t.testdir(), `/proc/${pod.pid}/ns/net`);
  t.teardown(() => dialer.close());
  const client = await dialer.dial(80, '127.0.0.1');
  await once(client.resume().end(Buffer.alloc(30_000)), 'close');
  await sleep(200); // let the relay see the client close before the pod starts reading
  pod.stdin.end();
  t.equal(await text(pod.stdout), '30000\n');
});
