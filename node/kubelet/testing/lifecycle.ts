import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { Container } from '../../../api/types/core-v1.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { testImage } from './containerd.ts';
import { startNode } from './node.ts';

/** Returns a container that writes to its pod's shared log file, and exits a moment after SIGTERM. */
const loggingContainer = (name: string, more: Partial<Container> = {}): Container => ({
  name,
  image: testImage,
  imagePullPolicy: 'Never',
  command: [
    'sh',
    '-c',
    `trap 'sleep 0.3; echo ${name} ends >> /all/log; exit 0' TERM; echo ${name} starts >> /all/log; while true; do sleep 0.1; done`,
  ],
  volumeMounts: [{ name: 'all', mountPath: '/all' }],
  ...more,
});
const exec = (text: string) => ({ exec: { command: ['sh', '-c', text] } });
const sidecar = (name: string): Container =>
  loggingContainer(name, { restartPolicy: 'Always', lifecycle: { preStop: exec(`echo ${name} hook >> /all/log`) } });

export interface LifecycleRuntime {
  readonly endpoint: `unix://${string}`;
  /** kills a sandbox's pause process; absent if the runtime has no such process */
  readonly killSandbox?: (id: string) => Promise<unknown>;
}

/** Tests how containers start, restart and end. Every runtime must behave the same. */
export async function testLifecycle(t: Test, { endpoint, killSandbox }: LifecycleRuntime): Promise<void> {
  const node = await startNode(t, { runtimeEndpoint: endpoint, podCidr: undefined, relistMs: 200 });
  const { create, get, phase, client, events } = node;
  const cri = createCriClient(endpoint);
  t.teardown(() => cri.close());

  /** Creates a host folder in which a pod's containers write their shared log. */
  const shared = async () => {
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-log-'));
    t.teardown(() => rm(folder, { recursive: true }));
    await chmod(folder, 0o777);
    await writeFile(join(folder, 'log'), '', { mode: 0o666 });
    const lines = async (): Promise<string[]> => (await readFile(join(folder, 'log'), 'utf8')).trim().split('\n');
    return { volumes: [{ name: 'all', hostPath: { path: folder } }], lines };
  };
  const has = async (lines: () => Promise<string[]>, ...wanted: string[]): Promise<boolean> => {
    const found = await lines();
    return wanted.every((line) => found.includes(line));
  };
  const remove = (name: string, gracePeriodSeconds: number) =>
    client.resource(pods).delete(name, 'default', { gracePeriodSeconds });

  await t.test(
    'sidecars end in reverse order after the containers, even if the kubelet restarts meanwhile',
    async (t) => {
      for (const restarts of [false, true]) {
        const name = `sidecars-${restarts}`;
        const { volumes, lines } = await shared();
        create(name, {
          volumes,
          initContainers: [sidecar('one'), sidecar('two')],
          containers: [loggingContainer('c')],
        });
        await eventually('all run', () => has(lines, 'one starts', 'two starts', 'c starts'));
        await eventually('the pod runs', () => phase(name) === 'Running');
        await remove(name, 20);
        await eventually('the hooks are called', () => has(lines, 'one hook', 'two hook'));
        if (restarts) await node.restart();
        await eventually('the pod is gone', () => get(name) === undefined);
        t.strictSame((await lines()).slice(0, 3), ['one starts', 'two starts', 'c starts']);
        t.strictSame(
          (await lines()).filter((line) => line.endsWith('ends')),
          ['c ends', 'two ends', 'one ends'],
        );
      }
    },
  );

  await t.test(
    'if the sandbox of a pod dies, its containers stop before they start again',
    { skip: killSandbox === undefined && 'needs the ctr command of containerd' },
    async (t) => {
      const { volumes, lines } = await shared();
      create('lost', { volumes, restartPolicy: 'OnFailure', containers: [loggingContainer('c')] });
      await eventually('it runs', () => has(lines, 'c starts'));
      await eventually('the pod runs', () => phase('lost') === 'Running');
      const { items } = await cri.call('ListPodSandbox', {});
      const id = items.find(({ metadata }) => metadata.name === 'lost')?.id ?? '';
      await killSandbox?.(id);
      await eventually('it starts again', async () => (await lines()).length === 3);
      t.strictSame(await lines(), ['c starts', 'c ends', 'c starts']);
      await eventually(
        'the status shows the restart',
        () => get('lost')?.status?.containerStatuses?.[0]?.restartCount === 1,
      );
      t.ok(events().some(({ reason }) => reason === 'SandboxChanged'));
      await remove('lost', 5);
    },
  );

  await t.test('a RestartAllContainers rule restarts all containers, and the pod keeps its sandbox', async (t) => {
    const { volumes, lines } = await shared();
    const once =
      'echo c >> /all/log; test -e /all/again && while true; do sleep 0.1; done; echo > /all/again; sleep 1; exit 42';
    const exitCodes = { operator: 'In', values: [42] };
    const restartPolicyRules = [{ action: 'RestartAllContainers', exitCodes }];
    create('all', {
      volumes,
      restartPolicy: 'Never',
      initContainers: [loggingContainer('i', { command: ['sh', '-c', 'echo i >> /all/log'] })],
      containers: [
        loggingContainer('c', { command: ['sh', '-c', once], restartPolicy: 'Never', restartPolicyRules }),
        loggingContainer('d'),
      ],
    });
    const counts = () =>
      [...(get('all')?.status?.initContainerStatuses ?? []), ...(get('all')?.status?.containerStatuses ?? [])].map(
        ({ restartCount, state }) => `${restartCount} ${Object.keys(state ?? {}).join()}`,
      );
    await eventually('the pod has an address', () => get('all')?.status?.podIP !== undefined);
    const address = get('all')?.status?.podIP;
    await eventually('all were restarted', () => counts().join() === '1 terminated,1 running,1 running');
    t.equal(get('all')?.status?.podIP, address);
    t.strictSame((await lines()).filter((line) => line === 'i').length, 2);
    await remove('all', 1);
  });

  await t.test('a container starts only after the postStart hook of the previous container has ended', async (t) => {
    const { volumes, lines } = await shared();
    const lifecycle = { postStart: exec('sleep 1; echo a hook >> /all/log') };
    create('hooks', { volumes, containers: [loggingContainer('a', { lifecycle }), loggingContainer('b')] });
    await eventually('both run', () => has(lines, 'b starts'));
    t.strictSame(await lines(), ['a starts', 'a hook', 'b starts']);
    await remove('hooks', 1);
  });

  await t.test("a pod gets its own DNS settings in addition to the host's", async (t) => {
    const { volumes, lines } = await shared();
    const dnsConfig = { searches: ['own.example'], options: [{ name: 'ndots', value: '3' }] };
    const containers = [loggingContainer('c', { command: ['sh', '-c', 'cat /etc/resolv.conf >> /all/log'] })];
    create('dns', { volumes, restartPolicy: 'Never', dnsPolicy: 'Default', dnsConfig, containers });
    await eventually('it has ended', () => phase('dns') === 'Succeeded');
    const text = (await lines()).join('\n');
    t.match(text, /^search .*\bown\.example$/m);
    t.match(text, /^options .*\bndots:3$/m);
    const ofHost = /^nameserver (\S+)/m.exec(await readFile('/etc/resolv.conf', 'utf8'))?.[1];
    if (ofHost !== undefined && !ofHost.startsWith('127.')) t.match(text, `nameserver ${ofHost}`);
  });
}
