import t from 'tap';
import type { PodSpec } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import type { ObservedPod } from './observed-pod.ts';
import { plan } from './plan.ts';
import { passingProbes, container, found, lost, nowMs, observed, pod, record, sandbox, text } from '../testing/pods.ts';

const { created, running, exited } = containerState;
const side = container('side', { restartPolicy: 'Always' });
const inits = { initContainers: [container('i1'), container('i2')] };
const debugged = { ephemeralContainers: [container('debug')] };
const cases: [name: string, spec: Partial<PodSpec>, observed: ObservedPod, actions: string[], more?: object][] = [
  ['a new pod gets a sandbox', {}, observed([], []), ['sandbox 0']],
  [
    'a pod with a sandbox gets its containers',
    { containers: [container('a'), container('b')] },
    observed([]),
    ['start a/0', 'start b/0'],
  ],
  ['a running container is left alone', {}, observed([found('c', running)]), []],
  ['init containers go first, one at a time', inits, observed([]), ['start i1/0']],
  ['nothing starts while an init container runs', inits, observed([found('i1', running)]), []],
  [
    'the next init container starts when the previous one has succeeded',
    inits,
    observed([found('i1', exited)]),
    ['start i2/0'],
  ],
  [
    'containers start after the last init container',
    inits,
    observed([found('i1', exited), found('i2', exited)]),
    ['start c/0'],
  ],
  ['a failed init container runs again', inits, observed([found('i1', exited, { exitCode: 1 })]), ['start i1/1']],
  [
    'with restartPolicy Never, a failed init container does not run again',
    { ...inits, restartPolicy: 'Never' },
    observed([found('i1', exited, { exitCode: 1 })]),
    [],
  ],
  ['init containers do not run again after they are garbage-collected', inits, observed([found('c', running)]), []],
  [
    'containers wait until a sidecar counts as started',
    { initContainers: [side] },
    observed([found('side', running)]),
    [],
    { started: false },
  ],
  [
    'containers start while a sidecar runs',
    { initContainers: [side] },
    observed([found('side', running)]),
    ['start c/0'],
  ],
  [
    'a sidecar that ended runs again',
    { initContainers: [side] },
    observed([found('side', exited), found('c', running)]),
    ['start side/1'],
  ],
  [
    'a sidecar that ended does not hold up later init containers',
    { initContainers: [side, ...inits.initContainers] },
    observed([found('side', exited), found('i1', exited)]),
    ['start side/1', 'start i2/0'],
  ],
  [
    'a sidecar that is starting again does not hold up the containers',
    { initContainers: [side, container('i1')] },
    observed([found('side', running), found('i1', exited)]),
    ['start c/0'],
    { started: false },
  ],
  ['a removed init container does not run again beside a later one', inits, observed([found('i2', running)]), []],
  [
    'a changed image does not interrupt an init container',
    { initContainers: [container('i1', { image: 'app:2' })] },
    observed([found('i1', running)]),
    [],
  ],
  [
    'a changed image stops a sidecar',
    { initContainers: [{ ...side, image: 'app:2' }] },
    observed([found('side', running)]),
    ['stop side-0'],
  ],
  ['Always restarts a successful container', {}, observed([found('c', exited)]), ['start c/1']],
  [
    'OnFailure does not restart a successful container',
    { restartPolicy: 'OnFailure' },
    observed([found('c', exited)]),
    [],
  ],
  [
    'OnFailure restarts a failed container',
    { restartPolicy: 'OnFailure' },
    observed([found('c', exited, { exitCode: 1 })]),
    ['start c/1'],
  ],
  [
    'Never does not restart a failed container',
    { restartPolicy: 'Never' },
    observed([found('c', exited, { exitCode: 1 })]),
    [],
  ],
  ['a container that failed to start is replaced', {}, observed([found('c', created)]), ['remove c-0', 'start c/1']],
  ['a failed liveness probe stops the container', {}, observed([found('c', running)]), ['stop c-0'], { live: false }],
  [
    'a changed image stops the container',
    { containers: [container('c', { image: 'app:2' })] },
    observed([found('c', running)]),
    ['stop c-0'],
  ],
  ['a sandbox that has died is stopped', {}, observed([found('c', exited)], [lost('s0')]), ['stop-sandbox s0']],
  [
    'after its sandbox has died, an init container runs again with the next attempt number',
    inits,
    observed([found('i1', exited)], [sandbox('s1', 1), lost('s0')]),
    ['start i1/1'],
  ],
  [
    'only the last two runs of a container are kept',
    {},
    observed([
      found('c', running, { metadata: { name: 'c', attempt: 3 } }),
      found('c', exited, { metadata: { name: 'c', attempt: 2 } }),
      found('c', exited, { metadata: { name: 'c', attempt: 1 } }),
    ]),
    ['remove c-1'],
  ],
  [
    'an ephemeral container starts next to running containers',
    debugged,
    observed([found('c', running)]),
    ['start debug/0'],
  ],
  [
    'an ephemeral container starts before the init containers are done',
    { ...inits, ...debugged },
    observed([found('i1', running)]),
    ['start debug/0'],
  ],
  [
    'an ephemeral container never restarts',
    debugged,
    observed([found('c', running), found('debug', exited, { exitCode: 1 })]),
    [],
  ],
  [
    'an ephemeral container does not restart in a new sandbox',
    debugged,
    observed([found('c', running, { sandboxId: 's1' }), found('debug', exited)], [sandbox('s1', 1)]),
    [],
  ],
  [
    'an ephemeral container that was created but never ran is replaced',
    debugged,
    observed([found('c', running), found('debug', created)]),
    ['remove debug-0', 'start debug/1'],
  ],
  [
    'an empty old sandbox is removed',
    {},
    observed([found('c', running, { sandboxId: 's1' })], [sandbox('s1', 1), lost('s0')]),
    ['remove-sandbox s0'],
  ],
];
for (const [name, spec, state, actions, probes] of cases) {
  void t.test(`plan: ${name}`, (t) => {
    const results = { ...passingProbes, ...probes };
    const next = plan({ pod: pod(spec), observed: state, record: record(), probes: () => results, nowMs });
    t.strictSame(next.actions.map(text), actions);
    t.end();
  });
}

