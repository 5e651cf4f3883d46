import {
  appendFileSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { LineWriter } from '../../base/line-writer.ts';
import { eventually } from '../../testing/eventually.ts';
import { startKuorum } from '../../testing/local-cluster.ts';
import { logFileOf } from '../processes/processes.ts';
import { saveState } from '../state/layout/state.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { setLogAside } from './set-log-aside.ts';

void t.test('setLogAside rotates an open log file without losing a line', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-log-'));
  const path = join(folder, 'replica-1.log');
  const log = openSync(path, 'a');
  t.teardown(() => {
    closeSync(log);
    rmSync(folder, { recursive: true, force: true });
  });
  writeSync(log, 'first\n');
  await setLogAside(path, 10);
  t.equal(readFileSync(path, 'utf8'), 'first\n', 'a short log is not rotated');
  writeSync(log, 'second\n');
  const done = setLogAside(path, 10);
  appendFileSync(path, 'meanwhile\n');
  await done;
  writeSync(log, 'third\n');
  t.equal(readFileSync(`${path}.1`, 'utf8'), 'first\nsecond\nmeanwhile\n');
  t.equal(readFileSync(path, 'utf8'), 'third\n');
});

void t.test('kuorum logs -f misses no line of a log that is rotated or deleted', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-logs-'));
  const layout = saveState({ ...parseClusterConfig('', 'test'), dataDir });
  mkdirSync(layout.logDir);
  const path = logFileOf(layout, 'front');
  writeFileSync(path, 'first, and long\n');
  const follower = startKuorum(['logs', 'front', '-f', '--data-dir', dataDir]);
  let seen = '';
  follower.stdout?.setEncoding('utf8').on('data', (text: string) => (seen += text));
  t.teardown(() => {
    follower.kill('SIGKILL');
    rmSync(dataDir, { recursive: true, force: true });
  });
  await eventually('the first line is printed', () => seen === 'first, and long\n', 60_000);
  appendFileSync(path, 'second\n');
  await setLogAside(path, 10);
  appendFileSync(path, 'third\n');
  await eventually('the last line is printed', () => seen.endsWith('third\n'), 60_000);
  const writer = new LineWriter(openSync(path, 'a'));
  writer.path = path;
  rmSync(layout.logDir, { recursive: true });
  writer.write('fourth, in a new file\n');
  await eventually('the new file is printed', () => seen.endsWith('file\n'), 60_000);
  t.equal(seen, 'first, and long\nsecond\nthird\nfourth, in a new file\n');
});
