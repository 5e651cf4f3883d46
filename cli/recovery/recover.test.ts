import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import t, { type Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { readSurvivor } from '../../store/etcd/member/member.ts';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { messageOf } from '../../base/user-error.ts';
import { withClusterLock } from '../../cluster/members/changes/cluster-lock.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { recover } from './recover.ts';

t.setTimeout(300_000); // busy machines are slow

void t.test(
  "given members' data directories, recover picks the most up-to-date one and keeps a copy of it",
  async (t) => {
    const cluster = await TestCluster.start(5);
    t.teardown(() => cluster.stop());
    const client = new TestClient(cluster.clientUrl(0));
    await client.call('KV/Put', { key: bytes('k'), value: bytes('1') });
    await cluster.settled();
    await cluster.stopMember(4);
    await cluster.leader();
    await client.call('KV/Put', { key: bytes('k'), value: bytes('2') });
    await cluster.settled(); // only three of five members had to acknowledge the write, so wait for the others
    client.close();
    await Promise.all([0, 1, 2, 3].map((i) => cluster.stopMember(i)));
    const said = t.capture(process.stdout, 'write', () => true);
    const dirs = [4, 3].map((i) => cluster.optionsOf(i).dataDir);
    // move the log to another folder, as --wal-dir does
    const inside = join(dirs[1]!, 'raft', 'wal');
    const elsewhere = join(dirname(dirs[1]!), 'elsewhere');
    renameSync(inside, elsewhere);
    symlinkSync(elsewhere, inside);

    await t.rejects(recover([dirname(dirs[0]!)], true), /neither a cluster nor the data of a member/);
    const all = [0, 1, 2, 3, 4].map((i) => cluster.optionsOf(i).dataDir);
    await t.rejects(recover(all, true), /Nothing was changed/, 'refused while a quorum survives');
    await recover(dirs, true);

    const output = said().map(({ args }) => String(args[0]));
    t.match(output.join(''), /becomes the only member of the cluster, which had 5 voters/);
    const best = await readSurvivor(dirs[1]!, silentLog);
    t.strictSame(best.confState.voters, [best.memberId], 'the most up-to-date member is the only voter');
    t.equal(best.lastRevision, 3);
    t.equal((await readSurvivor(dirs[0]!, silentLog)).confState.voters.length, 5, 'the other member is unchanged');
    const copies = readdirSync(dirname(dirs[1]!)).filter((name) =>
      name.startsWith(`${basename(dirs[1]!)}.before-recover-`),
    );
    t.equal(copies.length, 1);
    const copy = `${dirname(dirs[1]!)}/${copies[0]}`;
    t.ok(existsSync(copy));
    t.equal((await readSurvivor(copy, silentLog)).confState.voters.length, 5);

    const member = await cluster.startMember(3);
    await cluster.leader();
    t.strictSame(member.status().confState.voters, [member.id]);
  },
);

void t.test('recover gets back the writes of a majority that an outdated member has removed', async (t) => {
  const cluster = await TestCluster.start(3);
  t.teardown(() => cluster.stop());
  await cluster.settled();
  await cluster.stopMember(2);
  await cluster.leader();
  const client = new TestClient(cluster.clientUrl(0));
  await client.call('KV/Put', { key: bytes('only on the majority') });
  client.close();
  await Promise.all([0, 1].map((i) => cluster.stopMember(i)));
  cluster.change(2, { forceNewCluster: true });
  await cluster.startMember(2);
  await cluster.leader();
  for (const i of [0, 1]) {
    t.match((await (await cluster.startMember(i)).failed).message, /its data may be the newest/);
    await cluster.stopMember(i);
  }
  await cluster.stopMember(2);
  const said = t.capture(process.stdout, 'write', () => true);
  const dirs = [0, 1, 2].map((i) => cluster.optionsOf(i).dataDir);
  await t.rejects(recover(dirs, true), /Nothing was changed/, 'a current member comes first');
  await recover(dirs.slice(0, 2), true);
  const output = said().map(({ args }) => String(args[0]));
  const chosen = dirs.findIndex((dir) => output.some((line) => line.startsWith(`${dir} is now a cluster`)));
  await cluster.startMember(chosen);
  await cluster.leader();
  const reader = new TestClient(cluster.clientUrl(chosen));
  t.teardown(() => reader.close());
  t.hasStrict(await reader.call('KV/Range', { key: bytes('only on the majority') }), { count: 1 });
});

/** Returns the data directories of a stopped cluster with three members. */
async function stoppedMembers(t: Test): Promise<string[]> {
  const cluster = await TestCluster.start(3);
  t.teardown(() => cluster.stop());
  await cluster.settled();
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  t.capture(process.stdout, 'write', () => true);
  return [0, 1, 2].map((i) => cluster.optionsOf(i).dataDir);
}

void t.test('recover counts only missing or damaged data as lost, and stops at unreadable data', async (t) => {
  const [intact = '', source = ''] = await stoppedMembers(t);
  const dir = `${source}-changed`;
  const remove = (part: string) => () => rmSync(join(dir, part), { recursive: true });
  const write = (part: string, text: string) => () => writeFileSync(join(dir, part), text);
  // a loop of links stands in for missing permissions, which do not stop root
  const block = (part: string) => () => {
    remove(part)();
    symlinkSync(join(dir, part), join(dir, part));
  };
  const segment = join(
    'raft/wal',
    readdirSync(join(source, 'raft/wal')).find((name) => name.endsWith('.wal'))!,
  );
  const parts = ['.', 'raft', 'raft/wal', segment, 'store', 'store/db-1', 'store/db-1/CURRENT'];
  const newer = JSON.stringify({ kuorum: '99.0.0', format: { log: 99, store: 99 } });
  type Case = [name: string, change: () => void, isLost: boolean];
  const cases: Case[] = [
    ...parts.map((part): Case => [`${part} is missing`, remove(part), true]),
    ...parts.map((part): Case => [`${part} is unreadable`, block(part), false]),
    ['the log is damaged', write(segment, 'x'.repeat(1000)), true],
    ['the store is damaged', write('store/current', 'x'), true],
    ['the format is newer', write('version.json', newer), false],
  ];
  for (const [name, change, isLost] of cases) {
    cpSync(source, dir, { recursive: true });
    change();
    const recovering = recover([intact, dir], true, true);
    if (isLost) await t.resolves(recovering, name);
    else await t.rejects(recovering, { message: /^Nothing was changed, .* cannot be read[^]* move .* away/ }, name);
    rmSync(dir, { recursive: true, force: true });
  }
});

void t.test('a dry run of recover changes no file', async (t) => {
  const [dir = ''] = await stoppedMembers(t);
  const files = () =>
    readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .filter((name) => statSync(join(dir, name)).isFile())
      .sort()
      .map((name) => [name, readFileSync(join(dir, name), 'base64')]);
  const before = files();
  await recover([dir], true, true);
  t.strictSame(files(), before);
});

void t.test('recover waits while another command is changing the cluster', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-recover-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  saveState({ ...parseClusterConfig('', 'cluster.yaml'), dataDir });
  t.capture(process.stdout, 'write', () => true);
  let ended = false;
  const { recovering } = await withClusterLock(dataDir, async () => {
    const recovering = recover([dataDir], true)
      .catch(messageOf)
      .finally(() => (ended = true));
    await sleep(300);
    t.notOk(ended);
    return { recovering };
  });
  t.match(await recovering, /Nothing was changed/);
});
