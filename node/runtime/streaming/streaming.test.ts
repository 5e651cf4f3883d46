import { constants, createDeflate } from 'node:zlib';
import { once } from 'node:events';
import t from 'tap';
import { WebSocket } from 'ws';
import { SpdyClient } from '../../../apiserver/streams/spdy-client.ts';
import { channel } from '../../../base/http/channel-socket.ts';
import { dialUpgrade } from '../../../base/http/upgrade-tunnel.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ociMissing } from '../testing/busybox.ts';
import { containerOf, podNamed, startContainer, testRuntime } from '../testing/runtime.ts';
import { SpdyHeaderReader, spdyDictionary } from './spdy-headers.ts';

const skip = ociMissing() ?? false;

void t.test('headers compressed with the SPDY dictionary are decoded', async (t) => {
  const deflate = createDeflate({ dictionary: spdyDictionary, flush: constants.Z_SYNC_FLUSH });
  const reader = new SpdyHeaderReader();
  t.teardown(() => reader.close());
  for (const value of ['stdin', 'stdout']) {
    const block = Buffer.alloc(4 + 4 + 10 + 4 + value.length);
    block.writeUInt32BE(1, 0);
    block.writeUInt32BE(10, 4);
    block.write('Streamtype', 8);
    block.writeUInt32BE(value.length, 18);
    block.write(value, 22);
    const packed = new Promise<Buffer>((resolve) => deflate.once('data', resolve));
    deflate.write(block);
    t.strictSame([...(await reader.read(await packed))], [['streamtype', value]]);
  }
  t.equal(spdyDictionary.length, 1423);
  await t.rejects(reader.read(Buffer.from('nonsense')));
});

/** Connects as a SPDY client. `heard` collects each stream's data, and `over` the names of the ended streams. */
async function connect(url: string, protocol: string) {
  const headers = { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocol };
  const answer = await dialUpgrade({ url: new URL(url), method: 'POST', headers, timeoutMs: 30_000 });
  if (answer.kind === 'answered') throw new Error(`HTTP ${answer.code}`);
  const spdy = new SpdyClient(answer.socket, answer.head);
  const heard: Record<string, string> = {};
  const over = new Set<string>();
  return {
    heard,
    over,
    close: () => answer.socket.destroy(),
    end: () => answer.socket.end(),
    open(name: string, more: Record<string, string> = {}) {
      heard[name] = '';
      const data = (chunk: Buffer): void => void (heard[name] += chunk.toString());
      return spdy.open({ streamtype: name, ...more }, { data, end: () => over.add(name) });
    },
  };
}
const command = 'v4.channel.k8s.io';

