import t from 'tap';
import { RestartDelays } from './restart-delays.ts';

/**
 * Returns how long the component stays down after each crash. `runsS` lists how long it runs before each crash. All
 * times are in seconds.
 */
function downtimes(runsS: readonly number[]): number[] {
  const delays = new RestartDelays();
  let nowS = 0;
  return runsS.map((runS) => {
    for (const endS = nowS + runS; nowS < endS; nowS++) delays.due([], nowS * 1000);
    const crashS = nowS;
    while (delays.due(['front'], nowS * 1000).length === 0) nowS++;
    return nowS - crashS;
  });
}

void t.test('the delay doubles with each crash, up to two minutes', async (t) => {
  t.strictSame(downtimes([5, 0, 5, 0, 5, 0, 5, 0, 5]), [1, 2, 4, 8, 16, 32, 64, 120, 120]);
});

void t.test('the delay resets after ten minutes without a crash', async (t) => {
  t.strictSame(downtimes([5, 5, 500, 700, 5]), [1, 2, 4, 1, 2]);
});
