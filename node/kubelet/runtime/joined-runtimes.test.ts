import { once } from 'node:events';
import t from 'tap';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import { halvesOf } from '../../cri/pod-addresses.ts';
import type { ContainerEvent, CriMethodName, PodSandboxConfig } from '../../cri/types.ts';
import { joinRuntimes } from './joined-runtimes.ts';

const configWith = (annotations: Record<string, string>): PodSandboxConfig => ({ annotations }) as PodSandboxConfig;

/** A fake runtime that puts `name` into each response, and returns one item in each list. */
function runtime(name: string, calls: string[], events?: CriClient['events']): CriClient {
  const call = (method: CriMethodName, request: object): Promise<unknown> => {
    calls.push(`${name} ${method}`);
    if (name === 'simulated' && method === 'ListPodSandboxStats')
      return Promise.reject(new GrpcError(grpcCode.unimplemented, 'no statistics'));
    return Promise.resolve({ from: name, items: [name], stats: [name], ...request });
  };
  return { endpoint: `unix:///${name}`, call, events, close: () => {} } as unknown as CriClient;
}

const join = (calls: string[] = []): CriClient =>
  joinRuntimes(runtime('real', calls), { cri: runtime('simulated', calls), has: (id) => id.startsWith('s') }, halvesOf);

const asks = configWith({ 'kuorum.dev/simulate.app': 'exit=1' });
const requests: Readonly<Record<string, [CriMethodName, object, string]>> = {
  'a container of the simulator': ['ContainerStatus', { containerId: 's1' }, 'simulated'],
  'a container of the real runtime': ['ContainerStatus', { containerId: 'r1' }, 'real'],
  'a container in a simulated sandbox': [
    'CreateContainer',
    { podSandboxId: 's1', config: configWith({}) },
    'simulated',
  ],
  'a sandbox whose pod asks for simulation': ['RunPodSandbox', { config: asks }, 'simulated'],
  'a sandbox of any other pod': ['RunPodSandbox', { config: configWith({ 'kuorum.dev/other': '' }) }, 'real'],
  'an image for a simulated pod': ['PullImage', { image: { image: 'a' }, sandboxConfig: asks }, 'simulated'],
  'the status of a simulated pod’s image': [
    'ImageStatus',
    { image: { image: 'a', annotations: asks.annotations } },
    'simulated',
  ],
  'the status of any other image': ['ImageStatus', { image: { image: 'a' } }, 'real'],
  'the state of the node': ['Status', {}, 'real'],
};

for (const [name, [method, request, wanted]] of Object.entries(requests)) {
  void t.test(`joinRuntimes asks the right runtime for ${name}`, async (t) => {
    t.match(await join().call(method, request), { from: wanted });
  });
}

void t.test('joinRuntimes merges the lists of both runtimes, even if the simulator lacks the method', async (t) => {
  t.hasStrict(await join().call('ListPodSandbox', {}), { items: ['real', 'simulated'] });
  t.hasStrict(await join().call('ListPodSandboxStats', {}), { stats: ['real'] });
});

void t.test('joinRuntimes gives each runtime its own half of the pod CIDR', async (t) => {
  const calls: string[] = [];
  const update = { runtimeConfig: { networkConfig: { podCidr: '10.244.1.0/24' } } };
  const answer = await join(calls).call('UpdateRuntimeConfig', update);
  t.hasStrict(answer, { from: 'real', runtimeConfig: { networkConfig: { podCidr: '10.244.1.0/25' } } });
  t.strictSame(calls, ['simulated UpdateRuntimeConfig', 'real UpdateRuntimeConfig']);
  t.strictSame(halvesOf('10.244.1.0/24'), ['10.244.1.0/25', '10.244.1.128/25']);
  t.strictSame(halvesOf('10.244.1.0/30'), ['10.244.1.0/30', '10.244.1.0/30'], 'a /30 is too small to split');
});

void t.test('joinRuntimes delivers the events of both runtimes, until one stream fails', async (t) => {
  const eventsOf = (id: string, failure?: Error) =>
    async function* (signal: AbortSignal): AsyncGenerator<ContainerEvent> {
      yield { containerId: id } as ContainerEvent;
      if (failure) throw failure;
      await once(signal, 'abort');
    };
  const away = new GrpcError(grpcCode.unavailable, 'away');
  const joined = joinRuntimes(
    runtime('real', [], eventsOf('r1', away)),
    { cri: runtime('simulated', [], eventsOf('s1')), has: () => false },
    halvesOf,
  );
  const seen: string[] = [];
  const reading = (async () => {
    for await (const { containerId } of joined.events(new AbortController().signal)) seen.push(containerId);
  })();
  await t.rejects(reading, /away/);
  t.strictSame(seen.sort(), ['r1', 's1']);
});
