import t from 'tap';
import { parseOptions } from './options.ts';
import { replayCommand } from './replay-command.ts';
import { drawConfig, type RunOptions } from './run-config.ts';
import type { RunResult } from './run-seed.ts';
import { faultNames } from './schedule.ts';
import { shrink } from './shrink.ts';

/** A seed whose fault schedule is long enough to shrink. */
const seed = [...Array(100).keys()].find((at) => drawConfig(at).schedule.length > 40)!;

function resultOf(options: RunOptions, fails: boolean, timeMs: number): RunResult {
  const { schedule } = drawConfig(seed, options);
  const violations = fails ? [{ kind: 'check', timeMs, text: 'it failed' }] : [];
  return { seed, violations, simMs: 1000, events: 1, counts: {}, fingerprint: '', happened: schedule };
}

void t.test('shrink drops unnecessary faults and clients, and shortens the run', (t) => {
  const [a, , , b] = drawConfig(seed).schedule.slice(10);
  const needs = [a!.id, b!.id];
  const run = (_seed: number, options: RunOptions): RunResult => {
    const config = drawConfig(seed, options);
    const ids = config.schedule.map(({ id }) => id);
    return resultOf(options, needs.every((id) => ids.includes(id)) && config.clients >= 3, b!.atMs + 10);
  };
  const shrunk = shrink(run(seed, {}), {}, { runsMax: 400, run });
  t.strictSame(shrunk.options.only, needs, 'two faults are left');
  t.equal(shrunk.options.clients, 3, 'three clients are left');
  const { safetyMs } = drawConfig(seed, shrunk.options);
  t.ok(safetyMs > b!.atMs && safetyMs < b!.atMs + 2000, 'the run ends soon after the last fault');
  t.ok(shrunk.runs < 150, `in ${shrunk.runs} runs`);
  t.end();
});

void t.test('shrink stops after runsMax runs, and accepts only runs with the same kind of violation', (t) => {
  let runs = 0;
  const other = (_seed: number, options: RunOptions): RunResult => {
    runs++;
    const result = resultOf(options, true, 5000);
    return { ...result, violations: [{ kind: 'liveness', timeMs: 5000, text: 'another failure' }] };
  };
  const shrunk = shrink(resultOf({}, true, 5000), {}, { runsMax: 7, run: other });
  t.equal(runs, 7);
  t.strictSame(shrunk.options, {}, 'runs with a different failure are not accepted');
  t.end();
});

void t.test('a replay command repeats its run', (t) => {
  const cases: RunOptions[] = [
    {},
    { seconds: 20 },
    { members: 5, clients: 2, only: [3, 17], untilMs: 12_345 },
    { untilMs: 1 },
    { only: [] },
  ];
  for (const options of cases) {
    const command = replayCommand(seed, options);
    const parsed = parseOptions(command.split(' ').slice(4));
    t.equal(parsed.from, seed, command);
    t.ok(parsed.trace && parsed.seeds === 1, 'a trace of one seed');
    t.strictSame(drawConfig(parsed.from, parsed.run), drawConfig(seed, options), 'the configuration is the same');
  }
  t.end();
});

void t.test('an invalid option is named in the error message', (t) => {
  for (const [argv, text] of [
    [['--seeds', 'many'], /--seeds must be a whole number/],
    [['--seeds', '0'], /--seeds must be a whole number of at least 1/],
    [['--until', ''], /--until must be a number/],
    [['--only', '1,x'], /--only must be a whole number/],
    [['--sedes', '3'], /Unknown option '--sedes'/],
  ] as const) {
    t.throws(() => parseOptions(argv), { message: text }, argv.join(' '));
  }
  t.end();
});

void t.test('the seed decides the configuration, and every kind of fault occurs for some seed', (t) => {
  t.strictSame(drawConfig(7), drawConfig(7), 'the same seed gives the same configuration');
  t.strictNotSame(drawConfig(7).schedule, drawConfig(8).schedule, 'another seed, another schedule');
  const seen = new Set<string>();
  for (let at = 0; at < 200; at++) {
    const { schedule, safetyMs, totalMs } = drawConfig(at);
    for (const { fault, atMs, untilMs } of schedule) {
      seen.add(fault);
      if (atMs > untilMs || untilMs > safetyMs) t.fail(`${fault} of seed ${at} lasts from ${atMs} to ${untilMs}`);
    }
    t.ok(safetyMs < totalMs, `seed ${at} has a recovery phase after its faults`);
  }
  t.strictSame(
    faultNames.filter((name) => !seen.has(name)),
    [],
    'no fault is left out',
  );
  t.end();
});
