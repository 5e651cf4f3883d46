import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { childrenOf, processStateOf } from '../../base/system/process-table.ts';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { eventually } from '../../testing/eventually.ts';
import type { InitProcess } from './init-process.ts';
import { ClusterNamespaces } from './cluster-namespaces.ts';
import { removeLeftoverCgroups } from './left-cgroups.ts';
import { tryInNode } from './try-in-node.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-namespaces-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const shown = mkdtempSync(join(tmpdir(), 'kuorum-namespaces-shown-'));
t.teardown(() => rmSync(shown, { recursive: true, force: true }));
writeFileSync(join(shown, 'seen'), '');

const hasIpv6 = existsSync('/proc/sys/net/ipv6');

function namespacesIn(dataDir: string) {
  const stateFile = join(dataDir, 'cluster.json');
  writeFileSync(stateFile, '');
  const namespaces = new ClusterNamespaces({
    folder: join(dataDir, 'run', 'ground'),
    stateFile,
    writable: [dataDir, join(shown, 'seen')],
    visible: [],
    apiAddresses: ['10.95.0.1', ...(hasIpv6 ? ['fd00:10:95::1'] : [])],
  });
  const node = (n: number) =>
    namespaces.ensureNode({
      name: `node-${n}`,
      files: join(dataDir, `node-${n}`),
      addresses: [`10.95.0.${n + 1}`, ...(hasIpv6 ? [`fd00:10:95::${n + 1}`] : [])],
      podCidr: `10.244.${n}.0/24,fd00:10:244:${n}::/64`,
      simulatedPodCidr: `10.244.${n}.128/25,fd00:10:244:${n}:8000::/65`,
      visible: [shown],
    });
  return { namespaces, node, stateFile };
}

const questions = `
hostname
ip -o -4 address show dev eth0 | grep -o 'inet [0-9.]*'
touch /usr/file 2>&1 | grep -o 'Read-only'
touch /var/log/own /var/lib/kubelet/own /run/own && echo own
ip route get 10.244.2.7 | grep -o 'via [0-9.]*'
ip route get fd00:10:244:2::7 | grep -o 'via [0-9a-f:]*'
[ -n "$(ls /sys/fs/cgroup)" ] && echo cgroups
grep ' /var/lib/kubelet ' /proc/self/mountinfo | grep -o shared
ls ${shown}
touch ${shown}/file 2>&1 | grep -o 'Read-only'
echo written >${shown}/seen
`;

/** Returns a script that runs `command` for each cgroup v1 hierarchy (`$each`). On cgroup v2 it does nothing. */
const inCgroups = (command: string): string =>
  `[ -f /sys/fs/cgroup/cgroup.controllers ] || for each in /sys/fs/cgroup/*; do [ ! -f "$each/cgroup.procs" ] || ${command}; done 2>/dev/null`;

const problem = process.platform === 'linux' ? await tryInNode(':').then(() => undefined, String) : 'needs Linux';

