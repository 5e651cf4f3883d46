import t from 'tap';
import type { ContainerRestartRule, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import type { ObservedPod } from './observed-pod.ts';
import { plan } from './plan.ts';
import type { Plan } from './actions.ts';
import type { PodRecord } from './pod-record.ts';
import { podStatus } from '../status/pod-status.ts';
import { roundAnnotation } from './restart-round.ts';
import { passingProbes, container, found, nowMs, observed, pod, record, text } from '../testing/pods.ts';

const { running, exited } = containerState;
const next = (of: Pod, state: ObservedPod, more: Partial<PodRecord> = {}, probes = passingProbes): Plan =>
  plan({ pod: of, observed: state, record: record(more), probes: () => probes, nowMs });
const statusOf = (of: Pod, state: ObservedPod, more: Partial<PodRecord> = {}, ending = false) =>
  podStatus({
    pod: of,
    observed: state,
    record: record(more),
    probes: () => passingProbes,
    runtimeName: 'test',
    hostIps: ['127.0.0.1'],
    nowMs,
    ending,
  });
const on = (action: string, ...values: number[]): ContainerRestartRule => ({
  action,
  exitCodes: { operator: 'In', values },
});
const side = container('side', { restartPolicy: 'Always' });
const failed = (name: string, exitCode: number) => found(name, exited, { exitCode });

const ends: [name: string, spec: Partial<PodSpec>, observed: ObservedPod, actions: string[], phase: string][] = [
  [
    'a container’s OnFailure overrides the pod’s Never',
    { restartPolicy: 'Never', containers: [container('c', { restartPolicy: 'OnFailure' })] },
    observed([failed('c', 1)]),
    ['start c/1'],
    'Running',
  ],
  [
    'a container’s Never overrides the pod’s Always',
    { containers: [container('c', { restartPolicy: 'Never' }), container('d')] },
    observed([failed('c', 1), found('d', running)]),
    [],
    'Running',
  ],
  [
    'a pod ends when all its containers have exited and none will restart',
    { containers: [container('c', { restartPolicy: 'Never' })] },
    observed([failed('c', 1)]),
    [],
    'Failed',
  ],
  [
    'an exit code that matches a Restart rule overrides Never',
    {
      restartPolicy: 'Never',
      containers: [container('c', { restartPolicy: 'Never', restartPolicyRules: [on('Restart', 42)] })],
    },
    observed([failed('c', 42)]),
    ['start c/1'],
    'Running',
  ],
  [
    'an init container’s OnFailure overrides the pod’s Never',
    { restartPolicy: 'Never', initContainers: [container('i', { restartPolicy: 'OnFailure' })] },
    observed([failed('i', 1)]),
    ['start i/1'],
    'Pending',
  ],
  [
    'if an init container with Never fails, the pod fails despite its own Always',
    { initContainers: [container('i', { restartPolicy: 'Never' })] },
    observed([failed('i', 1)]),
    [],
    'Failed',
  ],
  [
    'a pod whose containers have exited stays Running until its sidecars end',
    { restartPolicy: 'Never', initContainers: [side] },
    observed([found('c', exited), found('side', running)]),
    [],
    'Running',
  ],
  [
    'sidecars do not restart after the pod has finished',
    { restartPolicy: 'Never', initContainers: [side] },
    observed([found('c', exited), found('side', exited)]),
    [],
    'Succeeded',
  ],
];
for (const [name, spec, state, actions, phase] of ends) {
  void t.test(`restart policies: ${name}`, (t) => {
    t.strictSame(next(pod(spec), state).actions.map(text), actions);
    t.equal(statusOf(pod(spec), state).phase, phase);
    t.end();
  });
}

void t.test('an exit code can restart all containers, init containers first', (t) => {
  const trigger = container('c', { restartPolicy: 'Never', restartPolicyRules: [on('RestartAllContainers', 42)] });
  const spec = { restartPolicy: 'Never', initContainers: [container('i')], containers: [trigger, container('d')] };
  const round = (name: string, state: number, more = {}) => {
    const again = found(name, state, { metadata: { name, attempt: 1 }, ...more });
    return { ...again, annotations: { ...again.annotations, [roundAnnotation]: '1' } };
  };
  const restarting = (state: ObservedPod) =>
    statusOf(pod(spec), state).conditions?.find(({ type }) => type === 'AllContainersRestarting')?.status;
  const first = [found('i', exited), failed('c', 42)];
  const steps: [name: string, ObservedPod, actions: string[], phase: string, restarting: string][] = [
    [
      'before the exit',
      observed([found('i', exited), found('c', running), found('d', running)]),
      [],
      'Running',
      'False',
    ],
    ['running containers are stopped', observed([...first, found('d', running)]), ['stop d-0'], 'Pending', 'True'],
    ['then the init container runs again', observed([...first, failed('d', 137)]), ['start i/1'], 'Pending', 'True'],
    [
      'the others wait for the init container',
      observed([round('i', running), ...first, failed('d', 137)]),
      [],
      'Pending',
      'False',
    ],
    [
      'after the init container, the others start together',
      observed([round('i', exited), ...first, failed('d', 137)]),
      ['start c/1', 'start d/1'],
      'Running',
      'False',
    ],
    [
      'the earlier exit with code 42 triggers no second restart',
      observed([round('i', exited), round('c', exited, { exitCode: 1 }), round('d', running), ...first]),
      [],
      'Running',
      'False',
    ],
    [
      'another exit with code 42 triggers another restart',
      observed([round('i', exited), round('c', exited, { exitCode: 42 }), round('d', running), ...first]),
      ['stop d-1'],
      'Pending',
      'True',
    ],
  ];
  for (const [name, state, actions, phase, condition] of steps) {
    t.strictSame(next(pod(spec), state).actions.map(text), actions, name);
    t.strictSame([statusOf(pod(spec), state).phase, restarting(state)], [phase, condition], name);
  }
  t.match(next(pod(spec), observed([...first, found('d', running)])).actions, [{ graceMs: 0, withoutHook: true }]);
  t.match(next(pod(spec), observed([...first, failed('d', 137)])).actions, [{ round: 1, exitedMs: undefined }]);
  t.hasStrict(statusOf(pod(spec), observed([...first, failed('d', 137)])).containerStatuses, [
    { state: { waiting: { reason: 'RestartingAllContainers' } }, lastState: { terminated: { exitCode: 42 } } },
    { state: { waiting: { reason: 'RestartingAllContainers' } }, lastState: { terminated: { exitCode: 137 } } },
  ]);
  t.end();
});

void t.test('a container starts only after the postStart hook of the previous one has ended', (t) => {
  const hooked = container('a', { lifecycle: { postStart: { exec: {} } } });
  const spec = { containers: [hooked, container('b')] };
  const startHooks = new Set(['a-0']);
  t.strictSame(next(pod(spec), observed([])).actions.map(text), ['start a/0']);
  t.strictSame(next(pod(spec), observed([found('a', running)]), { startHooks }).actions, []);
  t.strictSame(next(pod(spec), observed([found('a', running)])).actions.map(text), ['start b/0']);
  const status = statusOf(pod(spec), observed([found('a', running)]), { startHooks });
  t.hasStrict(status.containerStatuses?.[0], { ready: false, state: { waiting: { reason: 'ContainerCreating' } } });

  const sidecar = { initContainers: [{ ...hooked, restartPolicy: 'Always' }, container('i')] };
  t.strictSame(next(pod(sidecar), observed([found('a', running)]), { startHooks }).actions, []);
  t.strictSame(next(pod(sidecar), observed([found('a', running)])).actions.map(text), ['start i/0']);
  t.end();
});

void t.test('the grace period of a failed probe overrides that of the pod', (t) => {
  const livenessProbe = { terminationGracePeriodSeconds: 3 };
  const startupProbe = { terminationGracePeriodSeconds: 60 };
  const stop = (started: boolean, more = {}, spec = {}) => {
    const probed = pod({ containers: [container('c', more)], terminationGracePeriodSeconds: 20, ...spec });
    return next(probed, observed([found('c', running)]), {}, { started, ready: false, live: false }).actions;
  };
  const restarted = 'Container c failed liveness probe, will be restarted';
  t.match(stop(true, { livenessProbe, startupProbe }), [{ graceMs: 3000, why: restarted }]);
  t.match(stop(false, { livenessProbe, startupProbe }), [{ graceMs: 60_000, why: /startup/ }]);
  t.match(stop(true, { livenessProbe: {}, startupProbe }), [{ graceMs: 20_000 }]);
  t.hasStrict(stop(true, { livenessProbe }, { restartPolicy: 'Never' }), [
    { why: 'Container c failed liveness probe' },
  ]);
  t.end();
});

void t.test("a sidecar's exit restarts all containers only if the pod's work was not over", (t) => {
  const sidecar = container('s', { restartPolicy: 'Always', restartPolicyRules: [on('RestartAllContainers', 143)] });
  const job = pod({ restartPolicy: 'Never', initContainers: [sidecar, container('i')] });
  /** the exit codes of the containers, in the order of their exits */
  const cases: [Record<string, number>, string][] = [
    [{ i: 0, c: 0, s: 143 }, 'Succeeded'],
    [{ i: 0, c: 1, s: 143 }, 'Failed'],
    [{ i: 1, s: 143 }, 'Failed'],
    [{ i: 0, s: 143, c: 137 }, 'Pending'],
    [{ s: 143, i: 137 }, 'Pending'],
  ];
  for (const [codes, phase] of cases) {
    const exits = Object.entries(codes);
    const state = observed(exits.map(([name, exitCode], i) => found(name, exited, { exitCode, finishedAt: i + 1 })));
    const actions = phase === 'Pending' ? ['start s/1'] : [];
    t.strictSame([statusOf(job, state).phase, next(job, state).actions.map(text)], [phase, actions], exits.join(' '));
  }
  t.end();
});

void t.test('a container that the kubelet replaces, as for a new image, does not restart all containers', (t) => {
  const own = container('s', { restartPolicy: 'Always', restartPolicyRules: [on('RestartAllContainers', 143)] });
  const both = pod({ containers: [own, container('c')] });
  const stopped = [found('s', exited, { exitCode: 143 }), found('c', running)];
  t.strictSame(next(both, observed(stopped), { replaced: new Set(['s-0']) }).actions.map(text), ['start s/1']);
  const again = found('s', running, { metadata: { name: 's', attempt: 1 } });
  t.strictSame(next(both, observed([again, ...stopped])).actions, [], 'nor does it after a restart of the kubelet');
  t.end();
});

void t.test('a container that has ended reports the resources of a later resize', (t) => {
  const withCpu = (cpu: string) => pod({ containers: [container('c', { resources: { requests: { cpu } } })] });
  const allocated = withCpu('100m');
  const more = { allocated, resources: new Map([['c-0', { requests: { cpu: '800m' } }]]) };
  const cpuIn = (state: number) =>
    statusOf(allocated, observed([found('c', state)]), more).containerStatuses?.[0]?.allocatedResources?.['cpu'];
  t.strictSame([cpuIn(running), cpuIn(exited)], ['800m', '100m']);
  t.end();
});
