import t from 'tap';
import { planRoutes } from './plan.ts';

void t.test('planRoutes reads each route a few times, however many nodes there are', async (t) => {
  const count = 1000;
  const cidrOf = (i: number): string => `10.${i >> 8}.${i & 255}.0/24`;
  const nodes = Array.from({ length: count }, (_, i) => ({
    metadata: { name: `node-${i}` },
    spec: { podCIDRs: [cidrOf(i)] },
  }));
  let reads = 0;
  const routes = Array.from({ length: count }, (_, i) => ({
    cidr: cidrOf(i + 1),
    get node(): string {
      reads++;
      return `node-${i + 1}`;
    },
  }));
  const plan = planRoutes(nodes, routes, () => true);
  t.ok(reads <= 4 * count, `${reads} reads`);
  t.strictSame(plan.create, [{ node: 'node-0', cidr: cidrOf(0) }]);
  t.strictSame(plan.delete, routes.slice(-1));
});
