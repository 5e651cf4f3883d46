import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import type { Test } from 'tap';
import type { LifecycleHandler } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import type { CriClient } from '../../cri/client.ts';
import { runHook } from './lifecycle-hooks.ts';
import { realProbeRunner } from '../probes/probe-runner.ts';

const target = { pod: {}, container: { name: 'c' }, containerId: 'id', podIp: '127.0.0.1' };
const run = (hook: LifecycleHandler, cri = {} as CriClient): Promise<string | undefined> =>
  runHook(hook, target, { cri, clock: systemClock, isSimulated: () => false });

/** Responds with the status code in the path; `/to/…` redirects to the rest of the path. */
async function serverOf(t: Test): Promise<{ port: number; requests: IncomingMessage[] }> {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    const { url = '' } = request;
    if (url.startsWith('/to/')) response.writeHead(302, { location: url.slice(4) }).end();
    else response.writeHead(Number(url.slice(1)) || 200).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return { port: (server.address() as AddressInfo).port, requests };
}

void t.test('an HTTP hook succeeds with any status code, and fails for an unknown port name', async (t) => {
  const { port, requests } = await serverOf(t);
  for (const path of ['200', '404', '500']) t.equal(await run({ httpGet: { port, path } }), undefined, path);
  t.equal(requests[0]?.headers['user-agent'], 'kube-lifecycle/1.37');
  t.match(await run({ httpGet: { port: 'none' } }), /none/);
});

void t.test('an HTTPS hook falls back to plain HTTP, without its Authorization header', async (t) => {
  const { port, requests } = await serverOf(t);
  const httpHeaders = [
    { name: 'Authorization', value: 'secret' },
    { name: 'X', value: 'y' },
  ];
  t.equal(await run({ httpGet: { port, scheme: 'HTTPS', httpHeaders } }), undefined);
  t.equal(requests.length, 1);
  t.hasStrict(requests[0]?.headers, { x: 'y', authorization: undefined });
});

void t.test('hooks and probes follow redirects to the same host', async (t) => {
  const { port, requests } = await serverOf(t);
  const probe = (path: string) => realProbeRunner({} as CriClient)({ httpGet: { port, path } }, target, 'liveness');
  t.match(await probe('/to//204'), { success: true });
  t.hasStrict(await probe('/to//503'), { success: false, output: 'HTTP probe failed with statuscode: 503' });
  t.match(await probe('/to/http://other.example/503'), { success: true }, 'a redirect to another host is not followed');
  t.equal(requests.length, 5);
  t.match(await probe('/to/'), { success: true }, 'an empty Location is not followed');
  t.equal(requests.length, 6);
  t.equal(await run({ httpGet: { port, path: '/to//503' } }), undefined);
});

void t.test('an exec hook has no time limit', async (t) => {
  const calls: unknown[][] = [];
  const answer = { exitCode: 3, stdout: Buffer.of(), stderr: Buffer.from('no') };
  const cri = { call: (...args: unknown[]) => calls.push(args) && Promise.resolve(answer) } as unknown as CriClient;
  t.equal(await run({ exec: { command: ['true'] } }, cri), 'exited with 3: no');
  t.hasStrict(calls, [['ExecSync', { timeout: 0 }, { timeoutMs: Infinity }]]);
});

void t.test('a TCP hook fails as an invalid handler, as in Kubernetes', async (t) => {
  t.match(await run({ tcpSocket: { port: 1 } }), /invalid handler/);
});

void t.test('an HTTPS probe of a plain HTTP server fails, and names the cause', async (t) => {
  const { port } = await serverOf(t);
  const probe = { httpGet: { port, scheme: 'HTTPS' as const }, timeoutSeconds: 30 };
  t.hasStrict(await realProbeRunner({} as CriClient)(probe, target, 'liveness'), {
    success: false,
    output: `Get "https://127.0.0.1:${port}/": http: server gave HTTP response to HTTPS client`,
  });
});
