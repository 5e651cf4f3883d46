import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, open, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { mountMissing, smallDisk } from '../../../testing/small-disk.ts';
import { containerSpec } from '../bundle/container-spec.ts';
import { capabilitiesIn } from '../bundle/capabilities.ts';
import { ownIds } from '../../../base/system/id-ranges.ts';
import { busyboxLayer, ociMissing } from '../testing/busybox.ts';
import { Cgroups } from '../oci/cgroups.ts';
import { ContainerLog } from './container-log.ts';
import { findOciRuntime } from '../oci/find-oci-runtime.ts';
import { OciCommands } from '../oci/oci-runtime.ts';
import { makeRoot, unmountRoot } from '../oci/root-file-system.ts';
import { SupervisedProcess } from './supervised-process.ts';

const skip = ociMissing() ?? false;

async function container(t: Test, script: string, more: { hasInput?: boolean; hasTerminal?: boolean } = {}) {
  const top = await mkdtemp(join(tmpdir(), 'kuorum-oci-'));
  const folder = join(top, 'c');
  await mkdir(folder);
  const id = `kuorum-test-${process.pid}-${t.name.length}-${Math.trunc(performance.now())}`;
  const cgroups = await Cgroups.ofMachine();
  const commands = new OciCommands(await findOciRuntime(), join(top, 'state'), cgroups.areThere);
  t.teardown(async () => {
    await commands.remove(id);
    await unmountRoot(folder);
    await cgroups.removeEmpty('/kuorum-test');
    await rm(top, { recursive: true });
  });
  const ids = await ownIds();
  await makeRoot(folder, [await busyboxLayer(join(top, 'layer'))], {
    onCopy: (reason) => t.fail(reason),
  });
  for (const name of ['hostname', 'hosts', 'resolv.conf']) await writeFile(join(top, name), '');
  await mkdir(join(top, 'shm'));
  const { hasInput = false, hasTerminal = false } = more;
  const command = script === '' ? ['/none'] : ['sh', '-c', script];
  const spec = containerSpec({
    config: {
      metadata: { name: 'c', attempt: 0 },
      image: { image: 'busybox' },
      command,
      labels: {},
      annotations: {},
      logPath: '',
      tty: hasTerminal,
      linux: { resources: { memoryLimitInBytes: 32 * 1024 * 1024 } },
    },
    image: { Env: ['PATH=/bin'] },
    user: { uid: 0, gid: 0 },
    devices: { devices: [], rules: [{ allow: false, access: 'rwm' }] },
    hostname: 'pod',
    files: {
      hostname: join(top, 'hostname'),
      hosts: join(top, 'hosts'),
      resolvConf: join(top, 'resolv.conf'),
      shm: join(top, 'shm'),
    },
    namespaces: {},
    rootPath: join(folder, 'rootfs'),
    ownsHostname: true,
    cgroupsPath: cgroups.ociPath(`/kuorum-test/${id}`),
    hidesCgroups: cgroups.isUnified,
    machine: {
      capabilities: capabilitiesIn(/^CapBnd:\s*(\w+)/m.exec(await readFile('/proc/self/status', 'utf8'))?.[1] ?? '0'),
      hasSeccomp: true,
      hasAppArmor: false,
      hasQueues: true,
      oomScoreAdjMin: 0,
      architecture: process.arch,
      ...ids,
    },
  });
  await writeFile(join(folder, 'config.json'), JSON.stringify(spec));
  const logPath = join(top, '0.log');
  const options = () => ({
    folder,
    log: new ContainerLog(logPath, systemClock),
    onLogError: (error: unknown) => t.fail('the log was not written', { error }),
  });
  return {
    folder,
    commands,
    cgroups,
    id,
    options,
    start: () =>
      SupervisedProcess.start({ ...options(), command: commands.foreground(folder, id), hasInput, hasTerminal }),
    text: async () => (await readFile(logPath, 'utf8')).replaceAll(/^\S+ /gm, ''),
  };
}

