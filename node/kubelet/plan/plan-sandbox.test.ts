import t from 'tap';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import type { ObservedPod } from './observed-pod.ts';
import { plan, type PlanInput } from './plan.ts';
import { passingProbes, container, found, lost, nowMs, observed, pod, record, sandbox, text } from '../testing/pods.ts';

const { running, exited } = containerState;
const side = container('side', { restartPolicy: 'Always' });
const inputOf = (of: Pod, state: ObservedPod, more = {}): PlanInput => ({
  pod: of,
  observed: state,
  record: record({ stoppedSandboxes: new Set(['s0']), ...more }),
  probes: () => passingProbes,
  nowMs,
});
const withoutAddress = { ...sandbox('s0'), network: { ip: '' } };

const cases: [name: string, spec: Partial<PodSpec>, observed: ObservedPod, actions: string[], isOver?: boolean][] = [
  [
    'containers in a dead sandbox are stopped first, sidecars last',
    { initContainers: [side] },
    observed([found('c', running), found('side', running)], [lost('s0')]),
    ['stop c-0', 'stop side-0 after c-0'],
  ],
  [
    'a new sandbox is created once the containers have exited',
    {},
    observed([found('c', exited)], [lost('s0')]),
    ['sandbox 1'],
  ],
  [
    'if a pod has two ready sandboxes, both are stopped',
    {},
    observed([found('c', exited, { sandboxId: 's1' })], [sandbox('s1', 1), sandbox('s0')]),
    ['stop-sandbox s1', 'stop-sandbox s0'],
  ],
  ['a sandbox without an address counts as lost', {}, observed([found('c', running)], [withoutAddress]), ['stop c-0']],
  [
    'with hostNetwork, a sandbox without an address does not count as lost',
    { hostNetwork: true },
    observed([found('c', running)], [withoutAddress]),
    [],
  ],
  [
    'with restartPolicy Never, the pod finishes when its containers exit',
    { restartPolicy: 'Never' },
    observed([found('c', exited, { exitCode: 137 })], [lost('s0')]),
    [],
    true,
  ],
  [
    'with restartPolicy Never, a new sandbox is created if a failed container has its own OnFailure policy',
    { restartPolicy: 'Never', containers: [container('c'), container('d', { restartPolicy: 'OnFailure' })] },
    observed([found('c', exited), found('d', exited, { exitCode: 137 })], [lost('s0')]),
    ['sandbox 1'],
  ],
  [
    'with restartPolicy OnFailure, a container that succeeded does not run again',
    { restartPolicy: 'OnFailure', containers: [container('c'), container('d')] },
    observed([found('c', exited), found('d', exited, { exitCode: 137 })], [sandbox('s1', 1), lost('s0')]),
    ['start d/1'],
  ],
  [
    'init containers run again in the new sandbox',
    { initContainers: [container('i'), side] },
    observed([found('i', exited), found('side', exited), found('c', exited)], [sandbox('s1', 1), lost('s0')]),
    ['start i/1'],
  ],
  [
    'with restartPolicy Never, an interrupted init container fails the pod',
    { restartPolicy: 'Never', initContainers: [container('i')] },
    observed([found('i', exited, { exitCode: 137 })], [lost('s0')]),
    [],
    true,
  ],
];
for (const [name, spec, state, actions, isOver = false] of cases) {
  void t.test(`plan of a pod whose sandbox is lost: ${name}`, (t) => {
    const next = plan(inputOf(pod(spec), state));
    t.strictSame([next.actions.map(text), next.isOver ?? false], [actions, isOver]);
    t.end();
  });
}

void t.test('with OnFailure, a container restarts if it exits on SIGTERM after its sandbox died', (t) => {
  const onFailure = pod({ restartPolicy: 'OnFailure' });
  const next = plan(inputOf(onFailure, observed([found('c', running)], [lost('s0')])));
  t.hasStrict(next.actions, [{ type: 'stop-container', id: 'c-0', replaced: true }]);
  const ended = observed([found('c', exited)], [lost('s0')]);
  t.strictSame(plan(inputOf(onFailure, ended, { replaced: new Set(['c-0']) })).actions.map(text), ['sandbox 1']);
  t.ok(plan(inputOf(onFailure, ended)).isOver, 'a container that exited on its own does not restart');
  t.end();
});

void t.test('containers start only when their volumes are ready', (t) => {
  const mounts = container('c', { volumeMounts: [{ name: 'cert', mountPath: '/cert' }] });
  const volumes = [
    { name: 'cert', secret: {} },
    { name: 'unused', secret: {} },
  ];
  const waits = pod({ containers: [mounts], volumes });
  const next = (state: ObservedPod, more = {}) => plan(inputOf(waits, state, more));
  const isThere = { volumes: new Map([['cert', '/somewhere']]) };
  t.strictSame(next(observed([], [])).actions.map(text), ['mount']);
  t.strictSame(next(observed([], []), isThere).actions.map(text), ['sandbox 0']);
  t.strictSame(
    next(observed([found('c', exited)])).actions.map(text),
    ['mount'],
    'a restarted kubelet mounts the volumes first',
  );
  t.strictSame(next(observed([found('c', running)])).actions, [], 'a running container already has its volumes');
  const mountFailure = { retryAtMs: nowMs + 500, delayMs: 500 };
  t.match(next(observed([], []), { mountFailure }), { actions: { length: 0 }, wakeAtMs: nowMs + 500 });
  t.end();
});
