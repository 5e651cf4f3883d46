import t from 'tap';
import { IpBlock } from '../../../base/net/ip-block.ts';
import { seededRandom } from '../../../base/random.ts';
import { addressesExcept, rangesPerRuleMax } from './addresses-except.ts';

void t.test('addressesExcept holds exactly the addresses that no exception has, in small sets', async (t) => {
  for (let seed = 0; seed < 40; seed++) {
    const random = seededRandom(seed);
    const outer = IpBlock.parse(seed % 2 === 0 ? '10.0.0.0/20' : 'fd00::/116')!;
    const block = outer.subnet(outer.bits + 1, random.below(2));
    const holes = Array.from({ length: random.below(400) }, () => {
      const hostBits = seed % 10 === 0 ? random.below(13) : random.below(4);
      return IpBlock.parse(`${outer.at(random.below(4096))}/${outer.addressBits - hostBits}`)!;
    });
    const offsetOf = (address: string): number => Number(outer.offsetOf(address));
    const mark = (all: boolean[], first: string, last: string, value: boolean) =>
      all.fill(value, offsetOf(first), offsetOf(last) + 1);
    const expected = mark(Array<boolean>(4096).fill(false), block.at(0), block.at(block.size - 1n), true);
    for (const hole of holes) mark(expected, hole.at(0), hole.at(hole.size - 1n), false);
    const texts = holes.map((hole) => (hole.size === 1n ? hole.at(0) : String(hole)));
    const sets = addressesExcept(String(block), texts).map((set) => set.slice(2, -2).split(', '));
    const actual = Array<boolean>(4096).fill(false);
    for (const [first = '', last = first] of sets.flat().map((range) => range.split('-')))
      mark(actual, first, last, true);
    t.equal(actual.join(), expected.join(), `seed ${seed}`);
    t.ok(sets.every((set) => set.length <= rangesPerRuleMax));
  }
});
