import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { PriorityLevel } from './priority-level.ts';
import { allocateSeats } from './concurrency.ts';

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

void t.test('a level gets back the seats that it has lent, however much the others demand', (t) => {
  const random = seededRandom(1);
  for (let round = 0; round < 20; round++) {
    const levels = Array.from({ length: 5 }, () => {
      const nominal = 1 + random.below(200);
      return { nominal, min: random.below(nominal), max: 1000, demand: random.below(10 ** random.below(5)) };
    });
    const seats = allocateSeats(levels);
    t.strictSame(
      levels.filter(({ nominal, demand }, i) => seats[i]! < Math.min(nominal, demand)),
      [],
    );
  }
  t.end();
});

void t.test('a refused request counts as demand, so that a level without queues gets its seats back', async (t) => {
  const rejecting = { spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } } };
  const level = new PriorityLevel(rejecting, new TestClock());
  level.reconfigure(rejecting, { nominal: 4, min: 0, max: 4 });
  level.seats = 0;
  const { signal } = new AbortController();
  t.equal(await level.wait({ flow: 'f', schema: 's', seats: 1, waitMsMax: 1, signal }), 'concurrency-limit');
  t.equal(level.takePeakSeats(), 1);
});

void t.test('a request starts as soon as a larger one in front of it is cancelled', async (t) => {
  const level = new PriorityLevel(configuration, new TestClock());
  level.reconfigure(configuration, { nominal: 4, min: 4, max: 4 });
  level.tryStart(1);
  const large = new AbortController();
  const request = { flow: 'f', schema: 's', waitMsMax: 15_000 };
  // one large request for each queue of the flow
  for (let i = 0; i < 4; i++) void level.wait({ ...request, seats: 4, signal: large.signal });
  void level.wait({ ...request, seats: 1, signal: new AbortController().signal });
  t.equal(level.counts.executingRequests, 1);
  large.abort();
  t.equal(level.counts.executingRequests, 2);
});
