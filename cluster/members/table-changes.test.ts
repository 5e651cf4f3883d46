import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { withOnlyOwnReplicas } from '../state/config/machine-table.ts';
import { tableOf } from './testing/fake-machines.ts';
import { mayChangeVoters, nextVoterChange, withMachine, withoutMachine } from './table-changes.ts';

const { network } = parseClusterConfig('', '/');

void t.test('a second machine stays a learner until a third has joined (k3s#3723, kubeadm#2275)', (t) => {
  const cases = [
    ['AAA b -w', '', undefined],
    ['AAA b c', '', 'c promotes b,c'],
    ['AAA b c', 'b', undefined],
    ['AAA B C', '', 'a keeps one'],
    ['AAA B C', 'c', undefined],
    ['AAA B', '', undefined],
    ['A B C d', '', undefined],
    ['A B C d e f', 'd', 'f promotes e,f'],
    ['A B d', '', 'd promotes d'],
  ] as const;
  for (const [table, down, expected] of cases) {
    const change = nextVoterChange(tableOf(table), ({ name }) => name !== down);
    const what = change?.do === 'promote' ? `promotes ${change.machines.map(({ name }) => name).join()}` : 'keeps one';
    t.equal(change && `${change.by.name} ${what}`, expected, `${table}, down: ${down}`);
  }
  t.end();
});

void t.test('a new machine gets the lowest free replica and node numbers, and keeps them if it rejoins', (t) => {
  const newcomer = { name: 'n', key: 'n', isReplica: true, nodeCount: 2 };
  const table = withMachine(withoutMachine(tableOf('A B C'), 'b'), newcomer, network);
  t.strictSame(table.machines.at(-1), {
    name: 'n',
    key: 'n',
    replicas: [2],
    nodes: [2, 4],
    isLearner: true,
    isFirst: false,
  });
  t.strictSame(table.removed, ['b']);
  t.equal(withMachine(table, newcomer, network), table);
  for (const change of [{ name: 'other' }, { nodeCount: 1 }])
    t.throws(() => withMachine(table, { ...newcomer, ...change }, network), /with `--name n --nodes 2`/);
  t.end();
});

void t.test('the error for a refused join or removal names the cause and the fix', (t) => {
  const join =
    (table: string, change: object, podCidr = network.podCidr) =>
    () =>
      withMachine(
        tableOf(table),
        { name: 'n', key: 'n', isReplica: true, nodeCount: 1, ...change },
        { ...network, podCidr },
      );
  t.throws(join('A B', { name: 'b' }), /already has a machine named b.*--name.*machine remove b/, 'k3s#802');
  t.throws(join('AAAAAAA', {}), /at most 7 replicas/);
  t.throws(join('A', { nodeCount: 50 }), /room for 49 more. Lower --nodes/);
  t.throws(join('A', { nodeCount: 3 }, '10.244.0.0/22'), /podCidr .* too small for 4 nodes/);
  t.throws(() => withoutMachine(tableOf('AAA b -w'), 'a'), /a has the only replicas that vote/);
  t.end();
});

void t.test('a recovery keeps this machine and the workers, and removes the other machines that have replicas', (t) => {
  const { machines, removed } = withOnlyOwnReplicas({ ...tableOf('A B C d -w'), own: 'd' }, 0);
  t.strictSame(
    [machines.map(({ name, isLearner }) => [name, isLearner]), removed],
    [
      [
        ['d', false],
        ['w', false],
      ],
      ['a', 'b', 'c'],
    ],
  );
  t.end();
});

void t.test('the machine that must change the voters checks, whichever learners have not started', async (t) => {
  for (const text of ['AAA b c', 'A B c d', 'AAA B C d e', 'A B C d e f']) {
    const table = tableOf(text);
    for (const idle of ['', ...table.machines.filter(({ isLearner }) => isLearner).map(({ name }) => name)]) {
      const own = nextVoterChange(table, ({ name }) => name !== idle)?.by.key;
      if (own !== undefined)
        t.ok(
          mayChangeVoters({ ...table, own }, () => true),
          `${text}, not started: ${idle}`,
        );
    }
  }
});