void t.test('the exit code and all output of a container are kept', { skip }, async (t) => {
  const { start, text } = await container(t, 'echo out; echo err >&2; yes | head -n 100000 | cat; exit 7');
  const { ended } = await start();
  t.match(await ended, { code: 7, isLost: false });
  const lines = (await text()).trim().split('\n');
  t.equal(lines.length, 100_002);
  t.ok(lines.includes('stdout F out'));
  t.ok(lines.includes('stderr F err'));
});

void t.test(
  'a container keeps running while the runtime is down, and the restarted runtime finds its output and exit code',
  { skip },
  async (t) => {
    const { start, options, text, folder } = await container(
      t,
      'echo one; while [ ! -e /tmp/go ]; do sleep 0.05; done; echo two; exit 3',
    );
    const first = await start();
    await eventually('it runs', async () => (await text().catch(() => '')) === 'stdout F one\n');
    await first.release();
    await writeFile(join(folder, 'rootfs', 'tmp', 'go'), '');
    await eventually(
      'it has ended',
      async () => (await readFile(join(folder, 'exit'), 'utf8').catch(() => '')) === '3\n',
    );
    const second = await SupervisedProcess.resume(options());
    t.match(await second.ended, { code: 3, isLost: false });
    t.equal(await text(), 'stdout F one\nstdout F two\n');
  },
);

void t.test('a container that is gone without an exit code counts as lost', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-lost-'));
  t.teardown(() => rm(folder, { recursive: true }));
  for (const name of ['stdout', 'stderr', 'seen']) execFileSync('mkfifo', [join(folder, name)]);
  await writeFile(join(folder, 'pid'), '2147483647');
  const log = new ContainerLog(join(folder, '0.log'), systemClock);
  const { ended } = await SupervisedProcess.resume({ folder, log, onLogError: (error) => t.fail(String(error)) });
  t.match(await ended, { code: 137, isLost: true });
});

void t.test('signals end a container, and its exit code shows the signal', { skip }, async (t) => {
  const { start, commands, id } = await container(t, 'trap "exit 9" TERM; echo; while true; do sleep 0.05; done');
  const { ended } = await start();
  await commands.kill(id, 'KILL');
  t.match(await ended, { code: 137, isLost: false });
  await commands.kill(id, 'TERM');
  t.pass('a signal to a container that has ended is not an error');
});

void t.test('a missing program is reported by name', { skip }, async (t) => {
  const { start } = await container(t, '');
  await t.rejects(start(), { message: /\/none.*no such file/i });
});

void t.test('a container reads its stdin until stdin is closed', { skip }, async (t) => {
  const { start, text, folder } = await container(t, 'cat; echo end', { hasInput: true });
  const running = await start();
  await writeFile(join(folder, 'in'), 'typed\n');
  await eventually('stdin is echoed', async () => (await text().catch(() => '')) === 'stdout F typed\n');
  await running.endInput();
  t.match(await running.ended, { code: 0 });
  t.equal(await text(), 'stdout F typed\nstdout F end\n');
  const kills = t.capture(process, 'kill');
  await running.endInput();
  kills.restore();
  t.equal(kills().length, 0, 'no second signal goes to a PID that another process may have by now');
});

void t.test('a container with a TTY uses it for input and output', { skip }, async (t) => {
  const { start, text } = await container(t, 'tty; exit 4', { hasTerminal: true });
  t.match(await (await start()).ended, { code: 4 });
  t.match(await text(), /^stdout F \/dev\/pts\/0\n$/);
});

void t.test('a container over its memory limit is killed, and its cgroup counts the kill', { skip }, async (t) => {
  const { start, cgroups, id } = await container(t, 'x=$(yes | head -c 100000000); echo $x');
  const { ended } = await start();
  const { code } = await ended;
  t.not(code, 0);
  t.ok(cgroups.oomKills(`/kuorum-test/${id}`) > 0);
});

void t.test('a container’s usage is measured', { skip }, async (t) => {
  const { start, cgroups, id } = await container(t, 'while true; do :; done');
  await start();
  await eventually('it has used 10 ms', () => cgroups.read(`/kuorum-test/${id}`, 'cpuNs').cpuNs > 1e7);
  t.ok(cgroups.read(`/kuorum-test/${id}`, 'memoryBytes').memoryBytes > 0);
});

