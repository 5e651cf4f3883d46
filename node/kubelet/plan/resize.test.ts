import t from 'tap';
import type { Container, Pod, ResourceRequirements } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import { found } from '../testing/pods.ts';
import { newRecord } from './pod-record.ts';
import { allocatedPod, memoryInUse, resizeCondition, resizeOf, resizePending } from './resize.ts';

const podOf = (...containers: Container[]): Pod => ({ metadata: { name: 'p' }, spec: { containers } });
const limited = (cpu: string, memory = '1Mi', more: Partial<Container> = {}): Container => ({
  name: 'c',
  resources: { requests: { cpu, memory } },
  ...more,
});
const had = (resources: ResourceRequirements) => ({ ...newRecord('u'), resources: new Map([['id', resources]]) });

void t.test('a container is resized in place, unless a changed resource’s resizePolicy requires a restart', (t) => {
  const record = had({ requests: { cpu: '100m', memory: '1Mi' } });
  const how = (container: Container) => resizeOf({ pod: podOf(container), record }, container, { id: 'id' });
  const restartsForMemory = { resizePolicy: [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }] };
  t.equal(how(limited('0.1', '1024Ki')), undefined, 'the same quantities in another notation');
  t.equal(how(limited('200m')), 'update');
  t.equal(how(limited('200m', '1Mi', restartsForMemory)), 'update');
  t.equal(how(limited('100m', '2Mi', restartsForMemory)), 'restart');
  t.end();
});

void t.test('a restarted kubelet reads a container’s resources from the status', (t) => {
  const container = limited('200m');
  const pod = podOf(container);
  const input = { pod, record: newRecord('u') };
  t.equal(resizeOf(input, container, { id: 'id' }), undefined, 'without a status, the spec is assumed to be in effect');
  const status = { name: 'c', containerID: 'containerd://id', resources: { requests: { cpu: '100m' } } };
  pod.status = { containerStatuses: [{ ...status, image: '', imageID: '', ready: true, restartCount: 0 }] };
  t.equal(resizeOf(input, container, { id: 'id' }), 'update');
  t.end();
});

void t.test('a resize waits for free resources, and is infeasible if the node is too small', (t) => {
  const allocatable = { cpu: 1000, memory: 2 ** 30 };
  t.equal(resizePending(podOf(limited('600m')), [podOf(limited('400m'))], allocatable), undefined);
  t.hasStrict(resizePending(podOf(limited('600m')), [podOf(limited('500m'))], allocatable), { reason: 'Deferred' });
  const never = resizePending(podOf(limited('2')), [], allocatable);
  t.match(never, { reason: /^Infeasible$/, message: /capacity: cpu, requested: 2000, capacity: 1000$/ });
  t.hasStrict(resizeCondition(never, true), { type: 'PodResizePending', reason: 'Infeasible' });
  t.hasStrict(resizeCondition(undefined, true), { type: 'PodResizeInProgress' });
  t.equal(resizeCondition(undefined, false), undefined);
  t.end();
});

void t.test('a container without a limit inherits its pod’s limit', async (t) => {
  const container = { name: 'c', resizePolicy: [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }] };
  const before = { limits: { cpu: '1', memory: '1Mi' } };
  const record = { ...had({}), podResources: new Map([['id', before]]) };
  const how = (resources: ResourceRequirements) =>
    resizeOf({ pod: { spec: { containers: [container], resources } }, record }, container, { id: 'id' });
  t.equal(how(before), undefined);
  t.equal(how({ limits: { cpu: '2', memory: '1Mi' } }), 'update');
  t.equal(how({ limits: { cpu: '1', memory: '2Mi' } }), 'restart');
});

void t.test('a pod’s memory limit shrinks only to more than its containers use together', async (t) => {
  const containers = ['a', 'b'].map((name) => found(name, containerState.running));
  const record = newRecord('u');
  for (const { id } of containers) record.podResources.set(id, { limits: { memory: '1000' } });
  const cri = { call: async () => ({ stats: { memory: { workingSetBytes: { value: 300 } } } }) };
  const errorFor = async (memory: string) => {
    const spec = { containers: [{ name: 'a' }, { name: 'b' }], resources: { limits: { memory } } };
    return (await memoryInUse({ pod: { spec }, record }, { sandboxes: [], containers }, cri as never))?.message;
  };
  t.equal(await errorFor('601'), undefined);
  t.match(await errorFor('600'), /set pod memory limit \(600\) below current usage$/);
  t.match(await errorFor('300'), /set container "a" memory limit \(300\)/);
});

void t.test('allocatedPod takes the resources from the last granted version, or else from the status', async (t) => {
  const { resources } = limited('1');
  const status = { name: 'c', resources, image: '', imageID: '', ready: true, restartCount: 0 };
  const pod = { ...podOf(limited('1000')), status: { containerStatuses: [status] } };
  t.strictSame(allocatedPod(pod).spec?.containers, [limited('1')]);
  t.strictSame(allocatedPod(pod, podOf(limited('2'))).spec?.containers, [limited('2')]);
});
