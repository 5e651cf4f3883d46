import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import type { Run } from '../run.ts';
import { drawSchedule } from '../scenario/schedule.ts';
import { parseScenario } from '../scenario/read-scenario.ts';
import { requiredFaults } from '../scenario/scenario.ts';
import { FaultRunner } from './fault-runner.ts';

/** Runs a scenario of pauses on a fake replica. The user's command ends as pause number `last` begins. */
async function runPauses(text: string, name: string, last: number, seed = 1): Promise<FaultRunner> {
  const scenario = parseScenario(text, name, '.');
  const over = new AbortController();
  let count = 0;
  const pause = async (): Promise<void> => {
    if (++count === last) over.abort();
  };
  const run = {
    scenario,
    cluster: { names: ['replica-1'], isRunning: () => true, pause, resume: async () => {} },
    sampler: { leader: 'replica-1', serves: () => true },
    signal: new AbortController().signal,
    nowMs: () => performance.now(),
    tell: () => {},
    untilServing: async () => true,
  };
  const runner = new FaultRunner(run as unknown as Run, { required: requiredFaults(scenario), signal: over.signal });
  await runner.run(drawSchedule(scenario, 1, seededRandom(seed)), 0, Infinity);
  return runner;
}

void t.test('each required fault lasts its duration once, whenever the command ends', async (t) => {
  const tryWith = async (seed: number): Promise<void> => {
    const random = seededRandom(seed);
    const faults = Array.from({ length: 1 + random.below(3) }, () => '{fault: pause, duration: 100ms}');
    const text = `order: ${seed % 2 === 0 ? 'listed' : 'random'}\ngap: 0s\nfaults: [${faults.join()}]`;
    const last = 1 + random.below(faults.length);
    const { records } = await runPauses(text, 'my.yaml', last, seed);
    const full = records.filter(({ fromMs, toMs, note }) => toMs - fromMs > 90 && note === undefined);
    t.strictSame([records.length, full.length], [last, last], `seed ${seed}`);
  };
  await Promise.all(Array.from({ length: 20 }, (_, seed) => tryWith(seed)));
});

void t.test('a fault that the run does not need ends with the command, and has a note', async (t) => {
  const { records, happened } = await runPauses('order: random\nfaults: [{fault: pause, duration: 1h}]', 'failover', 1);
  t.match(records[0]?.note, /^pause was cut short after [\d.]+ s of 3600 s$/);
  t.equal(happened.size, 0, 'it was too short to count');
});

void t.test('an interruption ends a node fault even if the API does not answer', async (t) => {
  const scenario = parseScenario('faults: [{fault: node-pause, target: node-1, duration: 0s}]', 'my.yaml', '.');
  const interruption = new AbortController();
  const { signal } = interruption;
  const events: string[] = [];
  const list = async (): Promise<object> => {
    if (events.includes('pause')) {
      interruption.abort();
      await setImmediate();
      events.push('answer');
    }
    return { items: [] };
  };
  const cluster = {
    names: [],
    nodeNames: ['node-1'],
    layout: { config: { timeouts: {} } },
    pause: async () => events.push('pause'),
    resume: async () => events.push('resume'),
  };
  const client = { resource: () => ({ list }) };
  const run = { scenario, cluster, client, sampler: {}, signal, nowMs: () => 0, tell: () => {}, untilServing() {} };
  const runner = new FaultRunner(run as unknown as Run, { required: [], signal });
  await runner.run(drawSchedule(scenario, 1, seededRandom(1)), 0, Infinity);
  t.strictSame(events.slice(0, 2), ['pause', 'resume']);
});

void t.test('a node is not said to be back while it is not ready', async (t) => {
  const scenario = parseScenario('faults: [{fault: node-pause, target: node-1, duration: 0s}]', 'my.yaml', '.');
  const { signal } = new AbortController();
  const told: string[] = [];
  const run = {
    scenario,
    cluster: { names: [], nodeNames: ['node-1'], layout: { config: { timeouts: {} } }, pause() {}, resume() {} },
    client: { resource: () => ({ list: async () => ({ items: [] }) }) },
    sampler: {},
    signal,
    nowMs: () => 0,
    tell: (_: string, text: string) => told.push(text),
    untilServing: async (_: string[], nodes: string[]) => !nodes.includes('node-1'),
  };
  const runner = new FaultRunner(run as unknown as Run, { required: [], signal });
  await runner.run(drawSchedule(scenario, 1, seededRandom(1)), 0, Infinity);
  t.equal(told.at(-1), 'node-1 is not back yet');
});