void t.test('a container ends even if the disk has no room for its exit code', { skip }, async (t) => {
  const { start, folder } = await container(t, 'sleep 1');
  await symlink('/dev/full', join(folder, 'exit.new'));
  t.hasStrict(await (await start()).ended, { code: 137, isLost: true });
});

for (const [when, script] of Object.entries({
  'the disk has no room for the exit code': 'ln -sf /dev/full exit.new; exit 1',
  'the supervisor is killed': 'kill -KILL $PPID',
})) {
  void t.test(`a start fails instead of hanging if ${when}`, { skip: process.platform !== 'linux' }, async (t) => {
    const options = { folder: t.testdir(), command: ['sh', '-c', script] };
    let message: string | undefined;
    SupervisedProcess.start(options as never).catch((error: Error) => (message = error.message));
    await eventually('the start ends', () => message !== undefined);
    t.equal(message, 'the container did not start');
  });
}

void t.test('an exit code that cannot be read does not count as success', { skip }, async (t) => {
  const { start, folder } = await container(t, 'read line; exit 3', { hasInput: true });
  const running = await start();
  await mkdir(join(folder, 'exit')); // makes the read fail
  await running.endInput();
  t.hasStrict(await running.ended, { code: 137, isLost: true });
});

void t.test('output is neither lost nor repeated if the runtime restarts while the log is slow', async (t) => {
  const folder = t.testdir({ pid: String(process.pid) });
  execFileSync('mkfifo', ['stdout', 'stderr'], { cwd: folder });
  const [stdout, stderr] = await Promise.all(['stdout', 'stderr'].map((name) => open(join(folder, name), 'r+')));
  t.teardown(() => Promise.all([stdout!.close(), stderr!.close()]));
  const sent = Array.from({ length: 50_000 }, (_, i) => `${i}\n`).join('');
  const writing = stdout!.writeFile(sent);
  let logged = '';
  const write = async (_stream: string, chunk: Buffer): Promise<void> => {
    logged += chunk.toString();
    await sleep(20);
  };
  const log = { write, close: () => Promise.resolve() } as unknown as ContainerLog;
  let isWritten = false;
  void writing.then(() => (isWritten = true));
  for (let idleRounds = 0; idleRounds < 100 && logged.length < sent.length;) {
    const before = logged.length;
    const running = await SupervisedProcess.resume({ folder, log, onLogError: (error) => t.error(error) });
    await sleep(10);
    await running.release();
    idleRounds = isWritten && logged.length === before ? idleRounds + 1 : 0;
  }
  t.ok(logged === sent, `${logged.length} of ${sent.length} bytes`);
});

void t.test('an exit code is saved even if the disk fills up after the start', { skip: mountMissing() }, async (t) => {
  const { folder, fill } = smallDisk(t);
  // the PID gets its block before `start` returns, so that nothing else writes while the disk is being filled
  const command = ['sh', '-c', 'echo $$ >p; mv p pid; until [ -e filler ]; do sleep 0.05; done; sleep 0.2; exit 7'];
  const log = new ContainerLog('', systemClock);
  const started = await SupervisedProcess.start({ folder, command, log, onLogError: () => {} } as never);
  fill();
  t.hasStrict(await started.ended, { code: 7, isLost: false });
});

void t.test('a start waits for the PID if its file is still empty', async (t) => {
  const command = ['sh', '-c', ': >pid; sleep 0.2; echo 4242 >pid'];
  const log = new ContainerLog('', systemClock);
  const started = await SupervisedProcess.start({ folder: t.testdir(), command, log, onLogError: () => {} } as never);
  t.equal(started.pid, 4242);
  await started.ended;
});

void t.test('a container can open /dev/stdin after its input has ended', async (t) => {
  const folder = t.testdir();
  const command = ['sh', '-c', 'echo $$ >pid; until [ -e go ]; do sleep 0.05; done; exit $(timeout 20 cat /dev/stdin)'];
  const options = { folder, command, log: new ContainerLog('', systemClock), onLogError: () => {}, hasInput: true };
  const started = await SupervisedProcess.start(options as never);
  await writeFile(join(folder, 'in'), '7');
  await started.endInput();
  await writeFile(join(folder, 'go'), '');
  t.hasStrict(await started.ended, { code: 7 });
});
