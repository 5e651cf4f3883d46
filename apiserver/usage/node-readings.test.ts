import t from 'tap';
import type { Clock } from '../../base/clock.ts';
import type { KubeletReading } from './kubelet-reading.ts';
import { NodeReadings } from './node-readings.ts';

/** Sets up nodes that each use half a CPU, and a fake clock that jumps ahead instead of sleeping. */
function setUp(answers: (node: string) => boolean = () => true) {
  let nowMs = 1_000_000;
  const asked: string[] = [];
  const clock = {
    monotonicMs: () => nowMs,
    after: (delayMs: number, action: () => void) => {
      nowMs += delayMs;
      setImmediate(action);
      return () => {};
    },
  } as unknown as Clock;
  const read = (node: string): Promise<KubeletReading> => {
    asked.push(node);
    if (!answers(node)) return Promise.reject(new Error('connection refused'));
    const use = { cpuSeconds: nowMs / 2000, memoryBytes: 5, atMs: nowMs };
    return Promise.resolve({ node: use, containers: new Map() });
  };
  const readings = new NodeReadings({ read, clock });
  const milliCores = async (node: string): Promise<number | undefined> => {
    const usage = (await readings.of([node])).get(node)?.node;
    return usage && usage.nanoCores / 1e6;
  };
  return { readings, asked, milliCores, pass: (seconds: number) => (nowMs += seconds * 1000) };
}

void t.test('NodeReadings calls a kubelet only when its usage is requested', async (t) => {
  const { asked, milliCores, pass } = setUp();
  t.equal(await milliCores('a'), 500, 'even the first answer is a rate computed from two readings');
  t.equal(asked.length, 2);
  pass(5);
  t.equal(await milliCores('a'), 500);
  t.equal(asked.length, 2, 'the last reading is new enough');
  pass(10);
  t.equal(await milliCores('a'), 500);
  t.equal(asked.length, 3, 'one new reading is compared with the last one');
  pass(600);
  await milliCores('a');
  t.equal(asked.length, 5, 'a reading that is ten minutes old is discarded, and two new ones are taken');
});

void t.test('NodeReadings asks a kubelet once for simultaneous requests', async (t) => {
  const { asked, milliCores } = setUp();
  t.strictSame(await Promise.all([milliCores('a'), milliCores('a'), milliCores('b')]), [500, 500, 500]);
  t.strictSame(asked.sort(), ['a', 'a', 'b', 'b']);
});

void t.test('a kubelet that does not respond is asked again after ten seconds', async (t) => {
  const { asked, readings, pass } = setUp((node) => node !== 'dead');
  const both = await readings.of(['dead', 'alive']);
  t.equal(both.get('dead')?.node, undefined);
  t.ok(both.get('alive')?.node);
  await readings.of(['dead']);
  t.equal(asked.filter((node) => node === 'dead').length, 1);
  pass(10);
  await readings.of(['dead']);
  t.equal(asked.filter((node) => node === 'dead').length, 2);
});
