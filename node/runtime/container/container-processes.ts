import { readdir } from 'node:fs/promises';
import { sleep } from '../../../base/clock.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { killIfThere } from '../../../base/system/send-signal.ts';

export const allPids = async (): Promise<number[]> =>
  (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);

/** True if a process has this container's root file system. `mounts` is the content of its /proc/PID/mountinfo. */
export function isRootedIn(containerId: string, mounts: string): boolean {
  const root = mounts.split('\n').find((line) => line.split(' ')[4] === '/');
  return root?.includes(containerId) === true;
}

/** Kills a process only if it belongs to the container. Returns true if it did. */
export const killIfRootedIn = async (containerId: string, pid: number): Promise<boolean> =>
  isRootedIn(containerId, await readTextOrEmpty(`/proc/${pid}/mountinfo`)) && killIfThere(pid);

const killRoundsMax = 500;

/**
 * Kills the remaining processes of a container whose init process has exited.
 * The kernel does not kill them if the container has no PID namespace of its own.
 */
export async function killRemainingProcesses(containerId: string): Promise<void> {
  for (let round = 0; round < killRoundsMax; round++) {
    let killed = 0;
    for (const pid of await allPids()) if (await killIfRootedIn(containerId, pid)) killed++;
    if (killed === 0) return;
    await sleep(10);
  }
}
