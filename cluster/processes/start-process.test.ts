import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { saveState } from '../state/layout/state.ts';
import { startProcess } from './processes.ts';

void t.test('startProcess rejects with the cause if the spawn fails, and does not crash', async (t) => {
  const layout = saveState({ ...parseClusterConfig('replicas: 1', 'c.yaml'), dataDir: t.testdir() });
  t.intercept(process, 'execPath', { value: '/no/such/node' });
  await t.rejects(startProcess(layout, 'node-1'), /node-1 could not be started: \/no\/such\/node: there is no such/);
});