void t.test('a container that was stopped because its spec changed is replaced, even with restartPolicy Never', (t) => {
  const containers = [container('c'), container('d', { image: 'app:2' })];
  const input = { pod: pod({ restartPolicy: 'Never', containers }), probes: () => passingProbes, nowMs };
  const stopping = plan({ ...input, observed: observed([found('c', exited), found('d', running)]), record: record() });
  t.hasStrict(stopping.actions, [{ type: 'stop-container', id: 'd-0', replaced: true }]);
  const stopped = observed([found('c', exited), found('d', exited)]);
  t.strictSame(
    plan({ ...input, observed: stopped, record: record() }).actions,
    [],
    'a container that exited by itself is not replaced',
  );
  const replacing = plan({ ...input, observed: stopped, record: record({ replaced: new Set(['d-0']) }) });
  t.strictSame(replacing.actions.map(text), ['start d/1']);
  t.end();
});

void t.test('an init container that the kubelet stopped runs again, even after exit code 0', (t) => {
  const next = plan({
    pod: pod({ initContainers: [container('i')] }),
    observed: observed([found('i', exited)]),
    record: record({ replaced: new Set(['i-0']) }),
    probes: () => passingProbes,
    nowMs,
  });
  t.strictSame(next.actions.map(text), ['start i/1']);
  t.end();
});

void t.test('plan waits for the end of a back-off', (t) => {
  const restarts = new Map([['c', { delayMs: 20_000, updatedMs: nowMs - 5000 }]]);
  const input = {
    pod: pod(),
    observed: observed([found('c', exited)]),
    record: record({ restarts }),
    probes: () => passingProbes,
  };
  t.match(plan({ ...input, nowMs }), { actions: { length: 0 }, wakeAtMs: nowMs + 19_000 });
  t.hasStrict(plan({ ...input, nowMs: nowMs + 19_000 }), { actions: [{ type: 'start-container' }] });
  const waiting = new Map([['c', { reason: 'ErrImagePull', message: '', retryAtMs: nowMs + 7 }]]);
  t.match(plan({ ...input, observed: observed([]), record: record({ waiting }), nowMs }), { wakeAtMs: nowMs + 7 });
  t.end();
});
