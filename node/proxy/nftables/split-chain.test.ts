import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { splitChain } from './split-chain.ts';

void t.test('splitChain keeps all rules in order, in small chains whose names fix their content', (t) => {
  const known = new Map<string, string>();
  for (let seed = 0; seed < 30; seed++) {
    const random = seededRandom(seed);
    const length = random.below(10 ** (1 + random.below(4)));
    const rules = Array.from({ length }, (_, i) => `${i} `.padEnd(random.below(20) === 0 ? random.below(9000) : 9));
    const chains = splitChain('c', rules);
    const followed = (name: string): string[] =>
      chains[name]!.flatMap((rule) => (rule.startsWith('jump ') ? followed(rule.slice(5)) : rule));
    const faults = Object.entries(chains).filter(([name, own]) => {
      const isLarge = own.length > 64 || (own.length > 1 && own.join('').length > 8000);
      return isLarge || (name !== 'c' && known.getOrInsert(name, own.join()) !== own.join());
    });
    t.strictSame([followed('c').join() === rules.join(), faults], [true, []], `seed ${seed}`);
  }
  t.end();
});
