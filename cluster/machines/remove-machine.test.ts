import t from 'tap';
import { layoutOn } from '../members/testing/made-up-machines.ts';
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
