import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../base/system/process-table.ts';
import { eventually } from '../../testing/eventually.ts';
import { parseClusterConfig } from '../files.ts';
import { stateOf } from '../processes/processes.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { missingMajority } from './majority.ts';
import { layoutOn } from './testing/fake-machines.ts';

const skip = process.platform === 'win32' && 'needs SIGSTOP';

void t.test('missingMajority advises to resume paused replicas and to start stopped ones', { skip }, async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('replicas: 3', 'c.yaml'), dataDir: t.testdir() });
  const paused = spawn('sleep', ['600']);
  t.teardown(() => void paused.kill('SIGKILL'));
  paused.kill('SIGSTOP');
  mkdirSync(layout.runDir, { recursive: true });
  for (const [name, pid] of Object.entries({ 'replica-1': process.pid, 'replica-2': paused.pid! })) {
    writeFileSync(join(layout.runDir, `${name}.json`), JSON.stringify({ pid, started: processStartOf(pid) }));
  }
  await eventually('replica-2 is paused', () => stateOf(layout, 'replica-2').state === 'paused');
  t.match(
    missingMajority(layout),
    /needs a majority\. replica-2 is paused; .*`kuorum resume replica-2`\. Start replica-3$/,
  );
});

void t.test('missingMajority does not claim that the replicas of unreachable machines are stopped', (t) => {
  const layout = layoutOn('a', 'A B C', t.testdir());
  const cause = 'the cluster has no majority without b or c, which this machine cannot reach';
  t.equal(missingMajority(layout), `${cause}. Start the link with \`kuorum up\``);
  mkdirSync(layout.runDir, { recursive: true });
  const { pid } = process;
  writeFileSync(join(layout.runDir, 'link.json'), JSON.stringify({ pid, started: processStartOf(pid) }));
  t.equal(missingMajority(layout), `${cause}. Check that they are running and reachable`);
  t.end();
});
