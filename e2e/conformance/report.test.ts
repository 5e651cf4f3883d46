import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { hydrophoneOutcomes } from './hydrophone.ts';
import { obstacleOf } from './obstacles.ts';
import { areaOf, countOutcomes, mergeOutcomes, parseReport, summaryOf, tableOf } from './report.ts';
import { setOf } from './sets.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

const spec = (text: string, State: string, failure?: string, type = 'It'): object => ({
  ContainerHierarchyTexts: ['[sig-apps] Job'],
  LeafNodeText: `${text} [Conformance]`,
  LeafNodeType: type,
  State,
  RunTime: 1_250_000_000,
  ...(failure !== undefined && {
    Failure: {
      Message: failure,
      Location: { FileName: 'k8s.io/kubernetes@v1.37.2/test/e2e/apps/job.go', LineNumber: 7 },
    },
  }),
});
const reportOf = (...SpecReports: readonly object[]): string => JSON.stringify([{ SpecReports }]);

const isListed = (name: string): boolean => name.includes('[Conformance]');

void t.test('parseReport distinguishes tests that ran from filtered ones', async (t) => {
  const outcomes = parseReport(
    reportOf(
      spec('should delete a job', 'passed'),
      spec('should count', 'failed', 'timed out\n  waiting'),
      spec('should wait', 'timedout', 'too long'),
      spec('should stop', 'timedout', 'A suite timeout occurred'),
      spec('should know', 'skipped', 'only for windows'),
      spec('should adopt', 'skipped'),
    ),
    isListed,
  );
  t.strictSame(
    outcomes.map(({ name, outcome }) => [name.replace('[sig-apps] Job should ', '').split(' ')[0], outcome]),
    [
      ['adopt', 'left'],
      ['count', 'failed'],
      ['delete', 'passed'],
      ['know', 'skipped'],
      ['stop', 'left'],
      ['wait', 'failed'],
    ],
  );
  t.equal(outcomes[1]?.reason, 'timed out waiting [test/e2e/apps/job.go:7]', 'one line, with the source location');
  t.equal(outcomes[2]?.seconds, 1.3);
  t.strictSame(countOutcomes(outcomes), {
    all: 6,
    passed: 1,
    failed: 2,
    skipped: 1,
    container: 0,
    unsupported: 0,
    left: 2,
  });
});

void t.test('parseReport leaves out suite-level Ginkgo nodes and tests outside the conformance suite', async (t) => {
  const other = { ...spec('x', 'passed'), LeafNodeText: 'x [Slow]' };
  t.strictSame(
    parseReport(reportOf(spec('BeforeSuite', 'passed', undefined, 'SynchronizedBeforeSuite'), other), isListed),
    [],
  );
  t.throws(() => parseReport('{}', isListed), /not a report of Ginkgo/);
});

void t.test('parseReport reports a failed setup of the suite', async (t) => {
  const failed = spec('', 'failed', 'no nodes', 'SynchronizedBeforeSuite');
  const outcomes = parseReport(reportOf({ ...failed, ContainerHierarchyTexts: null, LeafNodeText: '' }), isListed);
  const reason = 'no nodes [test/e2e/apps/job.go:7]';
  t.strictSame(outcomes, [{ name: '[SynchronizedBeforeSuite]', outcome: 'failed', reason }]);
});

void t.test('hydrophoneOutcomes reports a failed setup of the suite', async (t) => {
  const folder = temporaryFolder(t);
  const report = `<testsuites><testsuite>
    <testcase name="[SynchronizedBeforeSuite]" status="failed" time="1"><failure>no nodes</failure></testcase>
    <testcase name="[SynchronizedAfterSuite]" status="passed" time="1"/>
  </testsuite></testsuites>`;
  writeFileSync(join(folder, 'junit_01.xml'), report);
  t.strictSame(hydrophoneOutcomes(folder), [
    { name: '[SynchronizedBeforeSuite]', outcome: 'failed', seconds: 1, reason: '"no nodes"' },
  ]);
});

void t.test('mergeOutcomes keeps the earlier results of tests that did not run this time', async (t) => {
  const earlier = [
    { name: 'a', outcome: 'failed' as const },
    { name: 'b', outcome: 'passed' as const },
    { name: 'gone', outcome: 'passed' as const },
  ];
  const now = [
    { name: 'a', outcome: 'passed' as const },
    { name: 'b', outcome: 'left' as const },
    { name: 'c', outcome: 'left' as const },
  ];
  t.strictSame(mergeOutcomes(earlier, now), [now[0], earlier[1], now[2]]);
});

void t.test('obstacleOf returns why a test needs real containers', async (t) => {
  t.equal(
    obstacleOf('[sig-network] DNS should provide DNS for the cluster [Conformance]')?.why,
    'talks to containers over the pod network',
  );
  t.equal(
    obstacleOf('[sig-storage] ConfigMap should be immutable if `immutable` field is set [Conformance]'),
    undefined,
  );
});

void t.test('tableOf counts the outcomes in each test area', async (t) => {
  const outcomes = [
    { name: '[sig-node] Pods a', outcome: 'passed' },
    { name: '[sig-node] Pods b', outcome: 'unsupported' },
    { name: '[sig-apps] Job a', outcome: 'failed' },
    { name: '[sig-apps] Job c', outcome: 'container' },
  ] as const;
  t.strictSame(tableOf(outcomes, areaOf).slice(2), [
    '| sig-apps | 0 | 1 | 0 | 0 | 1 |',
    '| sig-node | 1 | 0 | 0 | 1 | 0 |',
    '| all | 1 | 1 | 0 | 1 | 1 |',
  ]);
});

void t.test('setOf assigns a test to at most one test set, by the tags in its name', async (t) => {
  const cases = {
    '[sig-apps] Job a': 'kind',
    '[sig-apps] Job a [Conformance]': undefined,
    '[sig-apps] Job a [Slow]': 'slow',
    '[sig-apps] Job a [Serial] [Disruptive]': undefined,
    '[sig-storage] a [Slow]': undefined,
    '[sig-storage] a [Slow] [NodeConformance]': 'node',
    '[sig-storage] In-tree Volumes [Driver: azure-disk] a': undefined,
    '[sig-network] Netpol a [Feature:NetworkPolicy]': 'network-policy',
    '[sig-autoscaling] [Feature:HPA] a [Serial]': 'hpa',
    '[sig-node] a [Feature:GPUDevicePlugin]': undefined,
  };
  t.strictSame(Object.keys(cases).map(setOf), Object.values(cases));
});

void t.test('summaryOf counts outcomes, lists failures, and counts the reasons why tests did not run', async (t) => {
  const summary = summaryOf([
    { name: 'a', outcome: 'passed', commit: 'c1' },
    { name: 'b', outcome: 'failed', reason: 'timeout', commit: 'c2' },
    { name: 'c', outcome: 'unsupported', reason: 'needs SCTP' },
    { name: 'd', outcome: 'unsupported', reason: 'needs SCTP' },
  ]);
  t.strictSame(summary, {
    commits: ['c1', 'c2'],
    counts: { all: 4, passed: 1, failed: 1, skipped: 0, container: 0, unsupported: 2, left: 0 },
    failures: [{ name: 'b', reason: 'timeout' }],
    reasons: { 'unsupported: needs SCTP': 2 },
  });
});
