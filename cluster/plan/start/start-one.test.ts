import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../../base/system/process-table.ts';
import { layoutOn, tableOf } from '../../members/testing/fake-machines.ts';
import { removedText, saveTable } from '../../state/config/machine-table.ts';
import { saveState } from '../../state/layout/state.ts';
import { runningStart, untilReady } from './start-one.ts';

void t.test('the wait for a component ends when its machine is removed from the cluster', async (t) => {
  const layout = layoutOn('b', 'A b', t.testdir({ link: {} }));
  saveTable(layout.dataDir, layout.config.machines!);
  saveState(layout.config);
  mkdirSync(layout.runDir);
  const run = { pid: process.pid, started: processStartOf(process.pid) };
  writeFileSync(join(layout.runDir, 'link.json'), JSON.stringify(run));
  const removeMachine = async () => {
    saveTable(layout.dataDir, { ...tableOf('A'), version: 2, own: 'b' });
    return 'not ready';
  };
  await t.rejects(untilReady(layout, runningStart(layout, 'link'), removeMachine), { message: removedText });
});
