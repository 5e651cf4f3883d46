import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { faultKindOf } from '../faults/fault-table.ts';
import { builtInScenarios } from './built-in.ts';
import { drawSchedule, scheduleLines } from './schedule.ts';
import type { ScheduledFault } from '../faults/scheduled-fault.ts';
import { parseScenario, readScenario } from './read-scenario.ts';
import { fitScenario, type Scenario } from './scenario.ts';

const first = (count: number, scenario: Scenario, seed: number): ScheduledFault[] => {
  const schedule = drawSchedule(scenario, 5, seededRandom(seed));
  return Array.from({ length: count }, () => schedule.next().value).filter((fault) => fault !== undefined);
};

void t.test('drawSchedule draws the same faults for the same seed, and others for another', async (t) => {
  const draw = (seed: number) => first(30, readScenario('mixed'), seed);
  t.strictSame(draw(7), draw(7));
  t.strictNotSame(draw(7), draw(8));
});

for (const name of builtInScenarios.keys()) {
  void t.test(
    `drawSchedule of ${name}: the first fault is not an optional one, and no fault repeats before all have run`,
    async (t) => {
      const scenario = readScenario(name);
      const { faults, gapMs } = scenario;
      const isWithin = (ms: number, [low, high]: readonly [number, number]): boolean => ms >= low && ms <= high;
      const wrongSeeds = Array.from({ length: 50 }, (_, seed) => seed).filter((seed) => {
        const schedule = first(faults.length * 3, scenario, seed);
        return (
          schedule[0]?.entry.isExtra === true ||
          new Set(schedule.slice(0, faults.length).map(({ fault }) => fault)).size !== faults.length ||
          schedule.some(({ fault, durationMs }) => !isWithin(durationMs, faultKindOf(fault).durationMs)) ||
          schedule.slice(1).some((scheduled) => !isWithin(scheduled.gapMs, gapMs))
        );
      });
      t.strictSame(wrongSeeds, []);
    },
  );
}

void t.test('drawSchedule yields listed faults in their order, and none after the last', async (t) => {
  const scenario = parseScenario('faults: [{fault: pause, duration: 1s}, {fault: kill, duration: 3s}]', 'my.yaml', '.');
  t.strictSame(
    first(5, scenario, 1).map(({ fault, gapMs, durationMs }) => [fault, gapMs, durationMs]),
    [
      ['pause', 0, 1000],
      ['kill', 2000, 3000],
    ],
  );
  t.strictSame(first(1, readScenario('calm'), 1), []);
});

void t.test('scheduleLines refuses a run that is too short for one of the faults', async (t) => {
  const scenario = parseScenario('order: random\nfaults:\n- {fault: kill, duration: 10s}', 'my.yaml', '.');
  const lines = (durationMs: number) => scheduleLines({ scenario, replicas: 3, seed: 1, durationMs, clients: {} });
  t.throws(() => lines(12_000), /my.yaml:3: kill would never happen\nThe run ends after 12 s/);
  t.equal(lines(14_000).length, 1);
  t.equal(
    scheduleLines({ scenario, replicas: 3, seed: 1, durationMs: 12_000 }).length,
    1,
    'no warm-up without clients',
  );
});

void t.test('scheduleLines counts the length of faults that overlap', async (t) => {
  const lines = (text: string) => {
    const scenario = parseScenario(text, 'my.yaml', '.');
    return scheduleLines({ scenario, replicas: 3, seed: 1, durationMs: 20_000, clients: {} });
  };
  const random = 'order: random\noverlapChance: 100%\nfaults:';
  t.throws(() => lines(`${random} [{fault: kill, duration: 30s}]`), /kill would never happen/);
  t.equal(lines(`${random} [{fault: kill, duration: 12s}]`).length, 3);
  t.match(lines(`${random} [restart-all, kill]`)[1], 'after the end of fault 1', 'restart-all overlaps no fault');
  const nested = 'faults: [{fault: kill, duration: 17s}, {fault: pause, at: 3s, duration: 1s}, stop]';
  t.throws(() => lines(nested), /stop would never happen/, 'a fault without `at` waits for all earlier ones');
  t.equal(lines('faults: [{fault: kill, at: 15s, duration: 1s}, {fault: stop, duration: 1s}]').length, 2);
});

void t.test('snapshot faults need at least three replicas, because another replica sends the snapshot', async (t) => {
  const single = { replicas: ['replica-1'], nodes: [], lacks: {} };
  for (const fault of ['torn-snapshot', 'flipped-snapshot'])
    t.throws(() => fitScenario(parseScenario(`faults: [${fault}]`, 's', '.'), single, () => {}), /at least 3 replicas/);
});