void t.test('clients connect to processes and ports of containers', { skip, timeout: 200_000 }, async (t) => {
  const node = await testRuntime(t);
  const script = 'httpd -p 127.0.0.1:8080 -h /etc; while read -r line; do echo "got $line"; done; echo over; exit 0';
  const pod = podNamed('streams', node.logs);
  const { podSandboxId, containerId } = await startContainer(
    node.client,
    pod,
    containerOf(script, { stdin: true, stdinOnce: true }),
  );
  const exec = (cmd: string[], asked = {}) =>
    node.client.call('Exec', { containerId, cmd, stdin: true, stdout: true, stderr: true, tty: false, ...asked });

  await t.test('exec carries input, output and the exit code', async (t) => {
    const { url } = await exec(['sh', '-c', 'cat; echo oops >&2; exit 3']);
    const client = await connect(url, command);
    client.open('error');
    const stdin = client.open('stdin');
    client.open('stdout');
    client.open('stderr');
    stdin.write(Buffer.from('typed'));
    stdin.end();
    await eventually('the session ends', () => client.over.has('error'));
    t.hasStrict(client.heard, { stdout: 'typed', stderr: 'oops\n' });
    t.hasStrict(JSON.parse(client.heard['error'] ?? ''), {
      reason: 'NonZeroExitCode',
      details: { causes: [{ message: '3' }] },
    });
    await t.rejects(connect(url, command), { message: 'HTTP 404' }, 'a streaming URL works only once');
  });

  await t.test('the terminal of exec gets the client’s size, and follows resizes', async (t) => {
    // the command itself polls the size, because a second process could take the tty as its controlling terminal
    const script = 'for size; do until [ "$(stty size 2>/dev/null)" = "$size" ]; do sleep 0.05; done; echo $size; done';
    const { url } = await exec(['sh', '-c', script, 'sh', '33 101', '24 80'], { tty: true, stderr: false });
    const client = await connect(url, command);
    for (const name of ['error', 'stdin', 'stdout']) client.open(name);
    const resize = client.open('resize');
    for (const [Width, Height] of [
      [101, 33],
      [80, 24],
    ]) {
      resize.write(Buffer.from(`${JSON.stringify({ Width, Height })}\n`));
      const isHeard = (): boolean => client.heard['stdout']?.endsWith(`${Height} ${Width}\r\n`) ?? false;
      await eventually('the command has read the size', isHeard);
    }
    await eventually('the session ends', () => client.over.has('error'));
    t.match(client.heard['error'], 'Success');
  });

  await t.test('exec sets TERM only with a terminal', async (t) => {
    for (const tty of [true, false]) {
      const { url } = await exec(['sh', '-c', 'echo "[$TERM]"'], { tty, stdin: false, stderr: false });
      const client = await connect(url, command);
      for (const name of ['error', 'stdout', ...(tty ? ['resize'] : [])]) client.open(name);
      await eventually('the session ends', () => client.over.has('error'));
      t.equal(client.heard['stdout']?.trim(), tty ? '[xterm]' : '[]');
    }
  });

  await t.test('exec works the same over a WebSocket', async (t) => {
    // until the client has sent a terminal size, busybox's `stty size` succeeds but prints nothing
    const script = 'until [ "$(stty size 2>/dev/null)" ]; do sleep 0.1; done; stty size; cat; exit 3';
    const { url } = await exec(['sh', '-c', script], { tty: true, stderr: false });
    const socket = new WebSocket(url.replace('http', 'ws'), ['v5.channel.k8s.io', 'v4.channel.k8s.io']);
    const heard = ['', '', '', ''];
    socket.on('message', (message: Buffer) => {
      const number = message[0] ?? 0;
      heard[number] = (heard[number] ?? '') + message.toString('utf8', 1);
    });
    await once(socket, 'open');
    t.equal(socket.protocol, 'v5.channel.k8s.io');
    socket.send(Buffer.from('\x04{"Width":101,"Height":33}'));
    socket.send(Buffer.from('\x00typed\n\x04'));
    await once(socket, 'close');
    t.match(heard[channel.stdout], /\d+ \d+\r\n[^]*typed\r\n/);
    t.match(heard[channel.error], /"reason":"NonZeroExitCode"/);

    const piped = await exec(['sh', '-c', 'cat; echo oops >&2']);
    const other = new WebSocket(piped.url.replace('http', 'ws'), ['v5.channel.k8s.io']);
    const text: string[] = [];
    other.on('message', (message: Buffer) => text.push(`${message[0]} ${message.toString('utf8', 1)}`));
    await once(other, 'open');
    other.send(Buffer.from('\x00input'));
    other.send(Buffer.from([channel.close, channel.stdin]));
    await once(other, 'close');
    t.strictSame(text.filter((line) => line.length > 2).toSorted(), [
      '1 input',
      '2 oops\n',
      '3 {"metadata":{},"status":"Success"}',
    ]);
    const plainly = 'command terminated with non-zero exit code: exit status 1';
    for (const [protocol, failure] of [
      ['v4.base64.channel.k8s.io', /"reason":"NonZeroExitCode"/],
      ['channel.k8s.io', plainly],
      ['base64.channel.k8s.io', plainly],
      ['', plainly],
    ] as const) {
      const isText = protocol.includes('base64');
      const { url } = await exec(['sh', '-c', 'head -n 1; exit 1']);
      const old = new WebSocket(url.replace('http', 'ws'), protocol === '' ? [] : [protocol]);
      const heard = ['', '', '', ''];
      old.on('message', (message: Buffer) => {
        const data = message.toString('utf8', 1);
        heard[Number(message[0]) % 48] += isText ? Buffer.from(data, 'base64').toString() : data;
      });
      await once(old, 'open');
      old.send(isText ? `0${Buffer.from('typed\n').toString('base64')}` : Buffer.from('\x00typed\n'));
      await once(old, 'close');
      t.match(heard, ['', 'typed\n', '', failure], `protocol "${protocol}"`);
    }
    const refused = new WebSocket((await exec(['true'])).url.replace('http', 'ws'), ['soap']);
    const [error] = (await once(refused, 'error')) as [Error];
    t.match(error.message, /400/);
  });

  await t.test('port-forward reaches ports that only the pod itself can reach', async (t) => {
    const { url } = await node.client.call('PortForward', { podSandboxId, port: [8080] });
    const client = await connect(url, 'portforward.k8s.io');
    t.teardown(() => client.close());
    client.open('error', { port: '8080', requestid: '0' });
    const data = client.open('data', { port: '8080', requestid: '0' });
    data.write(Buffer.from('GET /group HTTP/1.0\r\n\r\n'));
    await eventually('the reply arrives', () => client.over.has('data'));
    t.match(client.heard['data'], 'staff:x:50:app');
    client.open('error', { port: '1', requestid: '1' });
    client.open('data', { port: '1', requestid: '1' });
    await eventually('the error is reported', () => (client.heard['error'] ?? '') !== '');
    t.match(client.heard['error'], /error forwarding port 1 .*ECONNREFUSED/);
  });

  await t.test('port-forward speaks the older WebSocket protocol, with two channels for each port', async (t) => {
    const { url } = await node.client.call('PortForward', { podSandboxId, port: [1, 8080] });
    const socket = new WebSocket(url, command);
    const heard = ['', '', '', ''];
    socket.on('message', (message: Buffer) => (heard[message[0] ?? 0] += message.toString('latin1', 1)));
    await once(socket, 'open');
    socket.send(Buffer.from('\x02GET /group HTTP/1.0\r\n\r\n'));
    await once(socket, 'close');
    t.strictSame([heard[0], heard[3]], ['\x01\x00', '\x90\x1f']);
    t.match(heard[1], /error forwarding port 1 .*ECONNREFUSED/);
    t.match(heard[2], /^..HTTP.*staff:x:50:app/s);
  });

  await t.test('port-forward delivers the input of a client that closes at once', async (t) => {
    const listen = 'nc -l -p 7000 -e sh -c "cat > /dev/shm/got" < /dev/null > /dev/null 2>&1 &';
    const run = async (line: string): Promise<string> =>
      String(
        Buffer.from((await node.client.call('ExecSync', { containerId, cmd: ['sh', '-c', line], timeout: 60 })).stdout),
      );
    const startServer = async (): Promise<void> => {
      await run(listen);
      await eventually('the server listens', async () => (await run('netstat -ltn')).includes(':7000 '));
    };
    await startServer();
    const { url } = await node.client.call('PortForward', { podSandboxId, port: [7000] });
    const socket = new WebSocket(url, command);
    await once(socket, 'open');
    socket.send(Buffer.from('\0last words'));
    socket.close();
    await eventually('the input arrives', async () => (await run('cat /dev/shm/got')) === 'last words');

    await startServer();
    const spdy = await connect(
      (await node.client.call('PortForward', { podSandboxId, port: [] })).url,
      'portforward.k8s.io',
    );
    spdy.open('error', { port: '7000', requestid: '0' });
    spdy.open('data', { port: '7000', requestid: '0' }).write(Buffer.from('over SPDY'));
    spdy.end();
    await eventually('the input arrives over SPDY', async () => (await run('cat /dev/shm/got')) === 'over SPDY');
    t.pass();
  });

  await t.test('a container with a terminal keeps its stdin for the next client, even with stdinOnce', async () => {
    const config = containerOf('while read -r line; do echo "got $line"; done', {
      stdin: true,
      stdinOnce: true,
      tty: true,
    });
    const other = await startContainer(node.client, podNamed('terminal', ''), config);
    const asked = { containerId: other.containerId, stdin: true, stdout: true, stderr: false, tty: true };
    for (const word of ['first', 'second']) {
      const client = await connect((await node.client.call('Attach', asked)).url, command);
      for (const name of ['error', 'stdout', 'resize']) client.open(name);
      const stdin = client.open('stdin');
      stdin.write(Buffer.from(`${word}\n`));
      await eventually('the reply arrives', () => client.heard['stdout']?.includes(`got ${word}`) === true);
      stdin.end();
      await eventually('the session ends', () => client.over.has('error'));
    }
  });

  await t.test('without stdinOnce, attach ends as soon as the client closes its input', async () => {
    const other = await startContainer(
      node.client,
      { ...pod, metadata: { ...pod.metadata, name: 'open', uid: 'open' } },
      containerOf('cat', { stdin: true }),
    );
    const asked = { containerId: other.containerId, stdin: true, stdout: true, stderr: false, tty: false };
    const client = await connect((await node.client.call('Attach', asked)).url, command);
    client.open('error');
    const stdin = client.open('stdin');
    client.open('stdout');
    stdin.write(Buffer.from('a\n'));
    await eventually('the reply arrives', () => client.heard['stdout'] === 'a\n');
    stdin.end();
    await eventually('the session ends', () => client.over.has('error'));
  });

  await t.test(
    'attach connects to the init process, whose stdin closes when the client closes its input',
    async (t) => {
      const { url } = await node.client.call('Attach', {
        containerId,
        stdin: true,
        stdout: true,
        stderr: true,
        tty: false,
      });
      const client = await connect(url, command);
      client.open('error');
      const stdin = client.open('stdin');
      client.open('stdout');
      client.open('stderr');
      stdin.write(Buffer.from('a\nb\n'));
      await eventually('the reply arrives', () => client.heard['stdout'] === 'got a\ngot b\n');
      stdin.end();
      await eventually('the session ends', () => client.over.has('error'));
      t.equal(client.heard['stdout'], 'got a\ngot b\nover\n');
    },
  );
});
