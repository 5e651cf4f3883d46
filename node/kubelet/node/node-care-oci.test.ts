import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Container } from '../../../api/types/core-v1.ts';
import { nodes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { makeImage } from '../../images/testing/images.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const volumeMounts = [{ name: 'scratch', mountPath: '/scratch' }];
const shell = (script: string, more: Partial<Container> = {}): Container[] => [
  { name: 'c', image, command: ['sh', '-c', `${script}; exec sleep 1000`], ...more },
];
const fill = (path: string, mebibytes: number): string =>
  `i=0; while [ $i -lt ${mebibytes} ]; do cat /bin/busybox; i=$((i+1)); done | head -c ${mebibytes << 20} >${path}`;
t.setTimeout(300_000); // only catches a hang; busy machines are slow
const options = { skip: ociMissing() ?? false, timeout: 300_000 };

if (!hasOwnNetwork) void t.test('a node with real containers under resource pressure', options, inOwnNetwork);
else {
  void t.test(
    'disk pressure: images are removed first, then the pod with the highest usage is evicted',
    options,
    async (t) => {
      const disk = mkdtempSync(join(tmpdir(), 'kuorum-disk-'));
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=128m', 'tmpfs', disk]);
      t.teardown(() => {
        execFileSync('umount', ['--lazy', disk]);
        rmSync(disk, { recursive: true });
        delete process.env['TMPDIR'];
      });
      process.env['TMPDIR'] = disk; // the node keeps all its files there
      const settings = {
        ...defaultSettings,
        evictionHard: { 'nodefs.available': '64Mi' },
        evictionPressureTransitionPeriod: 1000,
      };
      const node = await startOciNode(t, { settings });
      const { create, phase, get, reasons, client } = node;
      const pressure = async (): Promise<string | undefined> =>
        (await client.resource(nodes).get('n1')).status?.conditions?.find(({ type }) => type === 'DiskPressure')
          ?.status;
      await node.load('kuorum.test/unused:1', makeImage([[{ path: 'file', content: Buffer.alloc(1 << 20) }]]));
      await node.load(image);
      const volumes = [{ name: 'scratch', emptyDir: {} }];
      create('modest', { containers: shell('echo I stay') });
      create('limited', {
        containers: shell(fill('/scratch/file', 3), { volumeMounts }),
        volumes: [{ name: 'scratch', emptyDir: { sizeLimit: '1Mi' } }],
      });
      create('writer', {
        containers: shell(fill('/file', 3), { resources: { limits: { 'ephemeral-storage': '2Mi' } } }),
      });
      await eventually('the pod with a full emptyDir failed', () => phase('limited') === 'Failed');
      await eventually('the pod that wrote too much failed', () => phase('writer') === 'Failed');
      t.match(get('limited')?.status?.message, 'Usage of EmptyDir volume "scratch" exceeds the limit "1Mi". ');
      t.match(
        get('writer')?.status?.message,
        'Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. ',
      );

      create('greedy', { containers: shell(fill('/scratch/file', 80), { volumeMounts }), volumes });
      await eventually('the node reports disk pressure', async () => (await pressure()) === 'True');
      await eventually('the greedy pod failed', () => phase('greedy') === 'Failed');
      t.match(get('greedy')?.status, {
        reason: /^Evicted$/,
        message: /^The node was low on resource: ephemeral-storage\. Threshold quantity: 64Mi, available: \d+Ki\. $/,
      });
      t.ok(reasons().includes('EvictionThresholdMet'));
      await eventually('the disk pressure clears', async () => (await pressure()) === 'False');
      t.equal(phase('modest'), 'Running', 'other pods keep running');
      const cri = createCriClient(node.kubelet.runtimeEndpoint);
      const { images } = await cri.call('ListImages', {}).finally(() => cri.close());
      t.strictSame(
        images.flatMap(({ repoTags }) => repoTags).filter((name) => name.startsWith('kuorum.test')),
        [image],
        'an image that no pod uses is gone',
      );
      t.match(get('greedy')?.status?.containerStatuses, [{ state: { terminated: { exitCode: 137 } } }]);
      const folder = (name: string): string =>
        join(node.dataDir, 'pods', get(name)?.metadata?.uid ?? '', 'volumes/scratch');
      t.notOk(existsSync(folder('greedy')), 'the volumes of a pod that has ended are gone');
      for (const name of ['modest', 'limited', 'writer', 'greedy']) await node.end(name);
    },
  );

  void t.test(
    'a size limit applies after a restart of the kubelet, and frees the evicted container',
    options,
    async (t) => {
      const node = await startOciNode(t, { settings: { ...defaultSettings, evictionHard: {} } });
      await node.load(image);
      const volumes = [{ name: 'scratch', emptyDir: { sizeLimit: '1Mi' } }];
      const { metadata } = node.create('limited', { containers: shell('true', { volumeMounts }), volumes });
      await eventually('the pod runs', () => node.phase('limited') === 'Running');
      await node.restart();
      writeFileSync(join(node.dataDir, 'pods', metadata?.uid ?? '', 'volumes/scratch/file'), Buffer.alloc(3 << 20));
      await eventually('the pod failed', () => node.phase('limited') === 'Failed');
      const cri = createCriClient(node.kubelet.runtimeEndpoint);
      const isRemoved = async (): Promise<boolean> => (await cri.call('ListContainers', {})).containers.length === 0;
      await eventually('its container is removed', isRemoved).finally(() => cri.close());
      t.equal(node.statusOf('limited')?.state?.terminated?.exitCode, 137);
      await node.end('limited');
    },
  );

  void t.test('memory pressure: the pod whose usage most exceeds its request is evicted first', options, async (t) => {
    const evictionHard = { 'memory.available': '1Ei' };
    const node = await startOciNode(t, { settings: { ...defaultSettings, evictionHard } });
    await node.load(image);
    const requests = { memory: '2Gi' };
    node.create('modest', { containers: shell('echo I ask for more than I use', { resources: { requests } }) });
    node.create('hungry', { containers: shell('echo I ask for nothing') });
    await eventually('the pod without a request failed', () => node.phase('hungry') === 'Failed');
    t.match(node.get('hungry')?.status, {
      reason: /^Evicted$/,
      message: /low on resource: memory\. .* 1Ei, available/,
    });
    const evictedAt = (name: string): string | undefined =>
      node.get(name)?.status?.conditions?.find(({ type }) => type === 'DisruptionTarget')?.lastTransitionTime;
    t.ok(
      (evictedAt('hungry') ?? 'never') < (evictedAt('modest') ?? 'never'),
      'the other pod is evicted later, if at all',
    );
    const { status } = await node.client.resource(nodes).get('n1');
    t.hasStrict(
      status?.conditions?.find(({ type }) => type === 'MemoryPressure'),
      {
        status: 'True',
        reason: 'KubeletHasInsufficientMemory',
      },
    );
    node.create('late', { containers: shell('echo I come too late') });
    await eventually('the node rejects a pod without requests', () => node.phase('late') === 'Failed');
    t.hasStrict(node.get('late')?.status, {
      reason: 'Evicted',
      message: 'Pod was rejected: The node had condition: [MemoryPressure]. ',
    });
    for (const name of ['modest', 'hungry', 'late']) await node.end(name);
  });

  void t.test('a node that shuts down terminates its pods, critical ones last', options, async (t) => {
    const settings = {
      ...defaultSettings,
      evictionHard: {},
      shutdownGracePeriod: 60_000,
      shutdownGracePeriodCriticalPods: 30_000,
    };
    const node = await startOciNode(t, { settings, podsEndWithinMs: 5000 });
    await node.load(image);
    const ends = (seconds: number) => [
      { name: 'c', image, command: ['sh', '-c', `trap 'sleep ${seconds}; exit 0' TERM; sleep 1000 & wait`] },
    ];
    node.create('web', { containers: ends(2), terminationGracePeriodSeconds: 60 });
    node.create('dns', { containers: ends(0), priority: 2_000_000_000 });
    await eventually('both run', () => node.phase('web') === 'Running' && node.phase('dns') === 'Running');
    await node.kubelet.stop();
    const message = 'Pod was terminated in response to imminent node shutdown.';
    const endOf = (name: string): string => node.statusOf(name)?.state?.terminated?.finishedAt ?? '';
    for (const name of ['web', 'dns']) {
      t.hasStrict(node.get(name)?.status, { phase: 'Failed', reason: 'Terminated', message });
      t.equal(node.statusOf(name)?.state?.terminated?.exitCode, 0, 'the container had time to exit gracefully');
    }
    t.ok(endOf('web') <= endOf('dns'), `${endOf('web')} ${endOf('dns')}`);
    const { status } = await node.client.resource(nodes).get('n1');
    t.hasStrict(
      status?.conditions?.find(({ type }) => type === 'Ready'),
      {
        status: 'False',
        message: 'node is shutting down',
      },
    );
    await node.restart();
    for (const name of ['web', 'dns']) await node.end(name);
  });
}
