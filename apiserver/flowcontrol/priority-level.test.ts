import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { PriorityLevel } from './priority-level.ts';

const limitResponse = { type: 'Queue', queuing: { queues: 128, handSize: 4, queueLengthLimit: 50 } };
const configuration = { metadata: { name: 'l' }, spec: { type: 'Limited', limited: { limitResponse } } };

void t.test('quiet clients are served during an overload, whoever overloaded the level before', async (t) => {
  const clock = new TestClock();
  const level = new PriorityLevel(configuration, clock);
  level.reconfigure(configuration, { nominal: 4, min: 4, max: 4 });
  const random = seededRandom(1);
  const { signal } = new AbortController();
  const refused: string[] = [];
  const send = async (flow: string, untilMs: number): Promise<void> => {
    while (clock.nowMs() < untilMs) {
      const release = await level.wait({ flow, schema: 's', seats: 1, waitMsMax: 15_000, signal });
      if (typeof release === 'string') return void refused.push(flow);
      await new Promise<void>((resolve) => clock.after(500, resolve));
      release();
    }
  };
  for (let round = 0; round < 12; round++) {
    const busy = random.below(3);
    const untilMs = clock.nowMs() + 20_000 + random.below(100_000);
    for (let i = 0; i < 16; i++) void send(`client ${busy}`, untilMs);
    for (let i = 1; i <= 1 + 7 * (round % 3); i++) void send(`client ${i < 3 ? (busy + i) % 3 : i}`, untilMs);
    while (clock.nowMs() < untilMs + 20_000) {
      await nextTurn();
      clock.advance(500);
    }
  }
  t.strictSame(refused, []);
});
