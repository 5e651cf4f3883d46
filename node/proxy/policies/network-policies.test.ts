import t from 'tap';
import { expected } from '../testing/expected-reach.ts';
import { play, namespacesMissing as skip } from '../testing/play-in-namespaces.ts';

void t.test('NetworkPolicies allow only the expected traffic', { skip, timeout: 300_000 }, async (t) => {
  const seen = (await play('play-policies.ts')) as Record<string, string>;
  for (const [name, wanted] of Object.entries(expected)) t.equal(seen[name], wanted, name);
});
