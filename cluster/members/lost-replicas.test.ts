import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Layout } from '../state/layout/layout.ts';
import { beginStart } from '../plan/start/start-one.ts';
import { logFileOf } from '../processes/processes.ts';
import { fenceRefusal, saveFence } from './recovery-fence.ts';
import { saveState } from '../state/layout/state.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { memberFolderFault } from '../state/folders/refuse-folder.ts';
import { storeFlagsOf } from '../state/layout/store-flags.ts';
import {
  checkDamage,
  checkMajorityLeft,
  damageOf,
  lossText,
  lostReplicas,
  noteStarted,
  repairOf,
} from './lost-replicas.ts';
import { restoredDirOf, swapInRestoredStores } from './changes/restored-stores.ts';
import { layoutOn } from './testing/fake-machines.ts';
import { setReplicaRole, votersOf } from './replica-roles.ts';

function newCluster(t: Test, replicas = 3): Layout {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-lost-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  return saveState({ ...parseClusterConfig(`replicas: ${replicas}`, 'cluster.yaml'), dataDir });
}

const folderOf = (layout: Layout, number: number): string => join(layout.dataDir, `replica-${number}`);
const begin = (layout: Layout, ...numbers: number[]): void =>
  numbers.forEach((n) => mkdirSync(join(folderOf(layout, n), 'raft'), { recursive: true }));
const lose = (layout: Layout, ...numbers: number[]): void =>
  numbers.forEach((n) => rmSync(folderOf(layout, n), { recursive: true }));
const lostOf = (layout: Layout): string[] => lostReplicas(layout).map(({ name }) => name);

void t.test('lostReplicas finds replicas whose log is gone, not those that never started', (t) => {
  const layout = newCluster(t);
  t.strictSame(lostOf(layout), [], 'a new cluster');
  begin(layout, 1, 2);
  t.strictSame(lostOf(layout), [], 'the first start was interrupted before replica-3 began');
  lose(layout, 2);
  t.strictSame(lostOf(layout), ['replica-2']);
  saveState({ ...layout.config, nodes: { ...layout.config.nodes, count: 7 } });
  t.strictSame(lostOf(layout), ['replica-2'], 'still lost after a change of the configuration');
  setReplicaRole(layout, 'replica-2', 'joins');
  t.strictSame(lostOf(layout), [], 'a replica that joins as a new member is not lost');
  t.end();
});

void t.test('a replica whose folder cannot be read is not lost', (t) => {
  const layout = newCluster(t);
  begin(layout, 1, 2, 3);
  noteStarted(layout);
  lose(layout, 2);
  // a loop of links stands in for missing permissions, which do not stop root
  symlinkSync('replica-2', folderOf(layout, 2));
  t.strictSame(lostOf(layout), []);
  t.end();
});

void t.test('a replica with a dangling link must not start, and is not lost until the link is removed', (t) => {
  for (const part of ['', 'raft', 'store']) {
    const layout = newCluster(t);
    begin(layout, 1, 2, 3);
    noteStarted(layout);
    const replica = layout.replicas[1]!;
    const link = join(replica.dir, part);
    const target = join(layout.dataDir, 'disk', 'data');
    rmSync(link, { recursive: true, force: true });
    symlinkSync(target, link);
    t.strictSame(lostOf(layout), [], link);
    t.match(
      memberFolderFault(replica.dir, storeFlagsOf(layout, replica)),
      `${link} links to ${target}, which is missing`,
    );
    rmSync(link);
    // the member itself finds that its store is gone
    t.strictSame(lostOf(layout), part === 'store' ? [] : ['replica-2'], link);
  }
  t.end();
});

void t.test('the advice is replace if a majority is intact, and recover only if any replica is', (t) => {
  for (const replicas of [1, 3, 5]) {
    const layout = newCluster(t, replicas);
    const numbers = layout.replicas.map((_, i) => i + 1);
    begin(layout, ...numbers);
    noteStarted(layout);
    for (const lost of numbers) {
      lose(layout, lost);
      const text = lossText(layout, layout.replicas[0]!);
      t.equal(text.includes('`kuorum replace replica-1`'), lost < replicas / 2, `${lost} of ${replicas}`);
      t.equal(text.includes('`kuorum recover`'), lost > replicas / 2 && lost < replicas, `${lost} of ${replicas}`);
      t.equal(text.includes('`kuorum restore FILE`'), lost > replicas / 2, `${lost} of ${replicas}`);
      const repair = lost === replicas ? 'kuorum restore FILE' : lost > replicas / 2 ? 'kuorum recover' : undefined;
      t.equal(repairOf(layout, 'replica-1'), repair, `${lost} of ${replicas}`);
    }
  }
  t.end();
});

