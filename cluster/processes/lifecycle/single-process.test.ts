import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { Cluster } from '../../local-cluster.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { saveState } from '../../state/layout/state.ts';
import { isSingleProcess, noteSingleProcess } from './single-process.ts';

void t.test('the marker of a single-process cluster is ignored once its pid is reused', async (t) => {
  const layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  t.notOk(isSingleProcess(layout));
  noteSingleProcess(layout);
  await t.rejects(Cluster.plan(layout), { message: /runs in a single process/ });
  writeFileSync(join(layout.runDir, 'single-process'), JSON.stringify({ pid: process.pid, started: 'earlier' }));
  t.notOk(isSingleProcess(layout));
});
