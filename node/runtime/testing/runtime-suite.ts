import { readFile, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Test } from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { containerEventType, containerState, namespaceMode, sandboxState } from '../../cri/types.ts';
import type { ContainerEvent, LinuxContainerSecurityContext } from '../../cri/types.ts';
import { hasId, ownIds } from '../../../base/system/id-ranges.ts';
import { idsPerPod, podRanges } from '../pod/pod-users.ts';
import { containerOf, podNamed, startContainer, testRuntime } from './runtime.ts';

/** Tests the CRI contract on a runtime with real containers. */
export async function testOciRuntime(t: Test): Promise<void> {
  const node = await testRuntime(t);
  const { logs } = node;
  const limitsMemory = node.runtime.cgroups.heldLimits({ memory: { limit: 1 } }).missing.length === 0;
  const hasUsers = hasId((await ownIds()).uids, 100);
  const statusOf = async (containerId: string) => (await node.client.call('ContainerStatus', { containerId })).status;
  const ended = (containerId: string): Promise<unknown> =>
    eventually('it has ended', async () => (await statusOf(containerId)).state === containerState.exited);
  const logOf = async (): Promise<string> =>
    (await readFile(join(logs, 'c', '0.log'), 'utf8')).replaceAll(/^\S+ std(out|err) [FP] /gm, '');
  /** Runs a container, and returns its output. */
  const output = async (script: string, more = {}, linux = {}): Promise<string> => {
    const pod = podNamed('once', logs, linux);
    const { podSandboxId, containerId } = await startContainer(node.client, pod, containerOf(script, more));
    await ended(containerId);
    const lines = await logOf();
    await node.client.call('RemovePodSandbox', { podSandboxId });
    await rm(logs, { recursive: true });
    return lines;
  };
  const security = (securityContext: LinuxContainerSecurityContext) => ({ linux: { securityContext } });

  await t.test('a container gets its hostname, user, working directory and memory limit', async (t) => {
    const lines = await output('hostname; cat /etc/hostname; echo $HOSTNAME; id -u; pwd; ls /proc | grep -c "^[0-9]"');
    t.match(lines, /^once\nonce\nonce\n0\n\/\n[2-4]\n$/);
    // if root is the only mapped user, every container runs as root
    t.equal(
      await output('id; pwd', { image: { image: 'obeys-int:1' } }),
      hasUsers ? 'uid=100(app) gid=101 groups=50(staff),101\n/tmp\n' : 'uid=0(root) gid=0(root)\n/tmp\n',
    );
    const memory = { linux: { resources: { memoryLimitInBytes: 32 * 1024 * 1024 } } };
    t.match(
      await output('cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max 2>/dev/null', memory),
      limitsMemory ? '33554432\n' : '',
    );
  });

  await t.test('a pod gets its own user namespace if enough IDs are available', async (t) => {
    const mapping = [{ hostId: idsPerPod, containerId: 0, length: idsPerPod }];
    const usernsOptions = { mode: namespaceMode.pod, uids: mapping, gids: mapping };
    const namespaceOptions = { network: 0, pid: namespaceMode.container, ipc: 0, usernsOptions };
    const run = (): Promise<string> =>
      output('cat /proc/self/uid_map; ls -ln /bin/busybox; id -u', {}, { securityContext: { namespaceOptions } });
    if (podRanges(await ownIds(), 1).length === 0) {
      await t.rejects(run(), { message: /no ids from 65536 to 131071 for the pod: add the line \S+:\d+:\d+ to/ });
      return;
    }
    t.match(await run(), /^ +0 +65536 +65536\n-rwxr-xr-x +1 0 +0 .*\n0\n$/);
  });

  await t.test('security settings are enforced', async (t) => {
    t.match(await output('touch /x 2>&1; echo $?', security({ readonlyRootfs: true })), /Read-only file system\n1\n$/);
    t.match(
      await output(
        'grep -E "CapEff|NoNewPrivs|Seccomp:" /proc/self/status',
        security({
          capabilities: { dropCapabilities: ['ALL'], addCapabilities: ['NET_BIND_SERVICE'] },
          noNewPrivs: true,
          seccomp: { profileType: 0 },
        }),
      ),
      /CapEff:\s+0000000000000400\nNoNewPrivs:\s+1\nSeccomp:\s+2\n/,
    );
    t.match(
      await output('mount -t tmpfs x /tmp; echo $?', security({ seccomp: { profileType: 0 } })),
      /denied|not permitted/,
    );
    t.equal(
      await output(
        'cat /proc/version | wc -c; id -G',
        security({
          maskedPaths: ['/proc/version'],
          runAsUser: { value: 7 },
          supplementalGroups: [8, 9],
        }),
      ),
      hasUsers ? '0\n0 8 9\n' : '0\n0\n',
    );
  });

  await t.test('containers of a pod share its network, and its PID namespace if requested', async (t) => {
    const namespaceOptions = { network: namespaceMode.pod, ipc: namespaceMode.pod, pid: namespaceMode.pod };
    const pod = podNamed('shares', logs, { securityContext: { namespaceOptions } });
    const shared = { linux: { securityContext: { namespaceOptions } } };
    const { podSandboxId } = await startContainer(
      node.client,
      pod,
      containerOf('httpd -f -p 127.0.0.1:80 -h /etc', shared),
    );
    // httpd forks for each request, so `ps` may list it twice
    const config = containerOf(
      'until wget -qO- http://127.0.0.1/group; do sleep 0.1; done; ps | grep -q "[h]ttpd -f" && echo visible; ls /proc/1/root; ip -o -4 addr show eth0 | wc -l',
      { ...shared, metadata: { name: 'd', attempt: 0 }, logPath: 'd/0.log' },
    );
    const { containerId } = await node.client.call('CreateContainer', { podSandboxId, config });
    await node.client.call('StartContainer', { containerId });
    await ended(containerId);
    const text = (await readFile(join(logs, 'd', '0.log'), 'utf8')).replaceAll(/^\S+ std(out|err) [FP] /gm, '');
    t.match(text, /^root:x:0:\nstaff:x:50:app\nvisible\n/);
    t.match(text, /\n1\n$/);
    await node.client.call('RemovePodSandbox', { podSandboxId });
  });

  await t.test(
    'a container gets the stop signal of its image, and is killed if it outlasts its grace period',
    async (t) => {
      const loop = (traps: string) =>
        containerOf(`${traps}; echo up; while true; do sleep 0.05; done`, { image: { image: 'obeys-int:1' } });
      for (const [traps, timeout, exitCode] of [
        ["trap 'exit 5' INT", 60, 5],
        ["trap '' INT TERM", 1, 137],
      ] as const) {
        await rm(logs, { recursive: true, force: true });
        const { podSandboxId, containerId } = await startContainer(node.client, podNamed('stops', logs), loop(traps));
        await eventually('it is up', async () => (await logOf().catch(() => '')).endsWith('up\n'));
        await node.client.call('StopContainer', { containerId, timeout });
        t.match(await statusOf(containerId), { state: containerState.exited, exitCode });
        await node.client.call('StopContainer', { containerId, timeout });
        await node.client.call('RemovePodSandbox', { podSandboxId });
      }
    },
  );

  await t.test('a repeated stop shortens the grace period, but sends no second signal', async (t) => {
    await rm(logs, { recursive: true, force: true });
    const config = containerOf("trap 'echo signal' TERM; echo up; while true; do sleep 0.05; done");
    const { podSandboxId, containerId } = await startContainer(node.client, podNamed('stops-twice', logs), config);
    await eventually('it is up', async () => (await logOf().catch(() => '')).endsWith('up\n'));
    const first = node.client.call('StopContainer', { containerId, timeout: 600 });
    await eventually('it has got the signal', async () => (await logOf()).endsWith('signal\n'));
    await Promise.all([first, node.client.call('StopContainer', { containerId, timeout: 1 })]);
    t.equal((await logOf()).match(/signal/g)?.length, 1);
    await node.client.call('RemovePodSandbox', { podSandboxId });
  });

  await t.test(
    'a container that exceeds its memory limit is OOMKilled; one without its executable fails to start',
    async (t) => {
      const linux = { resources: { memoryLimitInBytes: 16 * 1024 * 1024 } };
      const greedy = containerOf(limitsMemory ? 'x=$(yes | head -c 200000000)' : 'false', { linux });
      const { containerId, podSandboxId } = await startContainer(node.client, podNamed('greedy', logs), greedy);
      await ended(containerId);
      t.match(await statusOf(containerId), { reason: limitsMemory ? 'OOMKilled' : 'Error' });
      t.equal(node.runtime.shortcomings.all.has('memory'), !limitsMemory, 'a limit that is not enforced is reported');
      const config = containerOf('', { command: ['/nothing'] });
      const made = await node.client.call('CreateContainer', { podSandboxId, config });
      await t.rejects(node.client.call('StartContainer', made), { message: /\/nothing.*no such file/i });
      t.hasStrict(await statusOf(made.containerId), {
        state: containerState.exited,
        exitCode: 128,
        reason: 'StartError',
      });
      await node.client.call('RemovePodSandbox', { podSandboxId });
    },
  );

  await t.test('ExecSync answers with output and exit code, and kills a command that times out', async (t) => {
    const { containerId, podSandboxId } = await startContainer(
      node.client,
      podNamed('exec', logs),
      containerOf('sleep 1000'),
    );
    const exec = (script: string, timeout = 0) =>
      node.client.call('ExecSync', { containerId, cmd: ['sh', '-c', script], timeout });
    const { stdout, stderr, exitCode } = await exec('echo out; echo err >&2; exit 3');
    t.strictSame([Buffer.from(stdout).toString(), Buffer.from(stderr).toString(), exitCode], ['out\n', 'err\n', 3]);
    await t.rejects(exec('sleep 500', 1), { code: 4, message: /timeout 1s exceeded/ });
    t.notMatch(Buffer.from((await exec('ps')).stdout).toString(), 'sleep 500');
    await t.rejects(node.client.call('ExecSync', { containerId, cmd: ['nope'], timeout: 0 }), {
      message: /nope.*not found/,
    });
    t.match((await node.client.call('ListContainerStats', {})).stats, [
      { attributes: { id: containerId }, memory: { workingSetBytes: { value: Number } } },
    ]);
    await node.client.call('UpdateContainerResources', {
      containerId,
      linux: { memoryLimitInBytes: 64 * 1024 * 1024 },
    });
    await node.client.call('RemovePodSandbox', { podSandboxId });
    await t.rejects(exec('true'), { code: 5 });
  });

  await t.test('containers keep running and logging while the runtime is down', async (t) => {
    const script = 'echo one; while [ ! -e /mnt/go ]; do sleep 0.05; done; echo two; exit 6';
    const mounts = [{ containerPath: '/mnt', hostPath: join(node.folder, 'shared') }];
    const { podSandboxId, containerId } = await startContainer(
      node.client,
      podNamed('stays', logs),
      containerOf(script, { mounts }),
    );
    const idle = await startContainer(node.client, podNamed('idle', ''), containerOf('sleep 1000'));
    const { status: before } = await node.client.call('PodSandboxStatus', { podSandboxId });
    await node.restart(() => writeFile(join(node.folder, 'shared', 'go'), ''));
    await ended(containerId);
    t.hasStrict(await statusOf(containerId), { exitCode: 6, reason: 'Error' });
    t.match(await logOf(), /one\ntwo\n$/);
    const { status } = await node.client.call('PodSandboxStatus', { podSandboxId });
    t.match(status, { state: sandboxState.ready, network: before.network });
    t.match(await statusOf(idle.containerId), { state: containerState.running });
    await node.client.call('RemovePodSandbox', { podSandboxId });
    await node.client.call('RemovePodSandbox', { podSandboxId: idle.podSandboxId });
  });

  await t.test('log rotation loses no line of a container that prints continuously', async (t) => {
    const last = 50_000;
    await rm(logs, { recursive: true, force: true });
    const { podSandboxId, containerId } = await startContainer(
      node.client,
      podNamed('chatty', logs),
      containerOf(`i=0; while [ $i -lt ${last} ]; do i=$((i + 1)); echo $i; done`),
    );
    const path = join(logs, 'c', '0.log');
    const size = async (): Promise<number> => (await stat(path).catch(() => ({ size: 0 }))).size;
    const hasEnded = async (): Promise<boolean> => (await statusOf(containerId)).state === containerState.exited;
    for (let rotation = 1; rotation <= 3; rotation++) {
      await eventually('the log has grown', async () => (await size()) > 10_000 || hasEnded());
      if (await hasEnded()) break;
      await rename(path, `${path}.${rotation}`);
      await node.client.call('ReopenContainerLog', { containerId }).catch((error: Error) => {
        t.match(error.message, /is not running/);
      });
    }
    await ended(containerId);
    // a file may be missing if the container printed nothing after the last rotation
    const texts = [`${path}.1`, `${path}.2`, `${path}.3`, path].map((name) => readFile(name, 'utf8').catch(() => ''));
    const numbers = (await Promise.all(texts))
      .join('')
      .replaceAll(/^\S+ stdout F /gm, '')
      .trimEnd()
      .split('\n');
    t.equal(numbers.length, last);
    t.ok(numbers.every((text, i) => text === String(i + 1)));
    await t.rejects(node.client.call('ReopenContainerLog', { containerId }), { message: /is not running/ });
    await node.client.call('RemovePodSandbox', { podSandboxId });
    await rm(logs, { recursive: true });
  });

  await t.test('events report a pod’s lifecycle', async (t) => {
    const seen: ContainerEvent[] = [];
    const over = new AbortController();
    const watching = (async () => {
      for await (const event of node.client.events(over.signal)) seen.push(event);
    })();
    await eventually('events arrive', async () => {
      const { podSandboxId } = await node.client.call('RunPodSandbox', { config: podNamed('first', '') });
      await node.client.call('RemovePodSandbox', { podSandboxId });
      return seen.length > 0;
    });
    const { podSandboxId, containerId } = await startContainer(
      node.client,
      podNamed('events', ''),
      containerOf('true'),
    );
    await ended(containerId);
    await node.client.call('RemovePodSandbox', { podSandboxId });
    const { created, started, stopped, deleted } = containerEventType;
    const typesOf = (id: string) =>
      seen.filter((event) => event.containerId === id).map((event) => event.containerEventType);
    await eventually('all events have arrived', () => typesOf(podSandboxId).length === 4);
    t.strictSame(typesOf(containerId), [created, started, stopped, deleted]);
    over.abort();
    await watching;
  });

  await t.test('removed pods leave nothing behind', async (t) => {
    const root = join(node.folder, 'root');
    t.strictSame(await readdir(join(root, 'sandboxes')), []);
    t.strictSame(await readdir(join(root, 'containers')), []);
    t.notMatch(await readFile('/proc/self/mounts', 'utf8'), join(root, 'sandboxes'));
    t.notMatch(await readFile('/proc/self/mounts', 'utf8'), join(root, 'containers'));
    t.match(await node.client.call('ImageFsInfo', {}), { imageFilesystems: [{ usedBytes: { value: 2_000_000 } }] });
  });
}