void t.test(
  'ClusterNamespaces makes nodes with a network, files and processes of their own',
  { skip: problem ?? false },
  async (t) => {
    const { namespaces, node, stateFile } = namespacesIn(dir);
    t.teardown(() => namespaces.end());
    const [first, second] = await Promise.all([node(1), node(2)]);
    t.notOk(
      removeLeftoverCgroups().includes(namespaces.cgroup),
      'a running cluster’s cgroups are not removed as leftovers',
    );
    const answer = join(dir, 'answer');
    const ask = async (one: InitProcess, script: string): Promise<string> => {
      rmSync(answer, { force: true });
      await one.run(
        'ask',
        `(${script}) >${shellQuote(answer)}.new; mv ${shellQuote(answer)}.new ${shellQuote(answer)}`,
      );
      await eventually('the script has finished', () => existsSync(answer));
      return readFileSync(answer, 'utf8').trim();
    };
    t.strictSame((await ask(first, questions)).split('\n'), [
      'node-1',
      'inet 10.95.0.2',
      'Read-only',
      'own',
      'via 169.254.1.1',
      ...(hasIpv6 ? ['via fe80::1'] : []),
      'cgroups',
      'shared', // so that the node sees mounts that containers make
      'seen',
      'Read-only',
    ]);
    t.ok(existsSync(join(dir, 'node-1', 'log', 'own')));
    t.equal(readFileSync(join(shown, 'seen'), 'utf8'), 'written\n', 'a single file can be writable');
    t.equal((await node(1)).pid, first.pid, 'ensureNode does not restart a running node');

    await ask(first, inCgroups('mkdir "$each/left"'));
    const pid = (await first.run('sleep', 'exec sleep 1000')) ?? 0;
    // script(1) stops itself when it learns that its child was stopped
    const terminal = (await first.run('tty', "mkfifo in; exec script -qc 'exec sleep 1000' /dev/null <>in")) ?? 0;
    const childName = (): string => textOrEmpty(`/proc/${childrenOf(terminal)[0]}/comm`);
    await eventually('the terminal runs its program', () => childName() === 'sleep\n');
    for (let i = 0; i < 10; i++) {
      await Promise.all([first.signalOthers('STOP'), first.signalOthers('STOP')]);
      await eventually('the terminal is paused', () => processStateOf(childrenOf(terminal)[0] ?? 0) === 'paused');
      await first.signalOthers('CONT');
      await ask(first, ':');
      t.strictSame([pid, terminal].map(processStateOf), ['running', 'running'], 'a resume ends two concurrent pauses');
    }
    await first.signalOthers('STOP');
    await eventually('the process is paused', () => processStateOf(pid) === 'paused');
    await first.kill();
    t.equal(processStateOf(pid), 'gone', 'killing a node ends its processes');
    t.not(second.pid, undefined, 'the other node keeps running');
    t.notOk(existsSync('/var/lib/kubelet/own'));

    const left = await ask(await node(1), inCgroups('ls -d "$each/left"'));
    t.equal(left, '', 'a killed node’s cgroups are removed when it restarts');

    rmSync(stateFile);
    await eventually('nodes exit when their cluster’s state file is removed', () => second.pid === undefined);
  },
);

void t.test('the cgroups of a cluster behind a symlink are not leftovers', { skip: problem ?? false }, async (t) => {
  // not in /tmp, where the node would see a plain folder instead of the symlink
  const top = mkdtempSync('/var/tmp/kuorum-namespaces-');
  const link = join(top, 'link');
  symlinkSync(mkdtempSync(join(top, 'real-')), link);
  const { namespaces, node } = namespacesIn(link);
  t.teardown(async () => {
    await namespaces.end();
    rmSync(top, { recursive: true, force: true });
  });
  await node(1);
  const places = ['', 'memory'].map((hierarchy) => join('/sys/fs/cgroup', hierarchy, namespaces.cgroup));
  const before = places.filter(existsSync);
  t.notOk(removeLeftoverCgroups().includes(namespaces.cgroup));
  t.strictSame(places.filter(existsSync), before);
});

void t.test('Ctrl-C during tryInNode leaves no folder and no node', { skip: problem ?? false }, async (t) => {
  const parent = mkdtempSync(join(dir, 'parent-'));
  const module = JSON.stringify(new URL('try-in-node.ts', import.meta.url).href);
  const script = `import { tryInNode } from ${module}; await tryInNode('sleep 100');`;
  const env = { ...process.env, TMPDIR: parent };
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], { env, stdio: 'ignore' });
  t.teardown(() => child.kill());
  await eventually('the commands run', () => globSync(`${parent}/**/trial/output`).length > 0);
  const pids = globSync(`${parent}/**/first.json`).map((file) => JSON.parse(readFileSync(file, 'utf8')).pid);
  t.equal(pids.length, 2, 'the outer init and that of the node');
  child.kill('SIGINT');
  t.strictSame(await once(child, 'exit'), [null, 'SIGINT']);
  t.strictSame(readdirSync(parent), []);
  await eventually('the node ends', () => pids.every((pid) => processStateOf(pid) === 'gone'));
});
