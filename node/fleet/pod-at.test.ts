import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { newRecord } from '../kubelet/plan/pod-record.ts';
import { podStatus } from '../kubelet/status/pod-status.ts';
import { podAfterStop, podAt, runsUntil, type PodMoment } from './pod-at.ts';

const shell = (name: string, script: string) => ({ name, image: 'box', command: ['sh', '-c', script] });
const podOf = (spec: object, annotations = {}): Pod =>
  ({ metadata: { name: 'p', namespace: 'x', uid: '12-ab', annotations }, spec }) as Pod;

const statusOf = (pod: Pod, { observed, restarts, waiting }: PodMoment, nowMs: number, ending = false) =>
  podStatus({
    pod,
    observed,
    record: { ...newRecord('12-ab'), restarts: new Map(restarts), waiting: new Map(waiting) },
    probes: () => ({ started: true, ready: true, live: true }),
    runtimeName: 'simulated',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending,
  });

const crashing = podOf({ containers: [shell('c', 'sleep 5; exit 1')] });
const job = { restartPolicy: 'Never', containers: [shell('c', 'sleep 2; exit 3')] };
const withInit = podOf({ initContainers: [shell('i', 'sleep 4')], containers: [{ name: 'c', image: 'nginx' }] });

const cases: { name: string; pod: Pod; atS: number; phase: string; state: object; restarts: number; nextS?: number }[] =
  [
    {
      name: 'a container that never exits',
      pod: podOf({ containers: [{ name: 'c', image: 'nginx' }] }),
      atS: 9,
      phase: 'Running',
      state: { running: {} },
      restarts: 0,
    },
    {
      name: 'a shell that waits for input',
      pod: podOf({ containers: [{ name: 'c', image: 'busybox', stdin: true }] }),
      atS: 9,
      phase: 'Running',
      state: { running: {} },
      restarts: 0,
    },
    { name: 'before a crash', pod: crashing, atS: 3, phase: 'Running', state: { running: {} }, restarts: 0, nextS: 5 },
    {
      name: 'the first restart comes at once',
      pod: crashing,
      atS: 6,
      phase: 'Running',
      state: { running: {} },
      restarts: 1,
      nextS: 10,
    },
    {
      name: 'the second restart waits for 10 s',
      pod: crashing,
      atS: 12,
      phase: 'Running',
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      restarts: 1,
      nextS: 20,
    },
    {
      name: 'the third restart waits for 20 s',
      pod: crashing,
      atS: 30,
      phase: 'Running',
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      restarts: 2,
      nextS: 45,
    },
    {
      name: 'a failed container with restartPolicy Never',
      pod: podOf(job),
      atS: 60,
      phase: 'Failed',
      state: { terminated: { exitCode: 3 } },
      restarts: 0,
    },
    {
      name: 'during an init container',
      pod: withInit,
      atS: 1,
      phase: 'Pending',
      state: { waiting: { reason: 'PodInitializing' } },
      restarts: 0,
      nextS: 4,
    },
    { name: 'after the init container', pod: withInit, atS: 5, phase: 'Running', state: { running: {} }, restarts: 0 },
    {
      name: 'a simulated image pull failure',
      pod: podOf({ containers: [{ name: 'c' }] }, { 'kuorum.dev/simulate': 'pull=fail' }),
      atS: 5,
      phase: 'Pending',
      state: { waiting: { reason: 'ImagePullBackOff' } },
      restarts: 0,
    },
  ];

void t.test('podAt computes a simulated pod’s state from its spec and start time', (t) => {
  for (const { name, pod, atS, phase, state, restarts, nextS } of cases) {
    const moment = podAt(pod, 0, atS * 1000, ['10.0.0.2']);
    const status = statusOf(pod, moment, atS * 1000);
    t.equal(status.phase, phase, name);
    t.match(status.containerStatuses?.[0], { state, restartCount: restarts }, name);
    t.equal(moment.nextMs, nextS && nextS * 1000, `${name}: next change`);
  }
  t.end();
});

void t.test('podAfterStop ends a pod with SIGTERM, or with SIGKILL when its grace period is over', (t) => {
  const ends = (annotation: string): unknown[] => {
    const pod = podOf({ containers: [{ name: 'c', image: 'nginx' }] }, { 'kuorum.dev/simulate': annotation });
    const { endMs, ...observed } = podAfterStop(pod, podAt(pod, 0, 1000, []), 1000, 31_000);
    const status = statusOf(pod, { observed, restarts: new Map(), waiting: new Map(), nextMs: undefined }, endMs, true);
    return [endMs, status.containerStatuses?.[0]?.state?.terminated?.exitCode, status.phase];
  };
  t.strictSame(ends(''), [1000, 143, 'Failed']);
  t.strictSame(ends('term=0 stop-after=2s'), [3000, 0, 'Succeeded']);
  t.strictSame(ends('term=ignore'), [31_000, 137, 'Failed']);
  t.strictSame(ends('term=ignore exit=0 after=5s'), [5000, 0, 'Succeeded'], 'it finishes within the grace period');
  t.strictSame(ends('term=ignore exit=0 after=60s'), [31_000, 137, 'Failed']);
  t.end();
});

void t.test('the back-off of a container that crashes every 400 s stays at five minutes', async (t) => {
  for (let hours = 2; hours < 10; hours++) {
    const { last, previous } = runsUntil({ exit: { code: 1, afterMs: 400_000 } }, () => true, 0, hours * 3_600_000);
    t.equal(last.startedMs - (previous?.endedMs ?? 0), 300_000);
  }
});

void t.test('a back-off’s message shows fractions of a second, as Go does', async (t) => {
  const moment = { ...podAt(crashing, 0, 11_000, []), restarts: new Map([['c', { delayMs: 1500, updatedMs: 5000 }]]) };
  t.match(statusOf(crashing, moment, 11_000).containerStatuses?.[0]?.state?.waiting?.message, /^back-off 1\.5s /);
});
