import { readFile, readdir } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { cgroupRoots } from '../cgroups/cgroup-roots.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { testImage } from './containerd.ts';
import { startNode } from './node.ts';

const shell = (script: string, more = {}) => ({
  name: 'c',
  image: testImage,
  imagePullPolicy: 'Never',
  command: ['sh', '-c', script],
  ...more,
});

/** Tests pod cgroups, log rotation and disk limits. Every runtime must behave the same. */
export async function testNodeHousekeeping(t: Test, endpoint: `unix://${string}`): Promise<void> {
  const settings = {
    ...defaultSettings,
    evictionHard: {},
    containerLogMaxSize: 20_000,
    containerLogMaxFiles: 3,
    containerLogMonitorInterval: 200,
  };
  const node = await startNode(t, { runtimeEndpoint: endpoint, podCidr: undefined, relistMs: 200, settings });
  const { create, get, phase, client, dataDir, reasons } = node;

  const { folders, isUnified } = await cgroupRoots();
  const cgroupOf = (name: string, qos = ''): string =>
    join(folders.get('memory') ?? '', 'kubepods', qos, `pod${get(name)?.metadata?.uid}`);
  /** Deletes a pod, and waits until its cgroup is gone. */
  const remove = async (name: string, qos?: string): Promise<void> => {
    const cgroup = cgroupOf(name, qos);
    await client.resource(pods).delete(name, 'default', { gracePeriodSeconds: 0 });
    await eventually('the pod is gone', () => get(name) === undefined);
    await eventually('its cgroup is gone', () => !existsSync(cgroup));
  };

  await t.test("a pod's cgroup has the total limit of its containers, and is removed with the pod", async (t) => {
    const resources = { limits: { cpu: '100m', memory: '64Mi' } };
    create('limited', { containers: [shell('sleep 1000', { resources })] });
    await eventually('the pod runs', () => phase('limited') === 'Running');
    const folder = cgroupOf('limited');
    const limit = await readFile(join(folder, isUnified ? 'memory.max' : 'memory.limit_in_bytes'), 'utf8');
    t.equal(Number(limit), 64 * 1024 * 1024);
    t.ok((await readdir(folder)).length > 0, 'the cgroups of the containers are nested in it');
    await remove('limited');
  });

  await t.test('a long log is rotated; old files are compressed, and their number is limited', async (t) => {
    create('talker', { containers: [shell('i=0; while true; do echo "line $i"; i=$((i+1)); done')] });
    const folder = () => join(dataDir, 'logs', 'pods', `default_talker_${get('talker')?.metadata?.uid}`, 'c');
    const names = (): Promise<string[]> => readdir(folder()).catch(() => []);
    await eventually('a rotated file was compressed', async () => (await names()).some((name) => name.endsWith('.gz')));
    const parts = (await names()).filter((name) => name !== '0.log' && !name.endsWith('.tmp'));
    t.ok(parts.length <= 3, parts.join());
    await remove('talker', 'besteffort');
  });

  await t.test('a pod is evicted if it exceeds the sizeLimit of its emptyDir', async (t) => {
    const volumeMounts = [{ name: 'small', mountPath: '/small' }];
    create('greedy', {
      containers: [shell('head -c 3000000 /dev/zero > /small/file; sleep 1000', { volumeMounts })],
      volumes: [{ name: 'small', emptyDir: { sizeLimit: '1Mi' } }],
    });
    await eventually('the pod failed', () => phase('greedy') === 'Failed');
    t.hasStrict(get('greedy')?.status, {
      reason: 'Evicted',
      message: 'Usage of EmptyDir volume "small" exceeds the limit "1Mi". ',
    });
    const target = get('greedy')?.status?.conditions?.find(({ type }) => type === 'DisruptionTarget');
    t.equal(target, undefined, 'the pod is at fault, so a Job must count the failure');
    t.ok(reasons().includes('Evicted'));
    await remove('greedy', 'besteffort');
  });
}
