import t from 'tap';
import { plainName } from '../state/layout/component-names.ts';
import { StartOutcome } from './start-outcome.ts';

const members = ['replica-1', 'replica-2', 'replica-3'];
const cases: readonly [string, boolean, readonly string[], boolean][] = [
  ['one of three replicas', false, ['replica-2'], true],
  ['a replica and all nodes', false, ['replica-2', 'node-1', 'node-2'], true],
  ['a majority of the replicas', false, ['replica-2', 'replica-3'], false],
  ['the balancer', false, ['front'], false],
  ['a node of a new cluster', true, ['node-1'], false],
];

for (const [name, isNew, failing, goesOn] of cases) {
  void t.test(`StartOutcome: on failure of ${name}, the start ${goesOn ? 'continues' : 'fails'}`, async (t) => {
    const outcome = new StartOutcome({ members, quorum: 2, isNew, progress: () => {} });
    const ready = async (component: string): Promise<number> => {
      if (failing.includes(component)) throw new Error(`${component} broke`);
      return 1;
    };
    const all = [...members, 'front', 'node-1', 'node-2'];
    const added = Promise.all(all.map((component) => outcome.add(component, 'ready', ready(component))));
    await (goesOn ? added : t.rejects(added, / broke$/));
    t.strictSame([...outcome.faults.keys()], failing);
    for (const [component, text] of outcome.faults) {
      t.match(text, new RegExp(`^${component} broke\n.*\`kuorum start ${plainName(component)}\``));
      t.equal(text.includes('kuorum replace'), component.startsWith('replica'));
    }
  });
}

void t.test('StartOutcome: a start that fails on a paused component says how to resume it', async (t) => {
  const outcome = new StartOutcome({ members, quorum: 2, isNew: false, progress: () => {} });
  await outcome.addPaused('replica-1');
  await t.rejects(outcome.addPaused('replica-2'), /^replica-2 is paused; .*`kuorum resume replica-2`$/);
  await t.rejects(outcome.addPaused('front'), /^balancer is paused; .*`kuorum resume balancer`$/);
});

void t.test('StartOutcome: a replica that needs a repair is not advised to start again', async (t) => {
  const repairOf = (name: string): string => `kuorum replace ${name}`;
  const outcome = new StartOutcome({ members, quorum: 2, isNew: false, progress: () => {}, repairOf });
  await outcome.add('replica-3', 'ready', Promise.reject(new Error('removed')));
  t.equal(
    outcome.faults.get('replica-3'),
    'removed\n    it cannot start with this data; run `kuorum replace replica-3`',
  );
});

void t.test(
  'StartOutcome: the advice for a dangling link is to fix it, because a replacement is refused',
  async (t) => {
    const outcome = new StartOutcome({
      members,
      quorum: 2,
      isNew: false,
      progress: () => {},
      hasDanglingLink: () => true,
    });
    await outcome.add('replica-3', 'ready', Promise.reject(new Error('a links to b')));
    t.equal(outcome.faults.get('replica-3'), 'a links to b\n    fix that link, then run `kuorum start replica-3`');
  },
);
