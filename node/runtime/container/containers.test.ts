import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../testing/eventually.ts';
import { containerState, sandboxState } from '../../cri/types.ts';
import { Containers } from './containers.ts';
import { Sandboxes } from '../pod/sandboxes.ts';
import { loadRecords, saveRecord } from '../record-file.ts';

const startError = '{"level":"error","msg":"no such program"}';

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
  const absent = 'a'.repeat(64);
  const empty = 'e'.repeat(64);
  const unreadable = 'f'.repeat(64);
  const folder = t.testdir({ [absent]: {}, [empty]: { 'record.json': '' }, [unreadable]: {}, 'not-ours': {} });
  const file = join(folder, unreadable, 'record.json');
  symlinkSync(file, file);
  await t.rejects(loadRecords(folder), { code: 'ELOOP' });
  rmSync(file);
  await saveRecord(join(folder, unreadable), { id: 'a' });
  t.strictSame(await loadRecords(folder), { records: [{ id: 'a' }], unfinished: [absent, empty] });
});

void t.test('the runtime restarts although it cannot save what it finds, as on a full disk', async (t) => {
  const folder = t.testdir({ containers: { a: { exit: '1', 'runtime.log': startError } }, sandboxes: { b: {} } });
  await saveRecord(join(folder, 'containers', 'a'), { id: 'a', state: containerState.running });
  await saveRecord(join(folder, 'sandboxes', 'b'), { id: 'b', state: sandboxState.ready, own: ['ipc'], ip: '' });
  const partsIn = (name: string) => ({
    folder: join(folder, name),
    clock: systemClock,
    log: silentLog,
    // without its folder, a record cannot be saved
    commands: { remove: async (id: string) => rmSync(join(folder, name, id), { recursive: true }) },
    hostPorts: { close: () => {} },
    network: { disconnect: async () => {}, release: () => {} },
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

/** Saves the record of a container `a` in a stopped sandbox, as a killed runtime has left it. */
async function leftContainer(t: Test, state: number, files: Record<string, string> = {}) {
  const folder = t.testdir({ a: files });
  const own = join(folder, 'a');
  await saveRecord(own, { id: 'a', state, config: { logPath: '' } });
  const parts = {
    folder,
    clock: systemClock,
    sandboxes: { records: new Map() },
    commands: { remove: async () => {}, mayHaveStarted: () => false },
    cgroups: { oomKills: () => 0, removeEmpty: async () => {} },
    onEnd: () => {},
  };
  const makePipes = () => execFileSync('mkfifo', ['stdout', 'stderr', 'seen'], { cwd: own });
  return {
    own,
    makePipes,
    open: (more = {}) => Containers.open({ ...parts, ...more } as never),
    /** starts a supervisor that runs `script` in place of the OCI runtime */
    supervise: async (script: string) => {
      makePipes();
      const supervise = readFileSync(new URL('./supervise.sh', import.meta.url), 'utf8');
      const command = ['sh', '-c', `touch begun; ${script}`];
      const supervisor = spawn('sh', ['-c', supervise, 'sh', ...command], { cwd: own, stdio: 'ignore' });
      t.teardown(() => supervisor.kill());
      await eventually('the supervisor runs', () => existsSync(join(own, 'begun')));
      return supervisor;
    },
  };
}

void t.test('a container that a killed runtime never launched has not failed', async (t) => {
  for (const state of [containerState.created, containerState.running]) {
    const { open } = await leftContainer(t, state);
    t.equal((await open()).get('a').state, containerState.created);
  }
});

void t.test('a start that a power cut interrupts is lost if the program may have run, and else undone', async (t) => {
  const { open, makePipes } = await leftContainer(t, containerState.running);
  makePipes();
  t.equal((await open()).get('a').state, containerState.created);
  const commands = { remove: async () => {}, mayHaveStarted: () => true };
  t.hasStrict((await open({ commands })).get('a'), { state: containerState.exited, exitCode: 137, reason: 'Unknown' });
});

void t.test('a container that exited before a power cut is never reported as running', async (t) => {
  const { open, makePipes } = await leftContainer(t, containerState.running, { pid: '2147483647', exit: '0' });
  makePipes();
  t.hasStrict((await open()).get('a'), { state: containerState.exited, exitCode: 0 });
});

void t.test('a container is lost if a copy of its folder has a PID but no pipes', async (t) => {
  const { open } = await leftContainer(t, containerState.running, { pid: '2147483647' });
  t.hasStrict((await open()).get('a'), { state: containerState.exited, reason: 'Unknown' });
});

void t.test('an OOM kill is remembered if the runtime is killed while it removes the cgroup', async (t) => {
  const { open, makePipes } = await leftContainer(t, containerState.running, { pid: '2147483647', exit: '137' });
  makePipes();
  const cgroups = { oomKills: () => 1, removeEmpty: () => Promise.reject(new Error('killed')) };
  await t.rejects(open({ cgroups }), /killed/);
  t.equal((await open()).get('a').reason, 'OOMKilled');
});

void t.test('a restarted runtime adopts a container that is still starting', async (t) => {
  const { open, supervise } = await leftContainer(t, containerState.running);
  await supervise('sleep 0.3; echo $$ >pid; exit 3');
  const record = (await open()).get('a');
  await eventually('the container has exited', () => record.state === containerState.exited);
  t.equal(record.exitCode, 3);
});

void t.test('a restarted runtime reports why a start has failed, and ends the supervisor', async (t) => {
  const { open, supervise } = await leftContainer(t, containerState.running, { 'runtime.log': startError });
  const supervisor = await supervise('exit 1');
  t.hasStrict((await open()).get('a'), { reason: 'StartError', message: 'no such program' });
  await eventually('the supervisor has exited', () => supervisor.exitCode !== null);
});

void t.test('an exit file that a power failure has left empty does not mean success', async (t) => {
  const { open, makePipes } = await leftContainer(t, containerState.running, { pid: '2147483647', exit: '' });
  makePipes();
  const record = await new Promise((onEnd, reject) => void open({ onEnd }).catch(reject));
  t.hasStrict(record, { exitCode: 137, reason: 'Unknown' });
});

void t.test('a container whose removal was interrupted still releases its image', async (t) => {
  const { open } = await leftContainer(t, containerState.exited);
  const killed = await open({ images: { release: () => Promise.reject(new Error('killed')) } });
  await t.rejects(killed.remove(killed.get('a')), /killed/);
  t.strictSame([...(await open()).records.keys()], ['a'], 'the kubelet can remove it again');
});
