import t from 'tap';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { groupFault, isGroupReady } from './pod-groups.ts';

const gang = (minCount: number): PodGroup => ({ spec: { schedulingPolicy: { gang: { minCount } }, priority: 5 } });
const basic: PodGroup = { spec: { schedulingPolicy: { basic: {} } } };
const pod = (spec: Partial<PodSpec> = {}): Pod => ({ spec: { containers: [], priority: 5, ...spec } });
const gated = pod({ schedulingGates: [{ name: 'g' }] });

void t.test('isGroupReady: a gang is ready for scheduling once it has minCount pods', (t) => {
  const cases: Readonly<Record<string, readonly [PodGroup, Pod[], number, boolean]>> = {
    'too few pods': [gang(2), [pod()], 0, false],
    'enough pods': [gang(2), [pod(), pod()], 0, true],
    'enough pods, counting the scheduled ones': [gang(2), [pod()], 1, true],
    'no pending pods': [gang(2), [], 2, false],
    'one pod has a scheduling gate': [gang(1), [pod(), gated], 0, false],
    'a group without a gang policy': [basic, [pod()], 0, true],
  };
  for (const [title, [group, waiting, scheduled, expected]] of Object.entries(cases)) {
    t.equal(isGroupReady(group, waiting, scheduled), expected, title);
  }
  t.end();
});

void t.test('groupFault reports pods that differ in scheduler, priority or preemption policy', (t) => {
  const all = 'all pods in a single pod group should have the same';
  t.equal(groupFault(gang(1), [pod(), pod()]), undefined);
  t.equal(
    groupFault(gang(1), [pod({ schedulerName: 'a' }), pod({ schedulerName: 'b' })]),
    `${all} .spec.schedulerName set, got: "b" and "a"`,
  );
  t.equal(groupFault(gang(1), [pod({ priority: 1 })]), `${all} priority as the pod group's priority, got 1 and 5`);
  t.equal(
    groupFault(gang(1), [pod(), pod({ preemptionPolicy: 'Never' })]),
    `${all} preemption policy, got Never and PreemptLowerPriority`,
  );
  t.end();
});
