import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { lockRaftDir } from '../../raft/runtime/disk/raft-dir-lock.ts';
import { linkWalDir } from './wal-dir.ts';

void t.test("linkWalDir protects another member's log, and changes nothing when it refuses", async (t) => {
  const folder = t.testdir({ copy: { raft: { wal: { '1.wal': 'KUOR' } } } });
  const at = (...names: string[]) => join(folder, ...names);
  linkWalDir(at('first'), at('log'));
  await (await lockRaftDir(at('first', 'raft'))).release();
  writeFileSync(at('log', '1.wal'), 'KUOR');

  t.throws(() => linkWalDir(at('copy'), at('log')), { message: /log is not empty either/ });
  t.throws(() => linkWalDir(at('copy'), at('empty')), { message: /First move its files/ });
  t.throws(() => linkWalDir(at('second'), at('log')), { name: 'UserError', message: /which holds the log of .*first/ });
  t.throws(() => linkWalDir(at('first'), at('empty')), { message: /another cluster, delete the link/ });
  t.notOk(existsSync(at('second')));

  rmSync(at('log', '1.wal'));
  linkWalDir(at('second'), at('log'));
  await t.resolves(
    lockRaftDir(at('second', 'raft')).then((lock) => lock.release()),
    'an emptied folder is free',
  );
});

void t.test("linkWalDir accepts the log's usual folder", async (t) => {
  const dataDir = t.testdir({ raft: { wal: {} } });
  t.doesNotThrow(() => linkWalDir(dataDir, join(dataDir, 'raft', 'wal')));
});
