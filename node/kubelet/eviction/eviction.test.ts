import t from 'tap';
import type { Container, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { defaultSettings, type KubeletSettings } from '../configuration/fields.ts';
import type { PodStats } from '../stats/summary-types.ts';
import { evictionMessage, limitsStorage, storageExcess } from './eviction-messages.ts';
import { type Observations, observationsOf } from './observations.ts';
import { noEviction, planEviction } from './plan-eviction.ts';
import { rankPods } from './rank-pods.ts';
import { thresholdsOf } from './thresholds.ts';

const Mi = 1024 * 1024;
const time = '2026-01-02T00:00:00Z';
const settings = (more: Partial<KubeletSettings>): KubeletSettings => ({ ...defaultSettings, ...more });
const memoryFree = (available: number): Observations => ({ 'memory.available': { available, capacity: 1000 * Mi } });

void t.test('a node with no free memory still reports its capacity, which percentage thresholds need', (t) => {
  const found = observationsOf({ memory: { availableBytes: 0, workingSetBytes: Mi } } as never);
  t.strictSame(found, { 'memory.available': { available: 0, capacity: Mi } });
  t.end();
});

void t.test('thresholdsOf parses sizes and percentages, and reports invalid settings', (t) => {
  t.equal(thresholdsOf(defaultSettings).length, 5);
  t.strictSame(thresholdsOf(settings({ evictionHard: { 'nodefs.available': '0%' } })), [], '0% disables the threshold');
  t.strictSame(thresholdsOf(settings({ evictionHard: { 'nodefs.available': '100%' } })), [], '100% disables it too');
  t.equal(thresholdsOf(settings({ evictionHard: {}, mergeDefaultEvictionSettings: true })).length, 5);
  const wrong: [Partial<KubeletSettings>, RegExp][] = [
    [{ evictionHard: { 'memory.available': '200%' } }, /200% is more than 100%/],
    [{ evictionHard: { 'memory.free': '1Mi' } }, /unsupported eviction signal memory.free/],
    [{ evictionHard: { 'memory.available': 'little' } }, /"little" is neither a size nor a percentage/],
    [{ evictionSoft: { 'memory.available': '1Gi' } }, /grace period must be specified .* memory.available/],
    [{ evictionSoftGracePeriod: { 'memory.free': '1m' } }, /^evictionSoftGracePeriod: unsupported eviction signal/],
    [{ evictionMinimumReclaim: { 'memory.free': '1Mi' } }, /^evictionMinimumReclaim: unsupported eviction signal/],
  ];
  t.doesNotThrow(() => thresholdsOf(settings({ evictionMinimumReclaim: { 'allocatableMemory.available': '1Mi' } })));
  for (const [more, message] of wrong) t.throws(() => thresholdsOf(settings(more)), { message });
  t.end();
});

void t.test('planEviction waits for the grace period of soft thresholds, and delays clearing node conditions', (t) => {
  const thresholds = thresholdsOf(
    settings({
      evictionHard: { 'memory.available': '100Mi' },
      evictionSoft: { 'memory.available': '30%' },
      evictionSoftGracePeriod: { 'memory.available': '30s' },
      evictionMinimumReclaim: { 'memory.available': '50Mi' },
    }),
  );
  let before = noEviction;
  const look = (seconds: number, free: number): [string[], string | undefined] => {
    const observations = memoryFree(free * Mi);
    const step = planEviction({ thresholds, observations, before, nowMs: seconds * 1000, transitionMs: 60_000 });
    before = step.state;
    const { reclaim } = step;
    return [[...step.pressures], reclaim && (reclaim.isSoft ? 'soft' : 'hard')];
  };
  const pressure = ['MemoryPressure'];
  t.strictSame(look(0, 500), [[], undefined]);
  t.strictSame(look(10, 250), [pressure, undefined], 'the soft threshold is crossed');
  t.strictSame(look(20, 90), [pressure, 'hard'], 'a hard threshold applies at once');
  t.strictSame(look(30, 120), [pressure, 'hard'], 'the hard threshold applies until the minimum reclaim is reached');
  t.strictSame(look(40, 160), [pressure, 'soft'], 'the soft threshold’s grace period has passed');
  t.strictSame(look(50, 400), [pressure, undefined], 'the condition stays');
  t.strictSame(look(99, 400), [pressure, undefined]);
  t.strictSame(look(101, 400), [[], undefined], 'the condition clears a minute after the pressure was last seen');
  t.end();
});

const container = (name: string, requests: Record<string, string> = {}, limits = {}): Container => ({
  name,
  resources: { requests, limits },
});
const pod = (name: string, spec: Partial<PodSpec> = {}, annotations = {}): Pod => ({
  metadata: { name, uid: name, annotations },
  spec: { containers: [container('c')], ...spec },
});
const using = (bytes: number, more: Partial<PodStats> = {}): PodStats => ({
  podRef: { name: '', namespace: '', uid: '' },
  startTime: time,
  containers: [{ name: 'c', startTime: time, memory: { time, workingSetBytes: bytes } }],
  memory: { time, workingSetBytes: bytes },
  ...more,
});

void t.test('rankPods skips critical pods, and sorts by whether usage exceeds requests, priority, then excess', (t) => {
  const within = { containers: [container('c', { memory: '1Gi' })] };
  const candidates = [
    { pod: pod('critical', { priority: 2_000_000_000 }), stats: using(900 * Mi) },
    { pod: pod('static', {}, { 'kubernetes.io/config.source': 'file' }), stats: using(900 * Mi) },
    { pod: pod('modest', within), stats: using(500 * Mi) },
    { pod: pod('important', { priority: 10 }), stats: using(800 * Mi) },
    { pod: pod('small'), stats: using(10 * Mi) },
    { pod: pod('large-uid', {}, { 'kubernetes.io/config.source': 'file' }), stats: using(300 * Mi) },
  ];
  const names = rankPods(candidates, 'memory.available').map((each) => each.pod.metadata?.name);
  t.strictSame(names, ['large-uid', 'small', 'important', 'modest'], 'a pod from the API cannot pose as a static pod');
  t.end();
});

void t.test('evictionMessage matches Kubernetes’ wording', (t) => {
  const [threshold] = thresholdsOf(settings({ evictionHard: { 'memory.available': '100Mi' } }));
  if (threshold === undefined) throw new Error('expected one threshold');
  const candidate = { pod: pod('p', { containers: [container('c', { memory: '1Mi' })] }), stats: using(3 * Mi) };
  t.equal(
    evictionMessage(candidate, threshold, memoryFree(90 * Mi)),
    'The node was low on resource: memory. Threshold quantity: 100Mi, available: 90Mi. ' +
      'Container c was using 3Mi, request is 1Mi, has larger consumption of memory. ',
  );
  t.match(evictionMessage(candidate, threshold, memoryFree(1000)), /available: 1k\. /);
  const blames = (spec: Partial<PodSpec>): boolean =>
    evictionMessage({ ...candidate, pod: pod('p', { containers: [], ...spec }) }, threshold, {}).includes(
      'Container c',
    );
  t.ok(blames({ initContainers: [container('c', { memory: '1Mi' })] }));
  t.notOk(blames({ initContainers: [container('c', { memory: '4Mi' })] }), 'an init container within its request');
  t.notOk(blames({ ephemeralContainers: [{ name: 'c' }] }), 'an ephemeral container cannot request anything');
  t.end();
});

void t.test('storageExcess names the exceeded storage limit', (t) => {
  const limited = { containers: [container('c', {}, { 'ephemeral-storage': '2Mi' })] };
  const volumes = [{ name: 'v', emptyDir: { sizeLimit: '1Mi' } }];
  const disk = (usedBytes: number) => ({ time, usedBytes });
  const cases: Record<string, [spec: Partial<PodSpec>, stats: Partial<PodStats>, expected: string | undefined]> = {
    'an emptyDir': [
      { volumes },
      { volume: [{ name: 'v', ...disk(2 * Mi) }] },
      'Usage of EmptyDir volume "v" exceeds the limit "1Mi". ',
    ],
    'an emptyDir within its limit': [{ volumes }, { volume: [{ name: 'v', ...disk(Mi) }] }, undefined],
    'all containers': [
      limited,
      { 'ephemeral-storage': disk(3 * Mi) },
      'Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. ',
    ],
    'one container': [
      limited,
      { containers: [{ name: 'c', startTime: time, rootfs: disk(Mi), logs: disk(1.5 * Mi) }] },
      'Container c exceeded its local ephemeral storage limit "2Mi". ',
    ],
  };
  for (const [name, [spec, stats, expected]] of Object.entries(cases)) {
    t.equal(storageExcess({ pod: pod('p', spec), stats: using(0, stats) }), expected, name);
  }
  t.end();
});

void t.test('a pod’s storage limit includes init containers and sidecars; critical pods are exempt', async (t) => {
  const limited = (name: string, limit: string) => ({ name, resources: { limits: { 'ephemeral-storage': limit } } });
  const sidecar = (limit: string) => [{ ...limited('s', limit), restartPolicy: 'Always' }];
  const disk = { time, usedBytes: 3 * Mi };
  const stats = using(0, { 'ephemeral-storage': disk, containers: [{ name: 's', startTime: time, rootfs: disk }] });
  const excess = (more: Partial<PodSpec>) =>
    storageExcess({ pod: { spec: { containers: [limited('c', '2Mi')], ...more } }, stats });
  t.equal(excess({ initContainers: sidecar('4Mi') }), undefined);
  t.equal(excess({ initContainers: [limited('i', '4Mi')] }), undefined);
  t.match(excess({ initContainers: sidecar('2Mi') }), /^Container s exceeded/);
  t.equal(excess({ initContainers: [limited('i', '4Mi'), ...sidecar('0')] }), undefined, '0 means no limit');
  t.equal(excess({ priority: 2_000_000_000 }), undefined);
  t.ok(limitsStorage({ spec: { containers: [], initContainers: sidecar('2Mi') } }));
});
