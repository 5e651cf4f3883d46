import t from 'tap';
import { judgeSpans } from '../parts/judge-spans.ts';
import { parseScenario } from '../scenario/read-scenario.ts';
import { checkOf } from './run-result.ts';
import { sampleFaults, sampleResult } from './testing/sample-result.ts';
import { checkFaultsHappened, judge, junitReport } from './verdict.ts';

const listed = 'faults:\n- kill\n- pause';
const random = 'order: random\nfaults:\n- node-cut\n- {fault: kill, extra: true}\n- {fault: pod-kill, target: a=b}';
const ours = 'order: random\nfaults:\n- node-cut\n- node-pause\n- {fault: kill, extra: true}';

const cases: readonly (readonly [scenario: string, happened: string[], skipped: string[], problem?: string])[] = [
  [listed, ['kill', 'pause'], []],
  [listed, ['kill'], [], 'my.yaml:3: pause never happened: the command ended too soon, after 5 s'],
  [random, ['node-cut', 'pod-kill'], ['kill']],
  [random, ['node-cut'], ['pod-kill'], 'my.yaml:5: pod-kill never happened: no target'],
  [random, ['pod-kill', 'kill'], [], 'my.yaml:3: node-cut never happened: the command ended too soon, after 5 s'],
  [ours, ['node-cut'], ['kill']],
  [
    ours,
    ['kill'],
    ['node-cut'],
    "none of the scenario's own faults could be carried out in 5 s, so nothing was tested: no target",
  ],
];

void t.test("a run passes only if the scenario's faults without `extra: true` have happened", async (t) => {
  for (const [text, happened, skipped, problem] of cases) {
    const scenario = parseScenario(text, text === ours ? 'nodes' : 'my.yaml', '.');
    const entries = (names: string[]) => scenario.faults.filter(({ fault }) => names.includes(fault));
    const runner = {
      happened: new Set(entries(happened)),
      skipped: new Map(entries(skipped).map((entry) => [entry, 'no target'])),
    };
    const check = checkFaultsHappened(scenario, runner, { what: 'the command', ms: 5000 });
    const { verdict, problems, checks } = judge([check, checkOf('other', [])], false);
    const expected = problem ? ['incomplete', [problem], 'not tried'] : ['passed', [], 'passed'];
    t.strictSame([verdict, problems, checks[1]?.outcome], expected);
  }
});

void t.test('junitReport has a failure for a failed check, and an error for an interruption', async (t) => {
  const checks = [checkOf('a < b', ['wrong \u001b"here"']), checkOf('other', [])];
  t.equal(judge(checks, false).verdict, 'failed');
  const report = junitReport({ ...sampleResult, ...judge(checks, true), isInterrupted: true });
  t.match(report, 'tests="3" failures="1" errors="1" skipped="1"');
  t.match(report, 'name="a &lt; b"><failure message="wrong ?&quot;here&quot;">');
});

void t.test('judgeSpans names the fault before each long outage, and ignores outages before any fault', async (t) => {
  const spans = [
    [0, 2000],
    [2000, 3500],
    [7100, 8600],
  ].map(([fromMs = 0, toMs = 0]) => ({ fromMs, toMs, what: 'no write succeeded' }));
  t.strictSame(judgeSpans(spans, sampleFaults, 1000), {
    problems: ['after fault 2 (mute replica-2), no write succeeded for 1.5 s, from 7.1 s on'],
    longestMs: 1500,
  });
});
