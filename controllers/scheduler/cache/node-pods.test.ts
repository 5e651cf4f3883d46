import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { NodePods } from './node-pods.ts';

void t.test("a node's sums are exact again once its huge requests have left", (t) => {
  for (let seed = 0; seed < 50; seed++) {
    const random = seededRandom(seed);
    const infos = Array.from({ length: 20 }, (_, i) => {
      const requests = { cpu: random.below(4) === 0 ? 10 ** (16 + random.below(20)) : 1 + random.below(4000) };
      return { pod: { metadata: { uid: String(i) } }, requests, assumedRequests: requests };
    });
    const node = new NodePods('n');
    for (const info of infos) node.add(info as never);
    const { gone = [], left = [] } = Object.groupBy(infos, ({ requests }) =>
      requests.cpu > 4000 || random.below(3) === 0 ? 'gone' : 'left',
    );
    for (const info of gone) node.remove(info as never);
    const cpu = left.reduce((sum, { requests }) => sum + requests.cpu, 0);
    t.strictSame([node.requested, node.assumedRequested], [{ cpu }, { cpu }], `seed ${seed}`);
  }
  t.end();
});
