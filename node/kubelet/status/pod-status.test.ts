import t from 'tap';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import type { ObservedContainer, ObservedPod } from '../plan/observed-pod.ts';
import { podStatus } from './pod-status.ts';
import { passingProbes, container, found, lost, nowMs, observed, pod, record } from '../testing/pods.ts';

const { created, running, exited } = containerState;
const inits = { initContainers: [container('i1'), container('i2')] };
const side = container('side', { restartPolicy: 'Always' });
const debugged = { ephemeralContainers: [container('debug')] };
const phases: [name: string, spec: Partial<PodSpec>, observed: ObservedPod, ending: boolean, phase: string][] = [
  ['nothing yet', {}, observed([], []), false, 'Pending'],
  ['init containers run', inits, observed([found('i1', running)]), false, 'Pending'],
  [
    'one of two containers has not started',
    { containers: [container('c'), container('d')] },
    observed([found('c', running)]),
    false,
    'Pending',
  ],
  ['all run', {}, observed([found('c', running)]), false, 'Running'],
  ['a container exited and will restart', {}, observed([found('c', exited)]), false, 'Running'],
  ['all succeeded', { restartPolicy: 'Never' }, observed([found('c', exited)]), false, 'Succeeded'],
  ['one failed', { restartPolicy: 'Never' }, observed([found('c', exited, { exitCode: 1 })]), false, 'Failed'],
  [
    'a container failed and will restart',
    { restartPolicy: 'OnFailure' },
    observed([found('c', exited, { exitCode: 1 })]),
    false,
    'Running',
  ],
  [
    'an init container failed and is not restarted',
    { ...inits, restartPolicy: 'Never' },
    observed([found('i1', exited, { exitCode: 1 })]),
    false,
    'Failed',
  ],
  [
    'an init container failed, and a sidecar still runs',
    { initContainers: [side, container('i1')], restartPolicy: 'Never' },
    observed([found('side', running), found('i1', exited, { exitCode: 1 })]),
    false,
    'Pending',
  ],
  ['terminating, still running', {}, observed([found('c', running)]), true, 'Running'],
  ['terminated with exit code 0', {}, observed([found('c', exited)]), true, 'Succeeded'],
  ['terminated with a non-zero exit code', {}, observed([found('c', exited, { exitCode: 143 })]), true, 'Failed'],
  ['terminated before any container started', {}, observed([], []), true, 'Failed'],
];
for (const [name, spec, state, ending, phase] of phases) {
  void t.test(`phase: ${name}`, (t) => {
    const status = podStatus({
      pod: pod(spec),
      observed: state,
      record: record(),
      probes: () => passingProbes,
      runtimeName: 'test',
      hostIps: ['127.0.0.1'],
      nowMs,
      ending,
    });
    t.equal(status.phase, phase);
    t.end();
  });
}

void t.test('a pod with restartPolicy Never stays Running while its container is replaced', (t) => {
  const phase = (containers: ObservedContainer[], replaced: string[]) =>
    podStatus({
      pod: pod({ restartPolicy: 'Never' }),
      observed: observed(containers),
      record: record({ replaced: new Set(replaced) }),
      probes: () => passingProbes,
      runtimeName: 'test',
      hostIps: ['127.0.0.1'],
      nowMs,
      ending: false,
    }).phase;
  const second = found('c', created, { metadata: { name: 'c', attempt: 1 } });
  t.equal(phase([found('c', exited)], ['c-0']), 'Running', 'the old container has ended');
  t.equal(phase([second, found('c', exited)], ['c-0']), 'Running', 'the new container is created');
  t.equal(phase([{ ...second, state: running }, found('c', exited)], ['c-0']), 'Running');
  t.equal(phase([found('c', exited, { exitCode: 1 })], []), 'Failed');
  t.end();
});

void t.test('a pod stays Running and shows the last run while a new image cannot be pulled', (t) => {
  const waiting = new Map([['c', { reason: 'ErrImagePull', message: 'not found', retryAtMs: 0 }]]);
  const status = podStatus({
    pod: pod(),
    observed: observed([found('c', exited)]),
    record: record({ replaced: new Set(['c-0']), waiting }),
    probes: () => passingProbes,
    runtimeName: 'test',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending: false,
  });
  t.equal(status.phase, 'Running');
  t.hasStrict(status.containerStatuses, [
    { state: { waiting: { reason: 'ErrImagePull' } }, lastState: { terminated: { containerID: 'test://c-0' } } },
  ]);
  t.end();
});

