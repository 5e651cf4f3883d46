import { existsSync } from 'node:fs';
import t from 'tap';
import { reset } from '../../../cli/commands/reset.ts';
import { refuseUnfinishedJoin } from './unfinished-join.ts';

const joining = { link: { asked: 'hash' }, pki: { 'ca.key': 'key' } };

void t.test('no new cluster uses the keys of an interrupted join, and `reset` deletes them', async (t) => {
  const dataDir = `${t.testdir({ data: joining })}/data`;
  t.throws(() => refuseUnfinishedJoin(dataDir), /interrupted `kuorum join`.*`kuorum reset`/);
  t.capture(process.stdout, 'write', () => true);
  await reset({ dataDir }, true);
  t.notOk(existsSync(dataDir));
});

void t.test('a machine that has run and lost its cluster.json is no interrupted join', async (t) => {
  t.doesNotThrow(() => refuseUnfinishedJoin(t.testdir({ ...joining, logs: {} })));
});
