import t from 'tap';
import { attemptGroup, refusalOf } from './group-attempt.ts';
import { podInfoOf } from '../cache/pod-info.ts';

interface Case {
  /** one character per pod: `+` if it fits on a node, `-` if it does not */
  readonly pods: string;
  readonly minCount: number;
  readonly scheduled?: number;
  readonly tried: number;
  readonly refusal?: string;
  /** the expected scheduling failure messages for the first and the last pod */
  readonly says?: readonly [string, string];
}

const noRoom = '0/1 nodes are available: 1 Insufficient cpu.';
const cases: Readonly<Record<string, Case>> = {
  'all pods fit': { pods: '+++', minCount: 3, tried: 3 },
  'minCount pods fit, although one pod does not': { pods: '+-+', minCount: 2, tried: 3 },
  'already scheduled pods count toward minCount': { pods: '+', minCount: 3, scheduled: 2, tried: 1 },
  'the group is refused if only minCount - 1 pods fit': {
    pods: '++-',
    minCount: 3,
    tried: 3,
    refusal: 'minCount (3) cannot be satisfied: 2 scheduled, 0 remaining',
    says: ['pod group is unschedulable, minCount (3) cannot be satisfied: 2 scheduled, 0 remaining', noRoom],
  },
  'the attempt ends as soon as minCount is out of reach': {
    pods: '+--+',
    minCount: 3,
    tried: 3,
    refusal: 'minCount (3) cannot be satisfied: 1 scheduled, 1 remaining',
    says: [
      'pod group is unschedulable, minCount (3) cannot be satisfied: 1 scheduled, 1 remaining',
      'minCount (3) cannot be satisfied: 1 scheduled, 1 remaining',
    ],
  },
  'no pod is tried if the group has fewer than minCount pods': {
    pods: '+',
    minCount: 2,
    tried: 0,
    refusal: 'pod group is unschedulable, minCount (2) cannot be satisfied: 0 scheduled, 1 remaining',
  },
  'minCount is already met, but none of the pending pods fits': {
    pods: '--',
    minCount: 1,
    scheduled: 1,
    tried: 2,
    refusal: 'pod group is unschedulable',
    says: [noRoom, noRoom],
  },
};

for (const [title, { pods, minCount, scheduled = 0, tried, refusal, says }] of Object.entries(cases)) {
  void t.test(`attemptGroup: ${title}`, (t) => {
    const infos = Array.from(pods, (_, i) => podInfoOf({ metadata: { name: `p${i}`, uid: `p${i}` } }));
    const steps = attemptGroup(infos, { minCount, scheduled });
    const placed = new Set<unknown>();
    let count = 0;
    let step = steps.next();
    while (!step.done) {
      const fits = pods[infos.indexOf(step.value)] === '+';
      if (fits) placed.add(step.value);
      count++;
      step = steps.next(fits ? undefined : { node: undefined, message: noRoom, plugins: new Set() });
    }
    const outcome = step.value;
    t.equal(outcome.refusal, refusal);
    t.equal(count, tried);
    if (says) {
      const texts = [infos[0]!, infos.at(-1)!].map((info) =>
        refusalOf(info, placed.has(info), outcome, { text: '', helps: false }),
      );
      t.strictSame(texts, says);
    }
    t.end();
  });
}
