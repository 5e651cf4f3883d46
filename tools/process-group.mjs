// A process and all that it starts, those too that outlive it: Linux keeps them in a control group, and adds up their
// CPU time.
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Of both versions of control groups: where groups are made, and how one tells its milliseconds. */
const versions = [
  {
    parent: () => '/sys/fs/cgroup/cpuacct',
    msOf: (folder) => Number(readFileSync(join(folder, 'cpuacct.usage'), 'utf8')) / 1e6,
  },
  {
    parent: () => {
      readFileSync('/sys/fs/cgroup/cgroup.controllers'); // without it a group would be a folder like any other
      return join('/sys/fs/cgroup', /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '');
    },
    msOf: (folder) => Number(/^usage_usec (\d+)/m.exec(readFileSync(join(folder, 'cpu.stat'), 'utf8'))?.[1]) / 1e3,
  },
];

const withoutGroup = (pid) => ({ cpuMs: () => undefined, kill: () => killed(-pid), remove: () => {} });

/** @returns the CPU time so far, an end for all processes at once, and the removal of the group */
export function processGroup(pid) {
  for (const { parent, msOf } of versions) {
    try {
      // numbers of processes come again, and a group stays where a run was killed
      const folder = join(parent(), `kuorum-test-${pid}-${Date.now().toString(36)}`);
      mkdirSync(folder);
      writeFileSync(join(folder, 'cgroup.procs'), String(pid));
      return { cpuMs: () => Math.round(msOf(folder)), kill: () => killAll(folder), remove: () => remove(folder) };
    } catch {
      // not this version, or not permitted
    }
  }
  return withoutGroup(pid);
}

function killed(pid) {
  try {
    return process.kill(pid, 'SIGKILL');
  } catch {
    return false; // it has ended
  }
}

/** Again and again, since a process may have started more. */
function killAll(folder) {
  for (let round = 0; round < 100; round++) {
    const pids = readFileSync(join(folder, 'cgroup.procs'), 'utf8').trim();
    if (pids === '') return;
    for (const pid of pids.split('\n')) killed(Number(pid));
  }
}

/** groups whose last process was still ending */
const left = new Set();
process.once('exit', () => {
  for (const folder of left) remove(folder);
});

function remove(folder) {
  try {
    rmdirSync(folder);
  } catch {
    left.add(folder);
  }
}
