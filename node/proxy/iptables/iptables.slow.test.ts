import t from 'tap';
import { skipUnlessInstalled } from '../../../testing/peers.ts';
import { expected } from '../testing/expected-answers.ts';
import { expected as reach } from '../testing/expected-reach.ts';
import { play, namespacesMissing } from '../testing/play-in-namespaces.ts';

t.setTimeout(400_000); // only catches a hang; busy machines are slow

/**
 * The expected results that differ with iptables, whose rules neither track a UDP flow's endpoint nor detect unroutable
 * pods. Undefined means that the result varies, and is not checked.
 */
const differences: Readonly<Record<string, string | undefined>> = {
  'other UDP flows do not move': undefined,
  'open connections to a removed pod end': 'silence',
  'external connections to a removed pod end': 'silence',
  // Linux reports a missing route at most once a second, and the two connections above may have hit that rate limit
  'new connections to a removed pod fail at once': undefined,
};

const skip = namespacesMissing || skipUnlessInstalled('iptables-restore');

void t.test('connections to Services reach their endpoints with iptables', { skip }, async (t) => {
  const seen = (await play('play.ts', 'iptables')) as Record<string, Record<string, string>>;
  for (const [family, answers] of Object.entries(expected)) {
    for (const [name, answer] of Object.entries({ ...answers, ...differences })) {
      if (answer !== undefined) t.equal(seen[family]?.[name], answer, `${family}: ${name}`);
    }
  }
});

void t.test('NetworkPolicies allow the same traffic with iptables', { skip }, async (t) => {
  const seen = (await play('play-policies.ts', 'iptables')) as Record<string, string>;
  for (const [name, wanted] of Object.entries(reach)) t.equal(seen[name], wanted, name);
});

void t.test(
  'node ports answer if the FORWARD policy is DROP, unless a NetworkPolicy denies it',
  { skip },
  async (t) => {
    t.strictSame(await play('play-forward-drop.ts'), {
      'a node port answers': 'a 10.95.0.2',
      'other connections are dropped': 'silence',
      'a policy written after the Services applies': 'silence',
      'a policy written before the Services applies': 'silence',
      'no rule stays after a cleanup': 'false',
    });
  },
);
