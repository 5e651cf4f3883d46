import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { drawSchedule } from '../scenario/schedule.ts';
import { parseScenario } from '../scenario/read-scenario.ts';
import { chooseVictims } from './choose-victims.ts';

const replicas = ['replica-1', 'replica-2', 'replica-3'];
const scheduledOf = (entry: string) => {
  const [scheduled] = drawSchedule(parseScenario(`faults: [{fault: ${entry}}]`, 'my.yaml', '.'), 3, seededRandom(1));
  return { ...scheduled!, pick: 0 };
};

/** replica-1 leads. `lasting`, if set, is a fault that is still active on replica-3. */
const cases: readonly (readonly [fault: string, lasting: string | undefined, chosen: string[] | string])[] = [
  ['kill, target: leader', undefined, ['replica-1']],
  ['kill, target: follower', undefined, ['replica-2']],
  ['kill, target: replica-3', undefined, ['replica-3']],
  ['kill, target: leader', 'pause', 'it would leave no majority'],
  ['kill, target: leader', 'slow-disk', ['replica-1']],
  ['kill, target: leader, at: 1s', 'pause', ['replica-1']],
  ['kill, target: leader, at: 1s', 'replace', 'it would leave no majority'],
  ['replace, target: leader, at: 1s', 'pause', 'it would leave no majority'],
  ['slow-disk, target: replica-3', 'pause', 'replica-3 is down or already has a fault'],
  ['restart-all', 'slow-disk', 'another replica fault is still active'],
  ['node-cut, target: node-2', undefined, ['node-2']],
  ['pod-kill, target: a=b, count: all', undefined, ['web-1', 'web-2']],
  [
    'pod-kill, target: a=b, count: 3',
    undefined,
    'fewer than 3 running pods have the labels a=b in the namespace default',
  ],
];

void t.test(
  'chooseVictims picks the named target, and breaks the quorum only if the fault has a fixed time (`at`)',
  async (t) => {
    for (const [fault, other, chosen] of cases) {
      const running = { pod: ['web-2', 'web-1'], nod: ['node-1', 'node-2'] }[fault.slice(0, 3)] ?? replicas;
      const lasting = other === undefined ? [] : [{ scheduled: scheduledOf(other), victims: ['replica-3'] }];
      t.strictSame(
        chooseVictims(scheduledOf(fault), { replicas, leader: 'replica-1', running, lasting }),
        chosen,
        fault,
      );
    }
  },
);
