import { randomUUID } from 'node:crypto';
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  readlinkSync,
} from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { enterAgentsCgroup } from '../../base/system/cgroup-mounts.ts';
import { sleep } from '../../base/clock.ts';
import { processStateOf } from '../../base/system/process-table.ts';
import { ociRuntimePaths } from '../../base/system/programs.ts';
import { spawn } from '../../base/system/spawn.ts';
import { nodesContainer } from './cgroup-scripts.ts';
import { containerOfMachine, type MachineEntry } from './container-of-machine.ts';
import { childOf } from './process-ids.ts';
import { mapIds, ownIds } from './subordinate-ids.ts';
import type { Launched } from './init-process.ts';

/** Starts `sh ./first.sh` in the given folder as the init process of new namespaces. */
export interface Launcher {
  readonly name: string;
  /** true if each top-level folder of the machine is a separate mount in the new namespaces */
  readonly mountsEach: boolean;
  launch(folder: string, logFile: string): Promise<Launched>;
}

const pollMs = 5;

function start(argv: readonly string[], folder: string, logFile: string): Promise<{ pid: number; go: () => void }> {
  const log = openSync(logFile, 'a', 0o600);
  const [program = '', ...args] = argv;
  const child = spawn(program, args, { cwd: folder, detached: true, stdio: ['pipe', log, log] });
  closeSync(log);
  child.unref();
  const { pid, stdin } = child;
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('spawn', () => resolve({ pid: pid ?? 0, go: () => stdin?.end('\n') }));
    stdin?.on('error', () => {}); // the process has already ended
  });
}

const namespaces = ['--net', '--mount', '--pid', '--fork', '--kill-child'];

/** The launcher for root, who needs no user namespace. */
const asRoot = (prefix: readonly string[]): Launcher => ({
  name: 'unshare',
  mountsEach: false,
  async launch(folder, logFile) {
    const { pid: watcher, go } = await start(
      [...prefix, 'unshare', ...namespaces, 'sh', './first.sh'],
      folder,
      logFile,
    );
    go();
    return { watcher, pid: () => childOf(watcher, 1) };
  },
});

const userNamespaceOf = (pid: number): string => {
  try {
    return readlinkSync(`/proc/${pid}/ns/user`);
  } catch {
    return '';
  }
};

/**
 * The launcher for ordinary users. Its shell waits until we have written the user namespace's id mappings, because a
 * process gets the capabilities of root only if it calls `exec` after that.
 */
export const asUser = (prefix: readonly string[], map = mapIds): Launcher => ({
  name: 'unshare',
  mountsEach: false,
  async launch(folder, logFile) {
    const argv = [...prefix, 'unshare', '--user', ...namespaces, 'sh', '-c', 'read -r _ && exec sh ./first.sh'];
    const { pid: watcher, go } = await start(argv, folder, logFile);
    while (processStateOf(watcher) !== 'gone') {
      if (!['', userNamespaceOf(process.pid)].includes(userNamespaceOf(watcher))) {
        await map(watcher, ownIds()).catch((error: unknown) => {
          if (processStateOf(watcher) !== 'gone') process.kill(-watcher, 'SIGKILL');
          throw error;
        });
        break;
      }
      await sleep(pollMs);
    }
    go();
    return { watcher, pid: () => childOf(watcher, 1) };
  },
});

/** Returns the entries of the machine's root folder. */
export const machineEntries = (): MachineEntry[] =>
  readdirSync('/').map((name) => {
    const entry = lstatSync(`/${name}`);
    if (entry.isSymbolicLink()) return { name, link: readlinkSync(`/${name}`) };
    return { name, isFolder: entry.isDirectory() };
  });

/** Writes the OCI bundle of a container that sees this machine's files. `command` replaces `sh ./first.sh`. */
export function writeMachineBundle(bundle: string, cwd: string, command?: readonly string[]): void {
  mkdirSync(join(bundle, 'rootfs'), { recursive: true });
  const { config, links } = containerOfMachine(machineEntries(), ownIds(), cwd);
  for (const { name, link } of links) symlinkSync(link, join(bundle, 'rootfs', name));
  if (command !== undefined) config.process.args = [...command];
  writeFileSync(join(bundle, 'config.json'), JSON.stringify(config));
}

/**
 * On some systems, only certain programs may create user namespaces.
 * So this launcher starts the nodes through an OCI runtime, in a container that mounts all of the machine's folders.
 */
const byOciRuntime = (program: string, prefix: readonly string[]): Launcher => ({
  name: program,
  mountsEach: true,
  async launch(folder, logFile) {
    const bundle = join(folder, 'bundle');
    writeMachineBundle(bundle, folder);
    const pidFile = join(folder, 'pid');
    // tell crun not to create a cgroup, because nodes create their own
    const cgroups = basename(program) === 'crun' ? ['--cgroup-manager=disabled'] : [];
    const command = ['run', '--pid-file', pidFile, '--bundle', bundle, `${nodesContainer}-${randomUUID()}`];
    const argv = [...prefix, program, '--root', join(folder, 'oci'), ...cgroups, ...command];
    const { pid: watcher, go } = await start(argv, folder, logFile);
    go();
    return { watcher, pid: () => (existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : undefined) };
  },
});

/**
 * True on machines with systemd and cgroup v2. There we must ask systemd to delegate a cgroup to us, because other
 * programs may create cgroups only below a delegated one.
 */
const delegatesCgroups = (): boolean =>
  existsSync('/run/systemd/system') && existsSync('/sys/fs/cgroup/cgroup.controllers');

/**
 * Returns the command prefix that starts the nodes in their own systemd scope. Without that scope, they would be killed
 * when the user logs out.
 */
const scope = (isRoot: boolean): string[] => [
  'systemd-run',
  ...(isRoot ? [] : ['--user']),
  '--scope',
  '--quiet',
  '--collect',
  '--property=Delegate=yes',
  'sh',
  '-c',
  enterAgentsCgroup,
  'sh',
];

/** Returns the launchers in the order in which to try them. */
export const launchers = (isRoot: boolean): readonly Launcher[] => {
  const prefixes = delegatesCgroups() ? [scope(isRoot), []] : [[]];
  return isRoot
    ? prefixes.map(asRoot)
    : [
        ...prefixes.map((prefix) => asUser(prefix)),
        ...prefixes.flatMap((prefix) => ociRuntimePaths().map((program) => byOciRuntime(program, prefix))),
      ];
};
