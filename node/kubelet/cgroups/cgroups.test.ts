import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { Container, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { podCgroupsOf } from '../kubelet-services.ts';
import type { KubeletEnvironment } from '../kubelet-environment.ts';
import { limitFiles, podCgroupLimits } from './cgroup-limits.ts';
import { podCgroupPath, systemdSliceOf } from './cgroup-names.ts';
import { PodCgroups } from './pod-cgroups.ts';

type Amounts = Record<string, string>;
const container = (requests: Amounts, limits: Amounts): Container => ({ name: 'c', resources: { requests, limits } });
const pod = (containers: Container[], more: Partial<PodSpec> = {}): Pod => ({
  metadata: { uid: 'a-b' },
  spec: { containers, ...more },
});
const both: Amounts = { cpu: '500m', memory: '64Mi' };

void t.test('a pod is in the cgroup of its QoS class', (t) => {
  t.equal(podCgroupPath(pod([container(both, both)])), '/kubepods/poda-b');
  t.equal(podCgroupPath(pod([container({ cpu: '1' }, {})])), '/kubepods/burstable/poda-b');
  const path = podCgroupPath(pod([container({}, {})]));
  t.equal(path, '/kubepods/besteffort/poda-b');
  t.equal(
    systemdSliceOf(path),
    '/kubepods.slice/kubepods-besteffort.slice/kubepods-besteffort-poda_b.slice',
    'systemd treats a dash as a hierarchy separator',
  );
  t.end();
});

void t.test('a pod’s cgroup has a limit if the pod sets one, or if all its containers do', (t) => {
  const Mi = 1024 * 1024;
  const limited = container(both, both);
  t.strictSame(podCgroupLimits(pod([limited, limited]), -1), {
    cpuShares: 1024,
    cpuMillis: 1000,
    memoryBytes: 128 * Mi,
  });
  t.strictSame(podCgroupLimits(pod([limited, container({ cpu: '1' }, {})]), 9), { cpuShares: 1536, pids: 9 });
  const whole = pod([limited, container({}, {})], {
    resources: { requests: { cpu: '1' }, limits: { memory: '32Mi' } },
  });
  t.strictSame(podCgroupLimits(whole, -1), { cpuShares: 1024, memoryBytes: 32 * Mi });
  t.strictSame(podCgroupLimits(pod([container({}, {})]), -1), { cpuShares: 2 });
  t.end();
});

void t.test('a huge memory limit neither overflows nor gets an exponent in its cgroup file', (t) => {
  for (const memory of ['8Ei', '1000E']) {
    const limits = podCgroupLimits(pod([container({}, { memory }), container({}, { memory })]), -1);
    t.strictSame(limitFiles(limits, true).memory, [['memory.max', '9007199254740991']], memory);
  }
  t.end();
});

void t.test('limits are written for both versions of cgroups', (t) => {
  const limits = { cpuShares: 1024, cpuMillis: 1500, memoryBytes: 4096 };
  t.strictSame(limitFiles(limits, false), {
    cpu: [
      ['cpu.shares', '1024'],
      ['cpu.cfs_period_us', '100000'],
      ['cpu.cfs_quota_us', '150000'],
    ],
    memory: [['memory.limit_in_bytes', '4096']],
    pids: [['pids.max', 'max']],
  });
  t.strictSame(limitFiles(limits, true), {
    cpu: [
      ['cpu.weight', '39'],
      ['cpu.max', '150000 100000'],
    ],
    memory: [['memory.max', '4096']],
    pids: [['pids.max', 'max']],
  });
  t.end();
});

void t.test('a pod gets its old limits back after a partly failed resize', async (t) => {
  const root = t.testdir();
  const roots = { isUnified: true, folders: new Map(Object.entries({ cpu: root, memory: root })), all: [root] };
  const cgroups = new PodCgroups({
    roots,
    log: silentLog,
    driver: 'cgroupfs',
    pidsMax: -1,
    allPods: {},
    pods: () => [],
  });
  const resize = (amounts: Amounts) => cgroups.prepare(pod([container(amounts, amounts)]));
  const folder = root + (await resize(both));
  rmSync(`${folder}/memory.max`);
  mkdirSync(`${folder}/memory.max`);
  await resize({ cpu: '100m', memory: '1Mi' });
  await resize(both);
  t.equal(readFileSync(`${folder}/cpu.max`, 'utf8'), '50000 100000');

  rmSync(folder, { recursive: true });
  await resize(both);
  t.equal(readFileSync(`${folder}/cpu.max`, 'utf8'), '50000 100000', 'also after the runtime has removed the cgroup');
});

const weights: [name: string, enforced: string[], allocatable: string, weight: string][] = [
  ['stays in the kernel’s range on a machine with many CPUs', ['pods'], '384', '10000'],
  ['follows the allocatable CPUs', ['pods'], '1', '39'],
  ['follows the capacity if enforceNodeAllocatable is empty', [], '1', '157'],
];
for (const [name, enforceNodeAllocatable, cpu, weight] of weights) {
  void t.test(`the CPU weight of all pods ${name}`, async (t) => {
    const root = t.testdir();
    const roots = { isUnified: true, folders: new Map([['cpu', root]]), all: [root] };
    const node = {
      settings: { ...defaultSettings, enforceNodeAllocatable },
      resources: { capacity: { cpu: '4' }, allocatable: { cpu } },
      cgroups: { roots, driver: 'cgroupfs' },
      log: silentLog,
    };
    await podCgroupsOf(node as unknown as KubeletEnvironment, () => [])?.prepare(pod([container(both, both)]));
    t.equal(readFileSync(`${root}/kubepods/cpu.weight`, 'utf8'), weight);
  });
}

void t.test('the CPU shares of Burstable pods count terminating pods, but not finished ones', async (t) => {
  const root = t.testdir();
  const roots = { isUnified: false, folders: new Map([['cpu', root]]), all: [root] };
  const running = pod([container({ cpu: '1' }, {})]);
  const pods = (): Pod[] => [
    running,
    { ...running, metadata: { deletionTimestamp: '2027-01-01T00:00:00Z' } },
    { ...running, status: { phase: 'Succeeded' } },
    { ...running, status: { phase: 'Failed' } },
  ];
  await new PodCgroups({ roots, log: silentLog, driver: 'cgroupfs', pidsMax: -1, allPods: {}, pods }).prepare(running);
  t.equal(readFileSync(`${root}/kubepods/burstable/cpu.shares`, 'utf8'), '2048');
});
