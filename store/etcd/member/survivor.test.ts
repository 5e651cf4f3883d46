/** `kuorum recover` must not count a member as a survivor if it cannot start from its data. */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { bytes } from '../testing/test-client.ts';
import { grow, start } from '../testing/test-membership.ts';
import { readSurvivor } from './member.ts';

const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true });
const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

/** what users do to one folder of a member, with an older copy of it at hand */
const mistakes: Record<string, (folder: string, older: string) => void> = {
  emptied: (folder) => readdirSync(folder).forEach((name) => remove(join(folder, name))),
  deleted: remove,
  'replaced by an older copy': (folder, older) => {
    remove(folder);
    copy(older, folder);
  },
  'mixed with an older copy': (folder, older) => copy(older, folder),
};

void t.test('readSurvivor reports damage if the member refuses to start with it', async (t) => {
  const { cluster, client } = await start(t, 1, {
    snapshotCount: 20,
    catchUpEntries: 5,
    storeSyncMs: 1,
    electionMs: 250,
  });
  const { dataDir } = cluster.optionsOf(0);
  for (const version of ['older', 'skipped', 'newest']) {
    await cluster.members[0]!.ready;
    for (let i = 0; i < 50; i++) await client(0).call('KV/Put', { key: bytes(`k${i % 9}`), value: bytes(version) });
    await cluster.stopMember(0);
    copy(dataDir, `${dataDir}.${version}`);
    if (version !== 'newest') await cluster.startMember(0);
  }
  const outcome = (attempt: Promise<unknown>): Promise<string> =>
    attempt.then(
      () => 'usable',
      ({ name, message }) =>
        /^(CorruptFile|Backend|DataLost|NoMember|MissingLog)Error$/.test(name) ? 'damaged' : message,
    );
  for (const part of ['raft/wal', 'raft/snap', 'store']) {
    for (const [name, make] of Object.entries(mistakes)) {
      remove(dataDir);
      copy(`${dataDir}.newest`, dataDir);
      make(join(dataDir, part), join(`${dataDir}.older`, part));
      const read = await outcome(readSurvivor(dataDir, silentLog));
      const started = await outcome(cluster.startMember(0));
      await cluster.stopMember(0);
      const readAgain = await outcome(readSurvivor(dataDir, silentLog));
      t.match(started, /^(usable|damaged)$/, `${part} ${name}: the start names the cause`);
      t.equal(readAgain, started, `${part} ${name}: ${started}`);
      // a start may rebuild a lost store from the log
      if (read !== 'damaged') t.equal(read, started);
    }
  }
});

void t.test('a member that joined later and lost its store counts as damaged, however often it starts', async (t) => {
  const { cluster, client } = await start(t, 1);
  const joined = await grow(cluster, client(0));
  await Promise.all([cluster.stopMember(0), cluster.stopMember(joined)]);
  const { dataDir } = cluster.optionsOf(joined);
  remove(join(dataDir, 'store'));
  cluster.change(joined, { initialClusterState: 'new' }); // as the replicas of `kuorum up` start
  for (let round = 0; round < 2; round++) {
    await t.rejects(cluster.startMember(joined), { name: 'DataLostError' });
    await t.rejects(readSurvivor(dataDir, silentLog), { name: 'DataLostError' });
  }
});