void t.test('an ephemeral container has a status, but does not affect the pod’s phase or readiness', (t) => {
  const containers = [found('c', running), found('debug', exited, { exitCode: 2 })];
  const status = podStatus({
    pod: pod(debugged),
    observed: observed(containers),
    // a stale waiting reason from a failed start; the kubelet never retries an ephemeral container
    record: record({ waiting: new Map([['debug', { reason: 'RunContainerError', message: '', retryAtMs: 0 }]]) }),
    probes: () => passingProbes,
    runtimeName: 'test',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending: false,
  });
  t.hasStrict(status.ephemeralContainerStatuses, [
    { name: 'debug', ready: false, restartCount: 0, state: { terminated: { exitCode: 2, reason: 'Error' } } },
  ]);
  t.equal(status.phase, 'Running');
  t.equal(status.conditions?.find(({ type }) => type === 'Ready')?.status, 'True');
  t.end();
});

void t.test('unchanged conditions keep their lastTransitionTime, and conditions of other controllers are kept', (t) => {
  const before = pod({ readinessGates: [{ conditionType: 'example.com/ok' }] });
  const old = '2025-12-31T00:00:00Z';
  before.status = {
    conditions: [
      { type: 'ContainersReady', status: 'True', lastTransitionTime: old },
      { type: 'Ready', status: 'True', lastTransitionTime: old },
      { type: 'example.com/ok', status: 'False', lastTransitionTime: old },
    ],
  };
  const { conditions } = podStatus({
    pod: before,
    observed: observed([found('c', running)]),
    record: record(),
    probes: () => passingProbes,
    runtimeName: 'test',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending: false,
  });
  const of = (type: string) => conditions?.find((condition) => condition.type === type);
  t.hasStrict(of('ContainersReady'), { status: 'True', lastTransitionTime: old });
  t.hasStrict(of('Ready'), {
    status: 'False',
    reason: 'ReadinessGatesNotReady',
    message: 'the status of pod readiness gate "example.com/ok" is not "True", but False',
    lastTransitionTime: '2026-01-02T00:00:00Z',
  });
  t.hasStrict(of('example.com/ok'), { status: 'False', lastTransitionTime: old });
  t.end();
});

void t.test('a pod without pod-level resources reports the sum of its containers’ resources', (t) => {
  const sized = (name: string) => ({
    ...container(name),
    resources: { requests: { cpu: '500m', memory: '512Mi' }, limits: { memory: '1Gi' } },
  });
  const status = podStatus({
    pod: pod({ containers: [sized('c'), sized('d')], overhead: { cpu: '10m' } }),
    observed: observed([found('c', running)]),
    record: record(),
    probes: () => passingProbes,
    runtimeName: 'test',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending: false,
  });
  const requests = { cpu: '1010m', memory: '1Gi' };
  t.strictSame([status.allocatedResources, status.resources], [requests, { requests, limits: { memory: '2Gi' } }]);
  t.end();
});

void t.test('a final phase never changes, whatever the containers and the node report', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: ['127.0.0.1'], nowMs };
  const evicted = record({ failure: { reason: 'Evicted', message: 'm', graceMs: 0, isDisruption: true } });
  for (const [name, spec, state, ending] of phases) {
    const statusOf = (phase: string, own = record()) =>
      podStatus({ ...common, pod: { ...pod(spec), status: { phase } }, observed: state, record: own, ending });
    for (const phase of ['Succeeded', 'Failed']) t.equal(statusOf(phase).phase, phase, name);
    t.strictSame(statusOf('Succeeded', evicted), statusOf('Succeeded'), name);
  }
});

void t.test('the Initialized condition lists the init containers that have not finished', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: false };
  const status = podStatus({
    ...common,
    pod: pod(inits),
    observed: observed([found('i1', running)]),
    record: record(),
  });
  const condition = status.conditions?.find(({ type }) => type === 'Initialized');
  t.equal(condition?.message, 'containers with incomplete status: [i1 i2]');
});

