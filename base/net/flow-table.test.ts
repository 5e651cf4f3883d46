import t from 'tap';
import { seededRandom } from '../random.ts';
import { TestClock } from '../testing/test-clock.ts';
import { FlowTable } from './flow-table.ts';

const limits = { flowsMax: 4, idleMs: 100 };

void t.test('a flow stays open until it is idle, or is the least recently used one of a full table', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const clock = new TestClock();
    const table = new FlowTable(limits, clock);
    const open = new Set<string>();
    let expected: { client: string; atMs: number }[] = [];
    const faults: string[] = [];
    for (let step = 0; step < 500; step++) {
      const client = `client-${random.below(7)}`;
      const close = () => open.delete(client) || faults.push(`step ${step}: closed twice`);
      const flow = table.use(client) ?? table.add(client, { close });
      open.add(client);
      const others = expected.filter((use) => use.client !== client);
      expected = [...others, { client, atMs: clock.nowMs() }].slice(-limits.flowsMax);
      table.end(client, { close }); // a late error of the client's previous flow
      if (random.below(10) === 0) {
        table.end(client, flow);
        expected.pop();
      }
      clock.advance(random.below(random.below(10) === 0 ? 150 : 30));
      expected = expected.filter(({ atMs }) => clock.nowMs() - atMs < limits.idleMs);
      if (open.size !== expected.length || !expected.every((use) => open.has(use.client)))
        faults.push(`step ${step}: wrong flows`);
      if (clock.pendingTimers !== Math.min(1, open.size)) faults.push(`step ${step}: wrong timers`);
    }
    table.endAll();
    t.strictSame([faults, open.size, clock.pendingTimers], [[], 0, 0], `seed ${seed}`);
  }
});
