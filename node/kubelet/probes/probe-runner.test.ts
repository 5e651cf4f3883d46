import { createServer } from 'node:http';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';
import t from 'tap';
import type { Probe } from '../../../api/types/core-v1.ts';
import { hasIpv6Loopback } from '../../../base/testing/ipv6.ts';
import { systemClock } from '../../../base/clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { GrpcError, grpcCode, type GrpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import { runHook } from '../containers/lifecycle-hooks.ts';
import { ProbeManager } from './probe-manager.ts';
import { realProbeRunner } from './probe-runner.ts';
import type { ProbeOutcome } from './probe-outcome.ts';

const cri = {} as CriClient;
const target = { pod: {}, container: { name: 'c' }, containerId: 'id', podIp: '127.0.0.1' };
const brokenHeader = { port: 1, httpHeaders: [{ name: 'X', value: 'a\nb' }] };

void t.test('realProbeRunner returns a failure if a probe cannot run', async (t) => {
  const noPort = 'port "http" not found';
  const cases: [name: string, probe: Probe, wanted: object][] = [
    ['an unknown port name, TCP', { tcpSocket: { port: 'http' } }, { output: noPort, isError: true }],
    ['an unknown port name, HTTP', { httpGet: { port: 'http' } }, { output: noPort, isError: true }],
    ['a header that contains a newline', { httpGet: brokenHeader }, { output: /header/, isError: false }],
  ];
  for (const [name, probe, wanted] of cases) {
    t.match(await realProbeRunner(cri)(probe, target, 'liveness'), { success: false, ...wanted }, name);
  }
});

