import t from 'tap';
import { objectOf, ownedBy, problemsIn } from '../../testing/problems-in.ts';
import type { AnyObject } from '../object.ts';
import { isFault } from '../problems.ts';
import { kindIds } from './cluster-view.ts';

const group = objectOf('scheduling.k8s.io/v1beta1/PodGroup', 'training', {
  spec: { schedulingPolicy: { gang: { minCount: 2 } } },
});
const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
const nodes = [
  objectOf('v1/Node', 'node-1', { spec: {}, status: ready }),
  objectOf('v1/Node', 'node-2', { spec: { unschedulable: true }, status: ready }),
];
const shortfall = 'pod group is unschedulable, minCount (2) cannot be satisfied: 1 scheduled, 0 remaining';
const placed = `${shortfall}, pod group preemption: No preemption victims found`;
const refused =
  "0/2 nodes are available: 1 node(s) didn't have free ports for the requested pod ports, 1 node(s) were unschedulable.";

const podOf = (name: string, message?: string, spec: object = {}, metadata: object = {}): AnyObject =>
  objectOf('v1/Pod', name, {
    metadata,
    spec: { containers: [{ name: 'worker' }], schedulingGroup: { podGroupName: 'training' }, ...spec },
    status: {
      phase: 'Pending',
      conditions: message === undefined ? [] : [{ type: 'PodScheduled', status: 'False', message }],
    },
  });

const ofJob = ownedBy('Job', 'training');
const cordon = /^2 cannot start: node-2 is cordoned.* Run `kubectl uncordon node-2`/;
const cases: Readonly<Record<string, readonly [readonly AnyObject[], RegExp]>> = {
  'a mistyped group': [
    [podOf('a', undefined, { schedulingGroup: { podGroupName: 'trainng' } })],
    /^1 cannot start: the PodGroup trainng does not exist.* Did you mean training\?/,
  ],
  'too few pods': [[podOf('a')], /^1 waits for more pods of the PodGroup training.* needs 2 pods at once, and has 1/],
  'a pod with a gate': [
    [podOf('a'), podOf('b', undefined, { schedulingGates: [{ name: 'quota' }] })],
    /^2 waits for the scheduling gate quota/,
  ],
  'a cordoned node': [[podOf('a', placed), podOf('b', refused)], cordon],
  'a cordoned node, and pods of a Job': [[podOf('a', placed, {}, ofJob), podOf('b', refused, {}, ofJob)], cordon],
};

for (const [name, [pods, expected]] of Object.entries(cases)) {
  void t.test(`a gang that cannot start is one problem: ${name}`, async (t) => {
    const problems = (await problemsIn([group, ...nodes, ...pods])).filter(isFault);
    const texts = problems.map(({ pods, cause }) => `${pods} ${cause.what}. ${cause.why} ${cause.advice}`);
    t.equal(texts.length, 1);
    t.match(texts[0], expected);
  });
}

void t.test("the scheduler's message about a group is not cut in the middle of a phrase", async (t) => {
  const [problem] = await problemsIn([group, podOf('a', placed), podOf('b', placed)]);
  t.equal(problem?.cause.why, shortfall);
});

void t.test('an old refusal is not the cause once the API no longer serves PodGroups', async (t) => {
  const [problem] = await problemsIn([...nodes, podOf('a', refused)], kindIds.PodGroup);
  t.equal(problem?.cause.what, 'waits for the PodGroup training, which cannot be read');
});
