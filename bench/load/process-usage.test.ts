import t from 'tap';
import { componentPids } from './process-usage.ts';

void t.test('componentPids uses the component names that the CLI shows, not the file names', (t) => {
  const run = { 'boundary.json': '{"pid":1}', 'front.json': '{"pid":2}', 'node-1.json': '{"pid":3}' };
  t.strictSame(Object.fromEntries(componentPids(t.testdir({ run }))), { router: 1, balancer: 2, 'node-1': 3 });
  t.end();
});
