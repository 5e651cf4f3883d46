import t from 'tap';
import type { Container } from '../../../api/types/core-v1.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';
import { container, found, observed, pod, record, text, passingProbes } from '../testing/pods.ts';
import { systemClock } from '../../../base/clock.ts';
import { containerState } from '../../cri/types.ts';
import { plan } from '../plan/plan.ts';
import { podStatus } from '../status/pod-status.ts';
import { PodActions } from './pod-actions.ts';
import { PodWorkers } from './pod-workers.ts';

const withCpu = (cpu: string, more: Partial<Container> = {}) => ({
  containers: [container('c', { resources: { requests: { cpu } }, ...more })],
});

void t.test('an evicted pod holds its resources until its containers have exited', async (t) => {
  const { create, get, phase } = await startNode(t);
  const workers: PodWorkers[] = [];
  const set = Reflect.get(PodWorkers.prototype, 'set');
  t.capture(PodWorkers.prototype, 'set', function (this: PodWorkers, ...args: Parameters<typeof set>) {
    workers.push(this);
    set.apply(this, args);
  });
  const uid = create('a', withCpu('3'), { 'kuorum.dev/simulate': 'term=0 stop-after=1h' }).metadata?.uid ?? '';
  await eventually('the pod runs', () => phase('a') === 'Running');
  workers[0]?.disrupt(uid, { reason: 'Evicted', message: '', graceMs: 30_000, isDisruption: true });
  create('b', withCpu('3'));
  await eventually('the next pod is decided', () => ['Running', 'Failed'].includes(phase('b')));
  t.equal(get('b')?.status?.reason, 'OutOfcpu');
});

void t.test('a pod without a container yet is not resized beyond the free resources', async (t) => {
  const { create, get, phase, client, condition } = await startNode(t);
  const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'missing', key: 'a' } } }];
  create('a', withCpu('1', { env }));
  create('b', withCpu('2'));
  await eventually('both are admitted', () => phase('a') === 'Pending' && phase('b') === 'Running');
  await client.resource(pods).patch('a', 'merge', { spec: withCpu('3', { env }) }, 'default');
  create('c', withCpu('1'));
  await eventually('the next pod is decided', () => ['Running', 'Failed'].includes(phase('c')));
  t.equal(get('c')?.status?.reason, undefined, 'the waiting resize takes no room');
  await eventually('the resize waits', () => condition('a', 'PodResizePending') === 'True');
});

void t.test('a resize that the runtime refuses is reported, and does not hold up other containers', async (t) => {
  const resized = pod({ containers: [...withCpu('2').containers, container('d')] });
  const input = {
    pod: resized,
    observed: observed([found('c', containerState.running)]),
    record: record({ pod: resized, checked: resized, resources: new Map([['c-0', { requests: { cpu: '1' } }]]) }),
    probes: () => passingProbes,
    nowMs: 0,
  };
  const cri = { call: () => Promise.reject(new Error('device is busy')) };
  const actions = new PodActions({ cri, clock: { ...systemClock, monotonicMs: () => 0 } } as never);
  const resize = { type: 'resize-container', id: 'c-0', container: resized.spec!.containers[0]! } as const;
  await actions.perform(input.record, input.observed, resize);
  const { conditions } = podStatus({ ...input, runtimeName: 'x', hostIps: [], ending: false });
  t.hasStrict(conditions?.at(-1), { type: 'PodResizeInProgress', reason: 'Error', message: 'device is busy' });
  const { actions: next, wakeAtMs } = plan(input);
  t.strictSame(next.map(text), ['start d/0']);
  t.strictSame(plan({ ...input, nowMs: wakeAtMs }).actions.map(text), ['resize c-0', 'start d/0']);
});

void t.test('a restarted kubelet counts the pods that ran before when it admits a new one', async (t) => {
  const node = await startNode(t);
  const { create, get, phase } = node;
  create('z', withCpu('3'));
  await eventually('the pod runs', () => phase('z') === 'Running');
  await node.restart(async () => create('a', withCpu('3')));
  await eventually('the new pod is decided', () => ['Running', 'Failed'].includes(phase('a')));
  t.equal(get('a')?.status?.reason, 'OutOfcpu');
  t.equal(phase('z'), 'Running');
});

void t.test('a resize waits for room, and a smaller one that fits is applied', async (t) => {
  const { create, get, phase, client, condition } = await startNode(t);
  const resize = (cpu: string) => client.resource(pods).patch('a', 'merge', { spec: withCpu(cpu) }, 'default');
  const cpuNow = () => get('a')?.status?.containerStatuses?.[0]?.resources?.requests?.['cpu'];
  create('a', withCpu('1'));
  create('b', withCpu('2'));
  await eventually('both run', () => phase('a') === 'Running' && phase('b') === 'Running');
  await resize('3');
  await eventually('the resize waits', () => condition('a', 'PodResizePending') === 'True');
  t.equal(cpuNow(), '1');
  await resize('2');
  await eventually('it is applied', () => cpuNow() === '2' && condition('a', 'PodResizeInProgress') === undefined);
  t.equal(condition('a', 'PodResizePending'), undefined);
});
