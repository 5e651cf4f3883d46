import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';
import { createCriClient, type CriClient } from '../cri/client.ts';
import { containerEventType, containerState, sandboxState } from '../cri/types.ts';
import type { ContainerConfig, ContainerStatus, PodSandboxConfig } from '../cri/types.ts';
import { startEmbeddedRuntime } from './server.ts';

const sandboxConfig = (name: string, logDirectory: string, annotations = {}): PodSandboxConfig => ({
  metadata: { name, uid: `uid-${name}`, namespace: 'default', attempt: 0 },
  hostname: name,
  logDirectory,
  labels: { 'io.kubernetes.pod.name': name },
  annotations,
});
const containerConfig = (name: string, command: string[]): ContainerConfig => ({
  metadata: { name, attempt: 0 },
  image: { image: 'busybox' },
  command,
  labels: { 'io.kubernetes.container.name': name },
  annotations: {},
  logPath: `${name}/0.log`,
});

async function runtimeIn(test: { teardown(action: () => Promise<void>): void }, podCidr?: string) {
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-cri-'));
  let server = await startEmbeddedRuntime({ dataDir, podCidr, log: silentLog });
  let client = createCriClient(server.endpoint);
  test.teardown(async () => {
    client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  return {
    dataDir,
    get client() {
      return client;
    },
    async restart() {
      client.close();
      await server.close();
      server = await startEmbeddedRuntime({ dataDir, podCidr, log: silentLog });
      client = createCriClient(server.endpoint);
    },
  };
}

async function start(client: CriClient, sandbox: PodSandboxConfig, config: ContainerConfig) {
  const { podSandboxId } = await client.call('RunPodSandbox', { config: sandbox });
  await client.call('PullImage', { image: config.image, sandboxConfig: sandbox });
  const { containerId } = await client.call('CreateContainer', { podSandboxId, config, sandboxConfig: sandbox });
  await client.call('StartContainer', { containerId });
  return { podSandboxId, containerId };
}

async function statusOf(client: CriClient, containerId: string): Promise<ContainerStatus> {
  return (await client.call('ContainerStatus', { containerId })).status;
}

void t.test('Version and Status describe the runtime and its health', async (t) => {
  const { client } = await runtimeIn(t);
  const version = await client.call('Version', {});
  t.match(version, { runtimeName: 'kuorum-embedded', runtimeVersion: /simulated/, runtimeApiVersion: 'v1' });
  const networkReady = async (): Promise<boolean | undefined> =>
    (await client.call('Status', {})).status.conditions.find(({ type }) => type === 'NetworkReady')?.status;
  t.equal(await networkReady(), false, 'the network is not ready without a pod CIDR');
  await client.call('UpdateRuntimeConfig', { runtimeConfig: { networkConfig: { podCidr: '10.1.2.0/24' } } });
  t.equal(await networkReady(), true);
});

void t.test('unsupported CRI methods fail with Unimplemented', async (t) => {
  const { client } = await runtimeIn(t);
  await t.rejects(client.call('ExecSync', { containerId: 'x', cmd: ['true'], timeout: 1 }), {
    code: grpcCode.unimplemented,
    message: 'exec is not supported, as the embedded runtime simulates containers and runs nothing',
  });
});

void t.test('a container that waits for stdin exits soon after an Attach call, which itself fails', async (t) => {
  const { client, dataDir } = await runtimeIn(t, '10.1.2.0/29');
  const config = { ...containerConfig('c', []), stdin: true };
  const { containerId } = await start(client, sandboxConfig('a', join(dataDir, 'logs')), config);
  const attach = { containerId, tty: false, stdin: true, stdout: true, stderr: true };
  const attachedAtMs = systemClock.nowMs();
  await t.rejects(client.call('Attach', attach), { code: grpcCode.unimplemented, message: /^attach is not supported/ });
  await eventually('it ended', async () => (await statusOf(client, containerId)).state === containerState.exited);
  const { exitCode, finishedAt } = await statusOf(client, containerId);
  t.equal(exitCode, 0);
  t.ok(finishedAt / 1e6 - attachedAtMs > 999, 'it ends a second or more after the attach');
});

void t.test('a container is created, runs, prints, stops on SIGTERM and is removed', async (t) => {
  const { client, dataDir } = await runtimeIn(t, '10.1.2.0/29');
  const logs = join(dataDir, 'logs');
  const { podSandboxId, containerId } = await start(
    client,
    sandboxConfig('a', logs),
    containerConfig('c', ['sh', '-c', 'echo hello; sleep 1h']),
  );
  const running = await statusOf(client, containerId);
  t.hasStrict(running, { state: containerState.running, image: { image: 'docker.io/library/busybox:latest' } });
  t.ok(running.startedAt > 1.7e18, 'times are nanoseconds');
  const sandbox = await client.call('PodSandboxStatus', { podSandboxId });
  t.equal(sandbox.status.network?.ip, '10.1.2.2');
  const printed = (): Promise<string> => readFile(join(logs, 'c/0.log'), 'utf8').catch(() => '');
  await eventually('the container has written its log', async () => (await printed()) !== '');
  await client.call('StopContainer', { containerId, timeout: 30 });
  t.hasStrict(await statusOf(client, containerId), { state: containerState.exited, exitCode: 143, reason: 'Error' });
  t.match(await printed(), /^\S+Z stdout F hello\n$/);
  await client.call('RemovePodSandbox', { podSandboxId });
  t.strictSame((await client.call('ListContainers', {})).containers, []);
  await t.rejects(client.call('ContainerStatus', { containerId }), { code: grpcCode.notFound });
  await client.call('RemovePodSandbox', { podSandboxId });
});

void t.test('after the timeout, StopContainer kills a container that ignores SIGTERM', async (t) => {
  const { client, dataDir } = await runtimeIn(t, '10.1.2.0/24');
  const sandbox = sandboxConfig('a', dataDir, { 'kuorum.dev/simulate': 'term=ignore' });
  const { containerId } = await start(client, sandbox, containerConfig('c', ['server']));
  await client.call('StopContainer', { containerId, timeout: 0 });
  t.equal((await statusOf(client, containerId)).exitCode, 137);
});

void t.test('events report each change with the state of the whole pod', async (t) => {
  const { client, dataDir } = await runtimeIn(t, '10.1.2.0/24');
  const abort = new AbortController();
  const seen: [number, number | undefined][] = [];
  const reading = (async () => {
    for await (const event of client.events(abort.signal)) {
      const isContainer = event.containerId !== event.podSandboxStatus?.id;
      seen.push([event.containerEventType, isContainer ? event.containersStatuses?.[0]?.exitCode : undefined]);
      if (isContainer && event.containerEventType === containerEventType.stopped) break;
    }
  })();
  await client.call('Version', {}); // a round trip, so that the event stream is open before the next calls
  await start(client, sandboxConfig('a', dataDir), containerConfig('c', ['sh', '-c', 'exit 7']));
  await reading;
  abort.abort();
  const { created, started, stopped } = containerEventType;
  t.strictSame(seen, [
    [created, undefined],
    [started, undefined],
    [created, 0],
    [started, 0],
    [stopped, 7],
  ]);
});

void t.test('sandboxes and containers continue after a restart of the runtime', async (t) => {
  const runtime = await runtimeIn(t, '10.1.2.0/24');
  const sandbox = sandboxConfig('a', runtime.dataDir);
  const { podSandboxId, containerId } = await start(runtime.client, sandbox, containerConfig('c', ['sleep', '1h']));
  await runtime.restart();
  t.match(await statusOf(runtime.client, containerId), { state: containerState.running });
  const { items } = await runtime.client.call('ListPodSandbox', { filter: { state: { state: sandboxState.ready } } });
  t.strictSame(
    items.map(({ id }) => id),
    [podSandboxId],
  );
  const { podSandboxId: next } = await runtime.client.call('RunPodSandbox', { config: sandboxConfig('b', '') });
  const status = await runtime.client.call('PodSandboxStatus', { podSandboxId: next });
  t.equal(status.status.network?.ip, '10.1.2.3', 'the address of the first pod stays taken');
});

void t.test('when pod addresses run out, the error names the range', async (t) => {
  const { client } = await runtimeIn(t, '10.1.2.0/30');
  await client.call('RunPodSandbox', { config: sandboxConfig('a', '') });
  const error = await client.call('RunPodSandbox', { config: sandboxConfig('b', '') }).catch((e: unknown) => e);
  t.match(
    error,
    new GrpcError(grpcCode.unknown, 'failed to setup network for sandbox: no free address in 10.1.2.0/30'),
  );
});

void t.test('a pod gets an address of each family, and keeps both across a restart', async (t) => {
  const runtime = await runtimeIn(t, '10.9.1.0/24,fd00:9:1::/64');
  const ips = async (podSandboxId: string): Promise<unknown> =>
    (await runtime.client.call('PodSandboxStatus', { podSandboxId })).status.network;
  const run = async (name: string): Promise<string> =>
    (await runtime.client.call('RunPodSandbox', { config: sandboxConfig(name, '') })).podSandboxId;
  const first = await run('a');
  const wanted = { ip: '10.9.1.2', additionalIps: [{ ip: 'fd00:9:1::2' }] };
  t.match(await ips(first), wanted);
  await runtime.restart();
  t.match(await ips(first), wanted);
  t.hasStrict(await ips(await run('b')), { ip: '10.9.1.3', additionalIps: [{ ip: 'fd00:9:1::3' }] });
});

const needsProc = { skip: process.platform !== 'linux' && 'needs Linux' };

void t.test('the socket lies in the data folder even if its path is long', needsProc, async (t) => {
  const dataDir = join(t.testdir(), 'long'.repeat(30));
  const server = await startEmbeddedRuntime({ dataDir, log: silentLog });
  const client = createCriClient(server.endpoint);
  await t.resolves(client.call('Version', {}));
  t.ok(existsSync(join(dataDir, 'runtime.sock')), 'so deleting the folder also cleans up after a kill');
  client.close();
  await server.close();
  t.notOk(existsSync(join(dataDir, 'runtime.sock')));
});
