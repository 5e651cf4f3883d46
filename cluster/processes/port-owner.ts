import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { isSameFile } from '../../base/files/same-file.ts';
import { listeningSockets, openFilesOf } from '../../base/system/proc-files.ts';

export interface PortOwner {
  readonly pid: number;
  readonly command: string;
  /** the cluster's folder, if the process is a component of a Kuorum cluster */
  readonly cluster?: string;
}

const allPids = (): number[] => readdirSync('/proc').map(Number).filter(Boolean);

const componentLog = /^(.+)\/logs\/[\w-]+\.log(?:\.1)?( \(deleted\))?$/;
const namespacesLog = /^(.+)\/run\/ground\/log( \(deleted\))?$/;

/** Derives a process's cluster folder from the path of its stdout, such as `/srv/a/.kuorum/logs/replica-1.log`. */
function clusterOf(pid: number, logPath = componentLog): string | undefined {
  try {
    const stdout = `/proc/${pid}/fd/1`;
    const log = readlinkSync(stdout);
    const [, cluster, deleted] = logPath.exec(log) ?? [];
    if (cluster === undefined) return undefined;
    // compare the files, because for a process in a container, this path may name another cluster's log
    if (deleted === undefined) return isSameFile(log, stdout) ? cluster : undefined;
    // a folder that is newer than the log belongs to a later cluster
    const isLater = statSync(cluster).birthtimeMs > statSync(stdout).birthtimeMs;
    return !isLater && isSameFile(cluster, `/proc/${pid}/root${cluster}`) ? cluster : undefined;
  } catch {
    return undefined;
  }
}

function describe(pid: number): PortOwner {
  const [title = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  // a component's title is `kuorum replica-1`
  if (!title.startsWith('kuorum ')) return { pid, command: readFileSync(`/proc/${pid}/comm`, 'utf8').trim() };
  const cluster = clusterOf(pid);
  return { pid, command: title, ...(cluster !== undefined && { cluster }) };
}

/** Searches all processes for the components of a cluster, and returns their pids by name. Needs /proc. */
export function componentPids(dataDir: string): Map<string, number> {
  const pids = new Map<string, number>();
  for (const pid of allPids()) {
    try {
      const cluster = clusterOf(pid);
      const owner = cluster !== undefined && isSameFile(cluster, dataDir) ? describe(pid) : undefined;
      if (owner?.cluster !== undefined) pids.set(owner.command.slice('kuorum '.length).trim(), pid);
    } catch {
      continue; // the process has just ended
    }
  }
  return pids;
}

/** Searches all processes for those that keep the namespaces of a cluster's nodes alive. Needs /proc. */
export const namespacePids = (dataDir: string): number[] =>
  allPids().filter((pid) => {
    const cluster = clusterOf(pid, namespacesLog);
    return cluster !== undefined && isSameFile(cluster, dataDir);
  });

/** Asks lsof, because macOS has no /proc. */
function askLsof(port: number): PortOwner | undefined {
  const output = execFileSync('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const pid = /^p(\d+)$/m.exec(output)?.[1];
  const command = /^c(.+)$/m.exec(output)?.[1];
  return pid === undefined ? undefined : { pid: Number(pid), command: command ?? 'unknown' };
}

/**
 * Returns the process that listens on a TCP port.
 * Undefined if that is unknown, for example because only root can inspect another user's processes.
 */
export function portOwner(port: number): PortOwner | undefined {
  try {
    if (process.platform !== 'linux') return askLsof(port);
    const socket = listeningSockets().find((each) => each.port === port);
    const pid = socket && allPids().find((each) => openFilesOf(each).includes(socket.file));
    return pid === undefined ? undefined : describe(pid);
  } catch {
    return undefined;
  }
}
