import t from 'tap';
import type { HPAScalingPolicy, HPAScalingRules } from '../../../api/types/autoscaling-v2.ts';
import { newHistory, withChange, withRecommendation, type History } from './history.ts';
import { limited } from './limits.ts';

const empty: History = { recommendations: [], changes: [] };
const pods = (value: number, periodSeconds = 60): HPAScalingPolicy => ({ type: 'Pods', value, periodSeconds });
const percent = (value: number, periodSeconds = 60): HPAScalingPolicy => ({ type: 'Percent', value, periodSeconds });

interface Case {
  readonly up?: HPAScalingRules;
  readonly down?: HPAScalingRules;
  /** earlier replica changes, each with its age in seconds */
  readonly changes?: readonly (readonly [by: number, secondsAgo: number])[];
  readonly recommended?: readonly (readonly [replicas: number, secondsAgo: number])[];
}

const nowMs = 10_000_000;
function limitedBy(current: number, desired: number, { up, down, changes = [], recommended = [] }: Case) {
  let history = empty;
  for (const [by, ago] of changes) history = withChange(history, by, nowMs - ago * 1000);
  for (const [replicas, ago] of recommended) history = withRecommendation(history, replicas, nowMs - ago * 1000);
  const behavior = {
    scaleUp: { stabilizationWindowSeconds: 0, selectPolicy: 'Max', policies: [percent(100, 15), pods(4, 15)], ...up },
    scaleDown: { selectPolicy: 'Max', policies: [percent(100, 15)], stabilizationWindowSeconds: 0, ...down },
  };
  const limits = { least: 2, most: 50, behavior, downWindowMs: 300_000 };
  const { replicas, limited: why } = limited({ current, desired }, limits, history, nowMs);
  return `${replicas} ${why.reason}`;
}

const cases: Record<string, readonly [current: number, desired: number, rules: Case, expected: string]> = {
  'by default, a small workload grows by at most 4 pods': [3, 40, {}, '7 ScaleUpLimit'],
  'by default, a large workload at most doubles': [10, 40, {}, '20 ScaleUpLimit'],
  'the policy that allows more pods wins': [10, 40, { up: { policies: [pods(5), percent(10)] } }, '15 ScaleUpLimit'],
  'selectPolicy Min uses the policy that adds fewer pods': [
    10,
    40,
    { up: { selectPolicy: 'Min', policies: [pods(5), percent(10)] } },
    '11 ScaleUpLimit',
  ],
  'selectPolicy Disabled prevents scaling': [10, 40, { up: { selectPolicy: 'Disabled' } }, '10 ScaleUpLimit'],
  'a Percent policy rounds the replicas up when scaling up': [
    1,
    40,
    { up: { policies: [percent(10)] } },
    '2 ScaleUpLimit',
  ],
  'pods added earlier in the period count against the policy': [
    8,
    40,
    { up: { policies: [pods(5)] }, changes: [[3, 30]] },
    '10 ScaleUpLimit',
  ],
  'pods added before the period do not count': [
    8,
    40,
    { up: { policies: [pods(5)] }, changes: [[3, 61]] },
    '13 ScaleUpLimit',
  ],
  'maxReplicas is a limit': [40, 90, {}, '50 TooManyReplicas'],
  'minReplicas is a limit': [10, 0, {}, '2 TooFewReplicas'],
  'a Percent policy rounds the replicas down when scaling down': [
    10,
    2,
    { down: { policies: [percent(15)] } },
    '8 ScaleDownLimit',
  ],
  'pods removed earlier in the period count against the policy': [
    7,
    2,
    { down: { policies: [pods(4)] }, changes: [[-3, 30]] },
    '6 ScaleDownLimit',
  ],
  'selectPolicy Min uses the policy that removes fewer pods': [
    10,
    2,
    { down: { selectPolicy: 'Min', policies: [pods(1), percent(50)] } },
    '9 ScaleDownLimit',
  ],
  'the scale-up window uses the lowest recommendation': [
    3,
    7,
    {
      up: { stabilizationWindowSeconds: 60 },
      recommended: [
        [9, 90],
        [4, 30],
        [6, 10],
      ],
    },
    '4 DesiredWithinRange',
  ],
  'the scale-down window uses the highest recommendation': [
    9,
    3,
    {
      down: { stabilizationWindowSeconds: 60 },
      recommended: [
        [9, 90],
        [6, 30],
        [4, 10],
      ],
    },
    '6 DesiredWithinRange',
  ],
};

void t.test('spec.behavior limits the speed of scaling', (t) => {
  for (const [title, [current, desired, rules, expected]] of Object.entries(cases)) {
    t.equal(limitedBy(current, desired, rules), expected, title);
  }
  t.end();
});

void t.test('the history drops recommendations after one hour, and limits their number', (t) => {
  let history = newHistory(1, 0);
  for (let second = 1; second <= 10_000; second++) history = withRecommendation(history, second, second * 500);
  t.equal(history.recommendations.length, 4000);
  t.equal(withRecommendation(history, 1, 100_000_000).recommendations.length, 1);
  t.equal(withRecommendation(history, 1, 100_000_000, 100_000_000).recommendations.length, 4000, 'a longer window');
  t.end();
});
