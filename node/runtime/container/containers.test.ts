import { execFileSync } from 'node:child_process';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { containerState } from '../../cri/types.ts';
import { Containers } from './containers.ts';
import { saveRecord } from '../record-file.ts';

void t.test('a container does not count as running if its start cannot be recorded', async (t) => {
  const folder = t.testdir();
  const parts = { folder, clock: systemClock, sandboxes: { records: new Map() }, commands: { remove: async () => {} } };
  const containers = await Containers.open(parts as never);
  writeFileSync(join(folder, 'a'), 'a file in place of the folder');
  const record = { id: 'a', state: containerState.created, config: { logPath: '' } };
  await t.rejects(containers.start(record as never), { code: 'ENOTDIR' });
  t.hasStrict(record, { state: containerState.exited, reason: 'StartError' });
});

void t.test('a lost container ends when the runtime finds it gone, and a later runtime keeps that time', async (t) => {
  const folder = t.testdir({ a: { pid: '2147483647' } });
  const own = join(folder, 'a');
  execFileSync('mkfifo', ['stdout', 'stderr', 'seen'], { cwd: own });
  const record = { id: 'a', state: containerState.running, config: { logPath: '' } };
  await saveRecord(own, record);
  utimesSync(own, 1, 1);
  const parts = {
    folder,
    clock: systemClock,
    sandboxes: { records: new Map() },
    commands: { remove: async () => {} },
    cgroups: { oomKills: () => 0, removeEmpty: async () => {} },
  };
  const openedMs = systemClock.nowMs();
  const { finishedAtMs } = await new Promise<{ finishedAtMs: number }>((onEnd, reject) => {
    Containers.open({ ...parts, onEnd } as never).catch(reject);
  });
  t.ok(finishedAtMs >= openedMs);
  t.hasStrict((await Containers.open(parts as never)).get('a'), { finishedAtMs, reason: 'Unknown' });
});
