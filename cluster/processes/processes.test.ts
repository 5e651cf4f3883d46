import { spawnSync } from 'node:child_process';
import { mkdirSync, readlinkSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { saveState } from '../state/layout/state.ts';
import { noteEnd } from './processes.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

/** Records itself as a replica, uses up its file descriptors, and prints the result or error of each question. */
const starved = `
const { openSync, writeSync } = require('node:fs');
const { processStartOf, processStateOf } = require('../../base/system/process-table.ts');
const { witnessOf } = require('../components/control-loops/replica-witness.ts');
const { loadState } = require('../state/layout/state.ts');
const { hasCrashed, noteStart, stateOf } = require('./processes.ts');
const layout = loadState(process.argv[1]);
const ended = require('node:child_process').spawnSync('true').pid;
stateOf(layout, 'replica-2');
noteStart(layout, 'replica-2', process.pid, 0);
const witness = witnessOf(layout, layout.replicas[0]);
try { for (;;) openSync('/dev/null'); } catch {}
const answer = (ask) => { try { return ask(); } catch (error) { return error.code; } };
writeSync(1, JSON.stringify({
  start: answer(() => processStartOf(process.pid)),
  process: answer(() => processStateOf(process.pid)),
  ended: answer(() => processStateOf(ended)),
  component: answer(() => stateOf(layout, 'replica-2').state),
  hasCrashed: answer(() => hasCrashed(layout, 'replica-2')),
  holderIsGone: answer(() => witness.isGone('replica-2_a')),
}));`;

void t.test('a running process does not count as ended while no file descriptor is free', { skip }, async (t) => {
  const { dataDir } = saveState({ ...parseClusterConfig('replicas: 3', 'c'), dataDir: t.testdir() });
  const node = [process.execPath, '-e', starved, dataDir];
  const { stdout, stderr } = spawnSync('sh', ['-c', 'ulimit -n 256; exec "$@"', 'sh', ...node], {
    cwd: fileURLToPath(new URL('.', import.meta.url)),
    encoding: 'utf8',
  });
  t.not(stdout, '', stderr);
  t.strictSame(JSON.parse(stdout), {
    start: 'EMFILE',
    process: 'running',
    ended: 'gone',
    component: 'EMFILE',
    hasCrashed: 'EMFILE',
    holderIsGone: false,
  });
});

void t.test('noteEnd keeps a run file that it cannot read', async (t) => {
  const layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const file = join(layout.runDir, 'replica-1.json');
  mkdirSync(layout.runDir, { recursive: true });
  symlinkSync(file, file);
  noteEnd(layout, 'replica-1', { isStopping: true });
  t.equal(readlinkSync(file), file);
});
