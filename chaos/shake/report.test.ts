import t from 'tap';
import type { ShakePlan, ShakeResult } from '../../library/shake-types.ts';
import { junitReport, summary } from './report.ts';

const passed: ShakePlan = { id: 'crash:1', text: '', outcome: 'passed', durationMs: 500 };
const notRun: ShakePlan = { id: 'down:1', text: '', outcome: 'not run', durationMs: 0 };
const resultOf = (...plans: ShakePlan[]): ShakeResult => ({
  notRun: plans.filter(({ outcome }) => outcome === 'not run').length,
  warnings: [],
  findings: [],
  plans,
  durationMs: 2000,
});

void t.test('a summary begins with the number of cases that did not run', async (t) => {
  const lines = (...plans: ShakePlan[]): string[] => summary(resultOf(...plans)).split('\n');
  const ran = '1 case in 2 s, a median of 0.5 s each: 1 passed';
  t.strictSame(lines(passed), [ran, 'No findings.']);
  t.strictSame(lines(passed, notRun), ['1 of 2 cases did not run.', ran, 'No findings in the other 1.']);
  t.strictSame(lines({ ...notRun, unconfirmed: 'Secret a is gone' }), [
    '1 of 1 case did not run.',
    'Nothing was tested: the run ended before any case had a result.',
    'Seen once, but not confirmed before the end:',
    '  Secret a is gone (--plan down:1)',
  ]);
});

void t.test('the JUnit report begins with the cases that did not run, and includes the warnings', async (t) => {
  const text = junitReport({ ...resultOf(passed, notRun), warnings: ['a <warning>'] }, 'kuorum');
  t.match(text, /skipped="1".*name="notRun" value="1".*name="down:1".*name="crash:1".*a &\S+warning/s);
});

void t.test('a run in which no fault was triggered has tested nothing', async (t) => {
  const notReached: ShakePlan = { ...passed, outcome: 'not reached' };
  t.match(summary(resultOf(notReached)), /\nNothing was tested: the operator did not make/);
  t.match(junitReport(resultOf(notReached), 'kuorum'), /errors="1".*<error message="Nothing was tested/s);
  t.match(junitReport(resultOf(passed), 'kuorum', true), /errors="1".*<error message="it was interrupted/s);
  t.match(junitReport(resultOf(passed), 'kuorum'), /errors="0"/);
  t.match(summary(resultOf(notReached, notRun)), /\nNothing was tested/);
  t.match(summary(resultOf(notReached, passed)), /\nNo findings\.$/);
});
