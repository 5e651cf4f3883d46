import t from 'tap';
import type { Target } from '../../base/net/connect-target.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { affineClientsMax, EndpointPicker } from './endpoint-picker.ts';

const affinity = { id: 'x/web/tcp/80', seconds: 10 };
const targetsOf = (...ports: readonly number[]): Target[] => ports.map((port) => ({ host: '10.244.1.3', port }));

void t.test('a client keeps its endpoint while that endpoint exists', async (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    const random = seededRandom(seed);
    const picker = new EndpointPicker(new TestClock());
    const last = new Map<string, number>();
    let faults = 0;
    for (let step = 0; step < 500; step++) {
      const ports = [1, 2, 3, 4, 5, 6].filter(() => random.below(4) > 0);
      if (ports.length === 0) continue;
      const client = `10.0.0.${random.below(20)}`;
      const before = last.get(client) ?? 0;
      const { port } = picker.pick({ targets: targetsOf(...ports), affinity }, client);
      if (!ports.includes(port) || (ports.includes(before) && port !== before)) faults++;
      last.set(client, port);
    }
    t.equal(faults, 0, `seed ${seed}`);
  }
});

void t.test('a client is forgotten after the timeout, or if it is the longest idle in a full table', async (t) => {
  const clock = new TestClock();
  const picker = new EndpointPicker(clock);
  const pick = (client: string, ...ports: number[]): number =>
    picker.pick({ targets: targetsOf(...ports), affinity }, client).port;
  const fresh = pick('a', 1, 2);
  const other = fresh === 1 ? 2 : 1;
  pick('a', other);
  for (const round of [1, 2]) {
    clock.advance(9_000);
    t.equal(pick('a', 1, 2), other, `connection ${round} restarts the timeout`);
  }
  clock.advance(10_000);
  t.equal(pick('a', 1, 2), fresh, 'after the timeout');
  pick('a', other);
  for (let i = 0; i < affineClientsMax; i++) pick(`client ${i}`, 1);
  t.equal(pick('a', 1, 2), fresh, 'in a full table');
});
