import t from 'tap';
import type { ShakePlan } from '../../library/shake-types.ts';
import { summary } from './report.ts';

const plan = (outcome: ShakePlan['outcome'], durationMs: number): ShakePlan => ({
  id: '',
  text: '',
  outcome,
  durationMs,
});
const lastLine = (...plans: ShakePlan[]) => summary({ findings: [], plans, durationMs: 1 }).split('\n').at(-1);

void t.test('the last line of a summary names the plans that did not run', async (t) => {
  t.equal(lastLine(plan('passed', 5)), 'No findings.');
  t.equal(lastLine(plan('passed', 5), plan('not run', 0)), 'No findings so far, but 1 of 2 plans did not run.');
  t.equal(
    lastLine(plan('not run', 5), plan('not run', 0)),
    'No findings so far, but 2 of 2 plans did not run to the end; 1 raised an alarm that is not confirmed.',
  );
});
