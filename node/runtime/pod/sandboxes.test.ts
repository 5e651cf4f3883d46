import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { namespaceMode, sandboxState } from '../../cri/types.ts';
import { unmount } from '../oci/root-file-system.ts';
import { ociMissing } from '../testing/busybox.ts';
import { containerOf, podNamed, startContainer, testRuntime } from '../testing/runtime.ts';
import { PodNetwork } from './pod-network.ts';

const skip = ociMissing() ?? false;

void t.test('a pod that gets no IP address leaves no files, processes or cgroups behind', { skip }, async (t) => {
  const { client, folder } = await testRuntime(t, 'own', 30);
  const cgroupParent = `/kuorum-test-${process.pid}`;
  const run = (name: string) => {
    const securityContext = { namespaceOptions: { network: 0, ipc: 0, pid: 0 } };
    return client.call('RunPodSandbox', { config: podNamed(name, '', { cgroupParent, securityContext }) });
  };
  const { podSandboxId } = await run('first');
  const isThere = (): boolean => ['memory', ''].some((name) => existsSync(join('/sys/fs/cgroup', name, cgroupParent)));
  t.equal(isThere(), true);
  await client.call('RemovePodSandbox', { podSandboxId });
  const other = await client.call('RunPodSandbox', { config: podNamed('other', '') });
  await t.rejects(run('second'), { message: /no free address/ });
  t.strictSame(await readdir(join(folder, 'root', 'sandboxes')), [other.podSandboxId]);
  t.equal(isThere(), false);
});

void t.test('a pod that fails on an unsupported host port releases its IP address', { skip }, async (t) => {
  const { client } = await testRuntime(t, 'own', 30);
  const sctp = 2;
  const portMappings = [{ protocol: sctp, containerPort: 80, hostPort: 8080 }];
  await t.rejects(client.call('RunPodSandbox', { config: { ...podNamed('refused', ''), portMappings } }), /SCTP/);
  await t.resolves(client.call('RunPodSandbox', { config: podNamed('next', '') }), 'the only address is free again');
});

void t.test('a stopped pod keeps no mounts, so its /dev/shm takes no memory', { skip }, async (t) => {
  const { client, logs } = await testRuntime(t);
  const { podSandboxId, containerId } = await startContainer(client, podNamed('job', logs), containerOf('true'));
  const mounts = async (): Promise<string[]> =>
    (await readFile('/proc/self/mounts', 'utf8'))
      .split('\n')
      .filter((line) => line.includes(podSandboxId) || line.includes(containerId));
  t.not((await mounts()).length, 0);
  await client.call('StopPodSandbox', { podSandboxId });
  t.strictSame(await mounts(), []);
});

void t.test("a pod with the host's network and IPC needs a new sandbox after a reboot", { skip }, async (t) => {
  const node = await testRuntime(t);
  const namespaceOptions = { network: namespaceMode.node, ipc: namespaceMode.node, pid: namespaceMode.container };
  const config = podNamed('agent', '', { securityContext: { namespaceOptions } });
  const { podSandboxId } = await node.client.call('RunPodSandbox', { config });
  await node.restart();
  t.equal(node.runtime.sandboxes.get(podSandboxId).state, sandboxState.ready, 'but not after a restart of the runtime');
  await node.restart(async () => {
    const folder = join(node.folder, 'root', 'sandboxes', podSandboxId, 'namespaces');
    for (const name of await readdir(folder)) await unmount(join(folder, name));
  });
  t.equal(node.runtime.sandboxes.get(podSandboxId).state, sandboxState.notReady);
});

void t.test('a restart removes the containers of a sandbox whose record is empty', { skip }, async (t) => {
  const node = await testRuntime(t);
  const { podSandboxId } = await startContainer(node.client, podNamed('job', node.logs), containerOf('true'));
  await node.client.call('StopPodSandbox', { podSandboxId });
  await node.restart(() => writeFile(join(node.folder, 'root', 'sandboxes', podSandboxId, 'record.json'), ''));
  t.strictSame(await readdir(join(node.folder, 'root', 'containers')), []);
});

void t.test('a pod keeps its IP address until its stop has succeeded', { skip }, async (t) => {
  const { client } = await testRuntime(t, 'own', 30);
  const run = (name: string) => client.call('RunPodSandbox', { config: podNamed(name, '') });
  const { podSandboxId } = await run('first');
  const disconnect = Reflect.get(PodNetwork.prototype, 'disconnect');
  const failing = t.capture(
    PodNetwork.prototype,
    'disconnect',
    async function (this: PodNetwork, id: string, ips: string[]) {
      await disconnect.call(this, id, ips);
      throw new Error('a later step fails');
    },
  );
  await t.rejects(client.call('StopPodSandbox', { podSandboxId }));
  failing.restore();
  await t.rejects(run('second'), /no free address/);
  await client.call('StopPodSandbox', { podSandboxId });
  await t.resolves(run('third'));
});
