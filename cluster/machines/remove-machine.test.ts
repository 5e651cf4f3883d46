import t from 'tap';
import { layoutOn } from '../members/testing/fake-machines.ts';
import { checkSameCluster } from '../state/layout/state.ts';
import type { Host } from './admission.ts';
import { isLinkNeeded, removeMachine } from './remove-machine.ts';

void t.test('the last machine keeps its link until a removal has ended, even with an error', async (t) => {
  const layout = layoutOn('a', 'AAA', t.testdir());
  const host = { link: { table: layout.config.machines }, layout: () => layout } as unknown as Host;
  const removal = removeMachine(host, 'b');
  t.equal(isLinkNeeded(host), true);
  await t.rejects(removal);
  t.equal(isLinkNeeded(host), false);
});

void t.test('a refused resize names the values to keep, and says when a lone machine can resize again', async (t) => {
  const resize = (text: string) => () => {
    const layout = layoutOn('a', text);
    checkSameCluster(layout, { ...layout.config, replicas: 5 });
  };
  t.throws(resize('A B'), /Keep `replicas: 3`\..*--nodes value$/);
  const joined = layoutOn('b', 'A B');
  const nodes = { ...joined.config.nodes, count: 5 };
  t.throws(() => checkSameCluster(joined, { ...joined.config, nodes }), /Keep `nodes.count: \d`\./);
  t.throws(resize('AAA'), /until its invitations expire/);
  t.throws(resize('A'), /until you restore its backup/);
});