void t.test('an HTTP probe escapes its path, and ignores a host in it', async (t) => {
  const paths: (string | undefined)[] = [];
  const server = createServer(({ url }, response) => {
    paths.push(url);
    response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const wanted = {
    '/shut down/é?a=%20': '/shut%20down/%C3%A9?a=%20',
    healthz: '/healthz',
    '': '/',
    '/a#b': '/a',
    '/{a}|"b"^?c={d}': '/%7Ba%7D%7C%22b%22%5E?c={d}',
    '/100%/a%2Fb': '/100%25/a%2Fb',
    '?a': '/?a',
    'http://localhost:8080/a?b': '/a?b',
    '//a/b': '/b',
    '/a?b=http://c//d': '/a?b=http://c//d',
  };
  for (const path of Object.keys(wanted)) {
    t.match(await realProbeRunner(cri)({ httpGet: { port, path } }, target, 'liveness'), { success: true });
  }
  t.strictSame(paths, Object.values(wanted));
});

void t.test('an HTTP probe fails if the server switches protocols', async (t) => {
  const answer = 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
  const server = createTcpServer((socket) => socket.once('data', () => socket.write(answer)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const outcome = await realProbeRunner(cri)({ httpGet: { port }, timeoutSeconds: 60 }, target, 'liveness');
  t.match(outcome, { success: false, output: /statuscode: 101/ });
});

void t.test('probes reach pods by IPv6', { skip: !hasIpv6Loopback && 'this machine has no ::1' }, async (t) => {
  const server = createServer((_request, response) => void response.end());
  await new Promise<void>((resolve) => server.listen(0, '::1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const pod = { ...target, podIp: '::1' };
  for (const probe of [{ httpGet: { port } }, { tcpSocket: { port } }]) {
    t.match(await realProbeRunner(cri)(probe, pod, 'readiness'), { success: true });
  }
  server.close();
  const failed = await realProbeRunner(cri)({ tcpSocket: { port } }, pod, 'readiness');
  t.match(failed.output, `dial tcp [::1]:${port}: `);
});

void t.test('an unreachable runtime does not count as a failed probe, but a command timeout does', async (t) => {
  const away = (code: GrpcCode): CriClient =>
    ({ call: () => Promise.reject(new GrpcError(code, 'no')) }) as unknown as CriClient;
  const probe = { exec: { command: ['true'] } };
  t.match(await realProbeRunner(away(grpcCode.unavailable))(probe, target, 'liveness'), { isError: true });
  t.strictSame(await realProbeRunner(away(grpcCode.deadlineExceeded))(probe, target, 'liveness'), {
    success: false,
    output: 'command timed out: "true" timed out after 1s',
  });
});

void t.test('ProbeManager continues after an error of the runner', async (t) => {
  const outcomes: ProbeOutcome[] = [];
  const probes = new ProbeManager({
    clock: { ...systemClock, after: (_delayMs, action) => systemClock.after(1, action) },
    run: () => Promise.reject(new Error('no')),
    changed: () => t.fail('the probe result must not change'),
    failed: (_target, _kind, outcome) => outcomes.push(outcome),
  });
  t.teardown(() => probes.stop());
  const livenessProbe = { exec: {}, failureThreshold: 1 };
  probes.watch({ ...target, container: { name: 'c', livenessProbe } }, 0);
  await eventually('the container was probed again', () => outcomes.length > 1);
  t.hasStrict(outcomes[0], { output: 'no', isError: true });
  t.ok(probes.results('id').live);
});

void t.test('runHook reports why a hook cannot run, and never calls simulated containers', async (t) => {
  const hook = { httpGet: brokenHeader };
  t.match(await runHook(hook, target, { cri, clock: systemClock, isSimulated: () => false }), /header/);
  t.equal(await runHook(hook, target, { cri, clock: systemClock, isSimulated: () => true }), undefined);
});

void t.test('an HTTP probe accepts the irregular responses that Go’s client accepts', async (t) => {
  let answer = '';
  let asked = '';
  const server = createTcpServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (request) => {
      asked = request.toString();
      socket.end(answer);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const httpHeaders = [
    ['x-a', '1'],
    ['X-A', 'é€'],
    ['accept', ''],
    ['host', 'example.test'],
  ].map(([name = '', value = '']) => ({ name, value }));
  const answers = {
    'plain newlines': 'HTTP/1.1 200 OK\nContent-Length: 2\n\nok',
    'long headers': `HTTP/1.1 200 OK\r\nX: ${'0'.repeat(20_000)}\r\n\r\n`,
    'no reason phrase and no Content-Length': 'HTTP/1.0 200\n\nok',
    'more body than announced': 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok\n',
    'both Content-Length and chunked encoding':
      'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
    'two equal lengths': 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nX: y\r\ncontent-length:  2\r\n\r\nok',
    'equal lengths after 103 Early Hints':
      'HTTP/1.1 103 Early Hints\n\nHTTP/1.1 200 OK\nContent-Length: 0\nContent-Length: 0\n\n',
    'a long body that breaks off': `HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n${'0'.repeat(20_000)}`,
    'a long body': `HTTP/1.1 200 OK\r\n\r\n${'0'.repeat(200_000)}`,
  };
  for (const [name, text] of Object.entries(answers)) {
    answer = text;
    const outcome = await realProbeRunner(cri)(
      { httpGet: { port, httpHeaders }, timeoutSeconds: 30 },
      target,
      'liveness',
    );
    t.strictSame(outcome, { success: true, output: '' }, name);
  }
  const headers = ['Connection: close', 'Host: example.test', 'User-Agent: kube-probe/1.37', 'X-A: 1', 'X-A: é€'];
  t.strictSame(asked.trim().split('\r\n').slice(1).sort(), headers);
});

void t.test('an HTTP probe fails on an incomplete response, but a lifecycle hook does not', async (t) => {
  const head = 'HTTP/1.1 200 OK\r\n';
  const cases: [name: string, answer: string, ends: boolean, output: RegExp][] = [
    [
      'stalls before Content-Length is reached',
      `${head}Content-Length: 5\r\n\r\nok`,
      false,
      /context deadline exceeded$/,
    ],
    [
      'stalls within its chunks',
      `${head}Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n`,
      false,
      /context deadline exceeded$/,
    ],
    ['stalls without a length', `${head}\r\nok`, false, /context deadline exceeded$/],
    ['two different lengths', `${head}Content-Length: 2\r\nContent-Length: 3\r\n\r\nok!`, true, /Content-Length/],
    ['breaks off', `${head}Content-Length: 5\r\n\r\nok`, true, /unexpected EOF$/],
  ];
  const results = cases.map(async ([name, answer, ends, output]) => {
    const server = createTcpServer((socket) => {
      socket.on('error', () => {}).once('data', () => (ends ? socket.end(answer) : socket.write(answer)));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.teardown(() => server.close());
    const httpGet = { port: (server.address() as AddressInfo).port };
    const outcome = await realProbeRunner(cri)({ httpGet, timeoutSeconds: ends ? 30 : 1 }, target, 'liveness');
    t.hasStrict(outcome, { success: false }, name);
    t.match(outcome.output, output, name);
    if (name === 'breaks off')
      t.equal(await runHook({ httpGet }, target, { cri, clock: systemClock, isSimulated: () => false }), undefined);
  });
  await Promise.all(results);
});

void t.test('an exec probe expands $(NAME) only from literal env values, not from valueFrom', async (t) => {
  const call = (_: string, { cmd }: { cmd: string[] }) =>
    Promise.resolve({ exitCode: 1, stdout: Buffer.from(cmd.join('|')), stderr: Buffer.alloc(0) });
  const container = {
    name: 'c',
    env: [
      { name: 'A', value: 'a' },
      { name: 'B', valueFrom: {} },
    ],
  };
  const probe = { exec: { command: ['$(A)', '$(B)', '$(date)', '$$(A)'] } };
  const { output } = await realProbeRunner({ call } as unknown as CriClient)(
    probe,
    { ...target, container },
    'liveness',
  );
  t.equal(output, 'a||$(date)|$(A)');
});

void t.test('a redirect to another host is a success with a warning', async (t) => {
  const server = createServer((_, response) => response.writeHead(302, { location: 'http://127.0.0.2/' }).end('moved'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const probe = { httpGet: { port: (server.address() as AddressInfo).port }, timeoutSeconds: 30 };
  t.strictSame(await realProbeRunner(cri)(probe, target, 'liveness'), {
    success: true,
    output: 'Probe terminated redirects, Response body: moved',
  });
});

void t.test('an HTTP probe decodes a character that spans two chunks', async (t) => {
  const server = createServer((_, response) => {
    response.writeHead(300);
    for (const byte of Buffer.from('é日😀')) response.write(Buffer.of(byte));
    response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const { output } = await realProbeRunner(cri)({ httpGet: { port }, timeoutSeconds: 30 }, target, 'liveness');
  t.equal(output, 'Probe terminated redirects, Response body: é日😀');
});