void t.test('the Initialized condition stays True while the init containers run again', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: false };
  const condition = { type: 'Initialized', status: 'True', lastTransitionTime: '2025-12-31T00:00:00Z' };
  const again = { ...pod(inits), status: { conditions: [condition] } };
  const { conditions } = podStatus({
    ...common,
    pod: again,
    observed: observed([found('i1', running)]),
    record: record(),
  });
  t.hasStrict(
    conditions?.find(({ type }) => type === 'Initialized'),
    condition,
  );
});

void t.test('the final status terminates containers that never started, if it was their turn', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: true };
  const unknown = 'ContainerStatusUnknown';
  const killed = (name: string) => found(name, exited, { exitCode: 137 });
  const cases: Record<string, [Partial<PodSpec>, ObservedContainer[], reasons: string[]]> = {
    'no init containers': [{}, [], [unknown]],
    'before the first init container': [inits, [], [unknown, 'waiting', 'waiting']],
    'in the first init container': [inits, [killed('i1')], ['Error', 'waiting', 'waiting']],
    'in the last init container': [inits, [found('i1', exited), killed('i2')], ['Completed', 'Error', 'waiting']],
    'after the init containers': [
      inits,
      [found('i1', exited), found('i2', exited)],
      ['Completed', 'Completed', unknown],
    ],
  };
  for (const [name, [spec, containers, reasons]] of Object.entries(cases)) {
    for (const failure of [undefined, { reason: 'DeadlineExceeded', message: 'm' }]) {
      const status = podStatus({
        ...common,
        pod: pod(spec),
        observed: observed(containers),
        record: record({ failure }),
      });
      const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
      const actual = all.map(({ state }) => state?.terminated?.reason ?? 'waiting');
      t.strictSame(actual, reasons, `${failure?.reason ?? 'deleted'}: ${name}`);
    }
  }
});

void t.test('a completed init container keeps its status after it is removed from the runtime', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: false };
  const statusOf = (of: Pod, ...containers: ObservedContainer[]) =>
    podStatus({ ...common, pod: of, observed: observed(containers), record: record() });
  const status = statusOf(pod(inits), found('i1', exited), found('i2', exited), found('c', running));
  t.strictSame(statusOf({ ...pod(inits), status }, found('c', running)), status);
  const lost = statusOf({ ...pod(inits), status });
  t.ok(lost.initContainerStatuses?.[0]?.state?.waiting, 'unless it must run again');
  const failing = record();
  failing.waiting.set('i1', { reason: 'ErrImagePull', message: '', retryAtMs: nowMs });
  const inNewSandbox = observed([found('c', exited, { sandboxId: 'earlier' })]);
  const stuck = podStatus({ ...common, pod: { ...pod(inits), status }, observed: inNewSandbox, record: failing });
  t.equal(stuck.initContainerStatuses?.[0]?.state?.waiting?.reason, 'ErrImagePull', 'or cannot start again');
});

void t.test('the Ready condition lists unready containers in start order', async (t) => {
  const common = { probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: false };
  const subject = pod({ initContainers: [side, container('i')], containers: [container('z'), container('a')] });
  const { conditions } = podStatus({ ...common, pod: subject, observed: observed([]), record: record() });
  t.equal(conditions?.find(({ type }) => type === 'Ready')?.message, 'containers with unready status: [side z a]');
});

const bare = { record: record(), probes: () => passingProbes, runtimeName: 'test', hostIps: [], nowMs, ending: false };

void t.test('PodReadyToStartContainers says why it is false', async (t) => {
  const condition = (state: ObservedPod) => podStatus({ ...bare, pod: pod(), observed: state }).conditions?.[0];
  const reason = 'PodSandboxNotReady';
  t.hasStrict(condition(observed([], [])), { reason });
  t.hasStrict(condition(observed([], [lost('s0')])), { reason });
});

void t.test('the statuses of ephemeral containers are sorted by name', async (t) => {
  const ephemeralContainers = [container('b'), container('a')];
  const status = podStatus({ ...bare, pod: pod({ ephemeralContainers }), observed: observed([]) });
  t.hasStrict(status.ephemeralContainerStatuses, [{ name: 'a' }, { name: 'b' }]);
});
