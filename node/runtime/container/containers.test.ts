import { execFileSync } from 'node:child_process';
import { rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { containerState, sandboxState } from '../../cri/types.ts';
import { Containers } from './containers.ts';
import { Sandboxes } from '../pod/sandboxes.ts';
import { loadRecords, saveRecord } from '../record-file.ts';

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

void t.test('a restart clears a container only if its record is absent or damaged, not if a read fails', async (t) => {
  const folder = t.testdir({ absent: {}, empty: { 'record.json': '' }, unreadable: {} });
  const file = join(folder, 'unreadable', 'record.json');
  symlinkSync(file, file);
  await t.rejects(loadRecords(folder), { code: 'ELOOP' });
  rmSync(file);
  await saveRecord(join(folder, 'unreadable'), { id: 'a' });
  t.strictSame(await loadRecords(folder), { records: [{ id: 'a' }], unfinished: ['absent', 'empty'] });
});

void t.test('the runtime restarts although it cannot save what it finds, as on a full disk', async (t) => {
  const folder = t.testdir({ containers: { a: {} }, sandboxes: { b: {} } });
  await saveRecord(join(folder, 'containers', 'a'), { id: 'a', state: containerState.created });
  await saveRecord(join(folder, 'sandboxes', 'b'), { id: 'b', state: sandboxState.ready, own: ['ipc'], ip: '' });
  const partsIn = (name: string) => ({
    folder: join(folder, name),
    clock: systemClock,
    log: silentLog,
    // without its folder, a record cannot be saved
    commands: { remove: async (id: string) => rmSync(join(folder, name, id), { recursive: true }) },
    hostPorts: { close: () => {} },
    network: { disconnect: async () => {} },
  });
  const sandboxes = await Sandboxes.open(partsIn('sandboxes') as never);
  t.equal(sandboxes.get('b').state, sandboxState.notReady);
  const containers = await Containers.open({ ...partsIn('containers'), sandboxes } as never);
  t.equal(containers.get('a').state, containerState.exited);
});

void t.test('a prefix of an id finds a container or a sandbox only if it is unique', async (t) => {
  for (const kind of [Containers, Sandboxes]) {
    const all = await kind.open({ folder: t.testdir() } as never);
    for (const id of ['ab1', 'ab2', 'c']) all.records.set(id, { id } as never);
    t.equal(all.get('ab2').id, 'ab2');
    for (const prefix of ['', 'a', 'ab', 'd']) t.throws(() => all.get(prefix), /not found/, `"${prefix}"`);
    all.records.delete('ab1');
    t.equal(all.get('a').id, 'ab2');
  }
});
