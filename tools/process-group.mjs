// Tracks a process and all its descendants, including those that outlive it, in a Linux cgroup.
// The cgroup also sums their CPU time.
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** For cgroups v1 and v2: the folder in which to create a cgroup, and how to read its CPU time in milliseconds. */
const versions = [
  {
    parent: () => '/sys/fs/cgroup/cpuacct',
    cpuMsOf: (folder) => Number(readFileSync(join(folder, 'cpuacct.usage'), 'utf8')) / 1e6,
  },
  {
    parent: () => {
      readFileSync('/sys/fs/cgroup/cgroup.controllers'); // throws unless cgroups v2 is mounted here
      return join('/sys/fs/cgroup', /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '');
    },
    cpuMsOf: (folder) => Number(/^usage_usec (\d+)/m.exec(readFileSync(join(folder, 'cpu.stat'), 'utf8'))?.[1]) / 1e3,
  },
];

const withoutGroup = (pid) => ({ cpuMs: () => undefined, kill: () => tryKill(-pid), remove: () => {} });

/**
 * Moves the process into a new cgroup. Returns functions that read the cgroup's CPU time, kill its processes, and
 * remove it. If no cgroup can be created, `kill` kills the Unix process group, and the CPU time is undefined.
 */
export function processGroup(pid) {
  for (const { parent, cpuMsOf } of versions) {
    try {
      // the name includes the time, because pids are reused and a killed run leaves its cgroups behind
      const folder = join(parent(), `kuorum-test-${pid}-${Date.now().toString(36)}`);
      mkdirSync(folder);
      writeFileSync(join(folder, 'cgroup.procs'), String(pid));
      return { cpuMs: () => Math.round(cpuMsOf(folder)), kill: () => killAll(folder), remove: () => remove(folder) };
    } catch {
      // this cgroup version is not mounted, or we may not create cgroups
    }
  }
  return withoutGroup(pid);
}

function tryKill(pid) {
  try {
    return process.kill(pid, 'SIGKILL');
  } catch {
    return false; // the process has already exited
  }
}

/** Kills the cgroup's processes repeatedly until none is left, because a process may fork before it is killed. */
function killAll(folder) {
  for (let round = 0; round < 100; round++) {
    const pids = readFileSync(join(folder, 'cgroup.procs'), 'utf8').trim();
    if (pids === '') return;
    for (const pid of pids.split('\n')) tryKill(Number(pid));
  }
}

/** cgroups that could not be removed because a process was still exiting; we try again at exit */
const unremoved = new Set();
process.once('exit', () => {
  for (const folder of unremoved) remove(folder);
});

function remove(folder) {
  try {
    rmdirSync(folder);
  } catch {
    unremoved.add(folder);
  }
}
