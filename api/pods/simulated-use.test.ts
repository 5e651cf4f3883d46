import t from 'tap';
import type { Pod } from '../types/core-v1.ts';
import { loadIn, simulatedCounters, simulatedUse, type Use } from './simulated-use.ts';

const mebibyte = 1024 * 1024;
const minuteMs = 60_000;

const podWith = (annotations: Record<string, string>, limits?: Record<string, string>): Pod => ({
  metadata: { name: 'p', annotations },
  spec: { containers: [{ name: 'web', ...(limits && { resources: { limits } }) }, { name: 'sidecar' }] },
});
const useOf = (pod: Pod, index = 0, nowMs = 0, share?: Partial<Use>): [milliCores: number, mebibytes: number] => {
  const container = pod.spec?.containers[index];
  if (container === undefined) throw new Error('no such container');
  const { nanoCores, bytes } = simulatedUse(pod, container, nowMs, share);
  return [nanoCores / 1e6, bytes / mebibyte];
};

void t.test('simulatedUse reads the annotations of the pod and of its container', (t) => {
  t.strictSame(useOf(podWith({})), [1, 10], 'the default is the usage of an idle server');
  const both = podWith({ 'kuorum.dev/simulate': 'cpu=250m memory=64Mi', 'kuorum.dev/simulate.sidecar': 'cpu=0' });
  t.strictSame(useOf(both), [250, 64]);
  t.strictSame(useOf(both, 1), [0, 10]);
  for (const text of ['cpu=much', 'cpu=-1', 'cpu=', 'cpu=1..x', 'cpu=x..1']) {
    t.strictSame(useOf(podWith({ 'kuorum.dev/simulate': text })), [1, 10], text);
  }
  t.end();
});

void t.test('simulatedUse stays within the container’s limits', (t) => {
  const greedy = podWith({ 'kuorum.dev/simulate': 'cpu=2 memory=1Gi' }, { cpu: '300m', memory: '128Mi' });
  t.strictSame(useOf(greedy), [300, 128]);
  const unlimited = podWith({ 'kuorum.dev/simulate': 'cpu=2 memory=1Gi' }, { cpu: '0', memory: '0' });
  t.strictSame(useOf(unlimited), [2000, 1024], 'a limit of 0 means no limit');
  t.end();
});

void t.test('usage given as a range rises and falls once per period, based on clock time', (t) => {
  const wave = podWith({ 'kuorum.dev/simulate': 'cpu=100m..900m every=4m' });
  t.strictSame(
    [0, 1, 2, 3, 4].map((minutes) => Math.round(useOf(wave, 0, minutes * minuteMs)[0])),
    [100, 500, 900, 500, 100],
  );
  t.end();
});

void t.test('the first container reports the pod’s share of its owner’s kuorum.dev/load', (t) => {
  const share = loadIn('cpu=500m memory=20Mi', 0);
  t.strictSame(useOf(podWith({}), 0, 0, share), [500, 20]);
  t.strictSame(useOf(podWith({}), 1, 0, share), [1, 10]);
  t.strictSame(useOf(podWith({ 'kuorum.dev/simulate': 'cpu=50m' }), 0, 0, share), [550, 20]);
  t.strictSame(loadIn('every=5m', 0), {});
  t.end();
});

void t.test('simulatedCounters grow at the rate that simulatedUse reports', (t) => {
  for (const text of ['', 'cpu=250m memory=64Mi', 'cpu=100m..900m every=4m']) {
    const annotations = { 'kuorum.dev/simulate': text };
    const at = (ms: number): number => simulatedCounters(annotations, 'web', minuteMs, ms).cpuNanoseconds;
    for (const ms of [2 * minuteMs, 3.3 * minuteMs]) {
      const milliCores = (at(ms + 500) - at(ms - 500)) / 1e6;
      t.ok(Math.abs(milliCores - useOf(podWith(annotations), 0, ms)[0]) < 0.1, `${text}: ${milliCores}`);
    }
    t.equal(at(minuteMs), 0);
  }
  t.equal(simulatedCounters({ 'kuorum.dev/simulate': 'memory=64Mi' }, 'web', 0, 5).bytes, 64 * mebibyte);
  t.end();
});
