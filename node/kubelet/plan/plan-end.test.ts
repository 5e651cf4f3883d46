import t from 'tap';
import { containerState } from '../../cri/types.ts';
import type { ObservedPod } from './observed-pod.ts';
import { planEnd } from './plan-end.ts';
import type { PodRecord } from './pod-record.ts';
import { container, found, lost, observed, pod, record, text } from '../testing/pods.ts';

const { running, exited } = containerState;
const side = container('side', { restartPolicy: 'Always' });
const stopped = (...ids: string[]): PodRecord => record({ stoppedSandboxes: new Set(ids) });

void t.test('planEnd stops containers, then sidecars in reverse order, then the sandbox', (t) => {
  const ending = pod({ initContainers: [side, container('i1'), container('side2', { restartPolicy: 'Always' })] });
  const all = [found('c', running), found('side', running), found('side2', running)];
  const steps: [name: string, ObservedPod, string[], finished: boolean, PodRecord?][] = [
    [
      'all stops are planned together, so that the preStop hooks run in parallel',
      observed(all),
      ['stop c-0', 'stop side2-0 after c-0', 'stop side-0 after c-0,side2-0'],
      false,
    ],
    ['a sidecar does not wait for exited containers', observed(all.slice(1, 2)), ['stop side-0'], false],
    ['stops an init container', observed([found('i1', running), all[1]!]), ['stop i1-0', 'stop side-0'], false],
    ['the sandbox is stopped last', observed([found('c', exited), found('side', exited)]), ['stop-sandbox s0'], false],
    [
      'a dead sandbox is stopped to release its network',
      observed([found('c', exited)], [lost('s0')]),
      ['stop-sandbox s0'],
      false,
    ],
    ['the sandbox is stopped already', observed([found('c', exited)], [lost('s0')]), [], true, stopped('s0')],
    ['no sandbox and no containers', observed([], []), [], true],
  ];
  for (const [name, state, actions, finished, known = record()] of steps) {
    const next = planEnd({ pod: ending, observed: state, record: known }, 1000, false);
    t.strictSame([next.actions.map(text), next.finished], [actions, finished], name);
  }
  const left = planEnd({ pod: ending, observed: observed([], [lost('s0')]), record: stopped('s0') }, 0, true);
  t.strictSame(left.actions.map(text), ['remove-sandbox s0']);
  t.end();
});