void t.test('beginStart refuses a replica that was removed', async (t) => {
  const layout = newCluster(t);
  begin(layout, 1, 2, 3);
  setReplicaRole(layout, 'replica-3', 'removed');
  await t.rejects(beginStart(layout, 'replica-3'), {
    message: /was removed from the cluster.*`kuorum member add replica-3`/,
  });
});

void t.test('lostReplicas: if the state lacks `started`, all replicas count as started if one has a log', (t) => {
  const layout = newCluster(t);
  const { started: _, ...old } = JSON.parse(readFileSync(layout.stateFile, 'utf8')) as Record<string, unknown>;
  writeFileSync(layout.stateFile, JSON.stringify(old));
  begin(layout, 1, 3);
  t.strictSame(lostOf(layout), ['replica-2']);
  lose(layout, 3);
  t.strictSame(lostOf(layout), ['replica-2', 'replica-3'], 'both stay recorded as started');
  t.end();
});

const majorities: readonly [string, number, number[], number[], boolean][] = [
  ['none of three replicas', 3, [], [], true],
  ['one of three replicas', 3, [], [2], true],
  ['two of three replicas', 3, [], [2, 3], false],
  ['two of five replicas', 5, [], [1, 5], true],
  ['one of the two replicas that remain after a removal', 3, [1], [2], false],
  ['the only replica', 1, [], [1], false],
];

for (const [name, replicas, removed, lost, isLeft] of majorities) {
  void t.test(`checkMajorityLeft ${isLeft ? 'accepts' : 'refuses'} the loss of ${name}`, (t) => {
    const layout = newCluster(t, replicas);
    begin(layout, ...layout.replicas.map((_, i) => i + 1));
    noteStarted(layout);
    for (const n of removed) setReplicaRole(layout, `replica-${n}`, 'removed');
    lose(layout, ...lost);
    const check = (): void => checkMajorityLeft(layout, lostOf(layout), votersOf(layout));
    if (isLeft) t.doesNotThrow(check);
    else if (replicas === 1) t.throws(check, { name: 'UserError', message: /lost their data.*back, restore a backup/ });
    else t.throws(check, { name: 'UserError', message: /lost their data.*`kuorum recover`.*`kuorum restore FILE`/ });
    t.end();
  });
}

void t.test('replicas that a recovery has removed can be replaced only if they are a minority', async (t) => {
  const layout = newCluster(t);
  begin(layout, 1, 2, 3);
  for (const dir of [layout.runDir, layout.logDir]) mkdirSync(dir, { recursive: true });
  saveFence(layout, { clusterId: 'c', removed: ['a'] });
  for (const [i, repair] of ['kuorum replace replica-1', 'kuorum recover', 'kuorum restore FILE'].entries()) {
    const name = `replica-${i + 1}`;
    writeFileSync(join(layout.runDir, `${name}.json`), JSON.stringify({ pid: process.pid, started: 'earlier' }));
    writeFileSync(logFileOf(layout, name), `kuorum: ${fenceRefusal(layout, { clusterId: 'c', memberId: 'a' })}\n`);
    t.equal(damageOf(layout, 'replica-1')?.repair, repair);
    if (i > 0) t.throws(() => checkDamage(layout), /none can be replaced/);
  }
});

void t.test('a replica that was damaged is no longer after a restore', async (t) => {
  const layout = newCluster(t, 1);
  begin(layout, 1);
  for (const dir of [layout.runDir, layout.logDir, join(restoredDirOf(layout, 'replica-1'), 'raft')])
    mkdirSync(dir, { recursive: true });
  writeFileSync(join(layout.runDir, 'replica-1.json'), JSON.stringify({ pid: process.pid, started: 'earlier' }));
  writeFileSync(logFileOf(layout, 'replica-1'), 'kuorum: the member has been permanently removed from the cluster\n');
  t.not(damageOf(layout, 'replica-1'), null);
  swapInRestoredStores(layout, () => {});
  t.equal(damageOf(layout, 'replica-1'), null);
});

void t.test('replicas with foreign data can be replaced only if they are a minority', async (t) => {
  const layout = newCluster(t);
  begin(layout, 1, 2, 3);
  for (const dir of [layout.runDir, layout.logDir]) mkdirSync(dir, { recursive: true });
  for (const [i, repair] of ['kuorum replace replica-1', 'kuorum recover'].entries()) {
    const name = `replica-${i + 1}`;
    writeFileSync(join(layout.runDir, `${name}.json`), JSON.stringify({ pid: process.pid, started: 'earlier' }));
    writeFileSync(logFileOf(layout, name), 'kuorum: the member has been permanently removed from the cluster\n');
    t.equal(damageOf(layout, 'replica-1')?.repair, repair);
  }
});

void t.test('if all voters have lost their data, the advice names the machine with a learner', async (t) => {
  const voters = ['replica-1', 'replica-2', 'replica-3'];
  t.throws(() => checkMajorityLeft(layoutOn('a', 'AAA b'), voters, voters), /the copy on b .* FILE --data-dir NEW/);
});
