import t from 'tap';
import { TtlSteps } from './plan.ts';

void t.test('TtlSteps raises the TTL as the cluster grows, and lowers it with hysteresis', (t) => {
  const steps = new TtlSteps();
  const sizes = [0, 100, 101, 95, 89, 101, 5_000, 1_800, 1_799, 1];
  t.strictSame(
    sizes.map((nodes) => steps.ttlSeconds(nodes)),
    [0, 0, 15, 15, 0, 15, 300, 300, 60, 0],
  );
  t.end();
});
