import t from 'tap';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { seededRandom } from '../../base/random.ts';
import { apiGroupList } from '../discovery/resource-lists.ts';
import { inDiscoveryOrder } from './discovery-order.ts';

const groups = ['a.test', 'apps', 'b.test', 'c.test'];
const versions = ['v10', 'v2', 'v1', 'v2beta1', 'v1beta2', 'v1beta1', 'v3alpha1', 'bar', 'foo'];

void t.test('inDiscoveryOrder sorts any mix of APIServices, CRDs and built-in APIs as kube-aggregator does', (t) => {
  const random = seededRandom(1);
  const pick = (...choices: number[]): number => choices[random.below(choices.length)]!;
  for (let round = 0; round < 100; round++) {
    const apis = groups.flatMap((group) =>
      (group === 'apps' ? ['v1'] : versions.filter(() => random.below(3) === 0)).map((version) => {
        const isStored = group !== 'apps' && random.below(3) > 0;
        const [ofGroup, ofVersion] = group === 'apps' ? [17_800, 15] : [1_000, 100];
        const groupPriorityMinimum = isStored ? pick(10, 1_000, 17_900) : ofGroup;
        const versionPriority = isStored ? pick(10, 100, 200) : ofVersion;
        return { group, version, groupPriorityMinimum, versionPriority, isStored, place: random.next() };
      }),
    );
    // `apis` is in the order that breaks ties, and the sorts are stable
    const ranked = apis.toSorted((a, b) => b.groupPriorityMinimum - a.groupPriorityMinimum);
    const byVersion = apis.toSorted((a, b) => b.versionPriority - a.versionPriority);
    const expected = [...new Set(ranked.map(({ group }) => group))].flatMap((name) =>
      byVersion.filter(({ group }) => group === name).map(({ version }) => `${name}/${version}`),
    );
    apis.sort((a, b) => a.place - b.place);
    const services = apis
      .filter(({ isStored }) => isStored)
      .map((spec) => ({ metadata: { name: `${spec.version}.${spec.group}` }, spec }));
    const listed = apiGroupList(inDiscoveryOrder(apis as unknown as ResourceInfo[], services)).groups;
    t.strictSame(
      listed.flatMap((group) => group.versions.map(({ groupVersion }) => groupVersion)),
      expected,
    );
  }
  t.end();
});
