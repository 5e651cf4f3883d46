import { cpSync, existsSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { LevelBackend } from '../../../store/backend/level-backend.ts';
import type { Identity } from '../../../store/etcd/state-machine/identity.ts';
import { readSurvivor, startEtcdMember } from '../../../store/etcd/member/member.ts';
import { identityKey, parseJson } from '../../../store/etcd/state-machine/records.ts';
import { TestCluster } from '../../../store/etcd/testing/test-cluster.ts';
import { takeSnapshot } from '../../../store/etcd/testing/test-snapshot.ts';
import { restoreCluster } from '../../../cli/backup/restore-cluster.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { lostReplicas } from '../lost-replicas.ts';
import { fenceRefusal } from '../recovery-fence.ts';
import { replicaRoles } from '../replica-roles.ts';
import { changeCluster } from './cluster-lock.ts';
import { unfinishedWork } from './unfinished-work.ts';
import { isOfCluster } from '../../state/folders/cluster-names.ts';
import { loadState, saveState } from '../../state/layout/state.ts';

t.setTimeout(300_000); // only to catch a hang; busy machines are slow

const folder = mkdtempSync(join(tmpdir(), 'kuorum-unfinished-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));
const said: string[] = [];
const say = (line: string): void => void said.push(line);
const cluster = await TestCluster.start(3);
t.teardown(() => cluster.stop());
await cluster.settled();
const backup = join(folder, 'backup.db');
writeFileSync(backup, await takeSnapshot(cluster.clientUrl(0)));

const nothing = (): Promise<void> => Promise.resolve();
const replicas = [1, 2, 3].map((n) => `replica-${n}`);

async function clusterOf(dir: string): Promise<string> {
  const backend = await LevelBackend.open(join(dir, 'store'));
  const value = await backend.get(identityKey);
  await backend.close();
  return parseJson<Identity>(value!).clusterId;
}

async function restored(name: string): Promise<string> {
  const file = join(folder, 'cluster.yaml');
  writeFileSync(file, 'name: one\nreplicas: 3\n');
  const dataDir = join(folder, name);
  await restoreCluster(backup, { file, dataDir, bumpRevision: 0 });
  return dataDir;
}

void t.test('the error for a damaged unfinished.json or membership.json names the file and the fix', async (t) => {
  const dataDir = await restored('damaged');
  const damaged = (name: string) => {
    writeFileSync(join(dataDir, name), '{');
    return { name: 'UserError', message: new RegExp(`${name} is damaged .*Restore the file, or delete the cluster`) };
  };
  const unfinished = damaged('unfinished.json');
  t.throws(() => unfinishedWork(loadState(dataDir)), unfinished);
  const membership = damaged('membership.json');
  t.throws(() => replicaRoles(loadState(dataDir)), membership);
});

void t.test('the next command finishes an interrupted restore', async (t) => {
  const other = await restored('other');
  const wanted = await clusterOf(join(other, 'replica-1'));
  for (let done = 0; done <= replicas.length; done++) {
    const dataDir = await restored(`killed-${done}`);
    for (const [i, name] of replicas.entries()) {
      const made = join(dataDir, `${name}.restored`);
      cpSync(join(other, name), made, { recursive: true });
      if (i > done) continue;
      renameSync(join(dataDir, name), join(dataDir, `${name}.before-restore-20260102T030405Z`));
      if (i < done) renameSync(made, join(dataDir, name));
    }
    writeFileSync(join(dataDir, 'unfinished.json'), '{"kind":"restore"}');
    await changeCluster(dataDir, nothing, say);
    const found = await Promise.all(replicas.map((name) => clusterOf(join(dataDir, name))));
    t.strictSame(found, [wanted, wanted, wanted], `killed after swapping ${done} replica folders`);
    t.notOk(existsSync(join(dataDir, 'unfinished.json')));
  }
  t.equal(said[0], 'finishing `kuorum restore`, which was interrupted');
});

void t.test('the next command finishes an interrupted recovery', async (t) => {
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  const dataDir = join(folder, 'recovering');
  const layout = saveState({ ...parseClusterConfig('replicas: 3', 'test'), dataDir }, replicas);
  for (const [i, { dir }] of layout.replicas.entries()) cpSync(cluster.optionsOf(i).dataDir, dir, { recursive: true });
  writeFileSync(join(dataDir, 'unfinished.json'), '{"kind":"recover","replica":"replica-2","highestTerm":7}');
  await changeCluster(dataDir, nothing, say);
  const { memberId, confState, identity } = await readSurvivor(join(dataDir, 'replica-2'), silentLog);
  t.strictSame(confState.voters, [memberId]);
  t.strictSame(replicaRoles(layout), { 'replica-1': 'joins', 'replica-3': 'joins' });
  t.equal(readdirSync(dataDir).filter((name) => name.includes('.before-recover-')).length, 2);

  for (const old of [0, 2]) {
    const starting = startEtcdMember({ ...cluster.optionsOf(old), refusalOf: (ids) => fenceRefusal(layout, ids) });
    await t.rejects(starting, /permanently removed by `kuorum recover`/, 'a returning disk is refused');
  }
  t.equal(fenceRefusal(layout, identity), undefined, 'the survivor may start');
  t.strictSame(
    readdirSync(dataDir).filter((name) => !isOfCluster(name)),
    [],
    '`kuorum reset` knows all files',
  );
});

void t.test('an interrupted recovery whose survivor is gone moves no data, and allows a restore', async (t) => {
  const dataDir = await restored('gone');
  rmSync(join(dataDir, 'replica-2'), { recursive: true });
  writeFileSync(join(dataDir, 'unfinished.json'), '{"kind":"recover","replica":"replica-2","highestTerm":7}');
  await t.rejects(changeCluster(dataDir, nothing, say), /its data is gone.*kuorum restore/);
  t.ok(existsSync(join(dataDir, 'replica-1')));
  await restored('gone');
  t.equal(unfinishedWork(loadState(dataDir)), undefined);
});

void t.test('a restored replica whose store is gone before its first start counts as lost', async (t) => {
  const dataDir = await restored('lost');
  t.strictSame(lostReplicas(loadState(dataDir)), []);
  rmSync(join(dataDir, 'replica-3'), { recursive: true });
  t.hasStrict(lostReplicas(loadState(dataDir)), [{ name: 'replica-3' }]);
});
