import t from 'tap';
import { layoutOf, parseClusterConfig } from '../files.ts';
import { knownComponent } from './own-components.ts';

void t.test('a component may be named by its plain name, or be a node of a fleet', (t) => {
  const layout = layoutOf(parseClusterConfig('nodes: {count: 60, runtime: simulated}', 'cluster.yaml'));
  t.strictSame(
    ['balancer', 'front', 'replica-3', 'node-60'].map((name) => knownComponent(layout, name)),
    ['front', 'front', 'replica-3', 'node-60'],
  );
  t.throws(() => knownComponent(layout, 'node-61'), { message: /^unknown component "node-61"\. Choose one of / });
  t.end();
});
