import { cpSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../base/system/process-table.ts';
import { withClusterLock } from '../members/changes/cluster-lock.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { loadState, saveState } from '../state/layout/state.ts';
import { resumeComponent } from './component-signals.ts';
import { noteStart, runningComponents } from './processes.ts';
import { namespacesOf } from './real-nodes.ts';

void t.test("a copy of a running cluster's folder has no processes; a link or a moved folder has them", async (t) => {
  const root = t.testdir({ first: {} });
  const at = (name: string): string => join(root, name);
  const layout = saveState({ ...parseClusterConfig('replicas: 1', 'c.yaml'), dataDir: at('first') });
  const { pid } = process;
  const { folder } = namespacesOf(layout).initOf('node-1');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'first.json'), JSON.stringify({ pid, started: processStartOf(pid) }));
  noteStart(layout, 'replica-1', pid, 0);
  const processesOf = async (name: string) => ({
    components: runningComponents(loadState(at(name))),
    init: await withClusterLock(at(name), async () => namespacesOf(loadState(at(name))).initOf('node-1').pid),
  });
  const all = { components: ['replica-1'], init: pid };

  cpSync(at('first'), at('copy'), { recursive: true });
  t.strictSame(await processesOf('copy'), { components: [], init: undefined });
  cpSync(at('first'), at('copy'), { recursive: true });
  await t.rejects(resumeComponent(loadState(at('copy')), 'node-1'), /node-1 is not running/);
  cpSync(at('first'), at('copy'), { recursive: true });
  noteStart(layout, 'replica-1', process.ppid, 0);
  t.equal((await processesOf('copy')).init, undefined, 'after the original has restarted its components');
  noteStart(layout, 'replica-1', pid, 0);
  symlinkSync(at('first'), at('link'));
  t.strictSame(await processesOf('link'), all);
  renameSync(at('first'), at('moved'));
  t.strictSame(await processesOf('moved'), all);
  mkdirSync(layout.runDir, { recursive: true });
  noteStart(layout, 'replica-1', undefined, 0);
  t.strictSame(await processesOf('moved'), all, 'with another cluster in the old place');
});
