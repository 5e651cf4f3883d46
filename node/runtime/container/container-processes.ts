import { readFile, readdir } from 'node:fs/promises';
import { sleep } from '../../../base/clock.ts';

export const allPids = async (): Promise<number[]> =>
  (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);

/** Whether the root file system of a process is that of a container. `mounts`: text of its /proc/PID/mountinfo */
export function isRootedIn(containerId: string, mounts: string): boolean {
  const root = mounts.split('\n').find((line) => line.split(' ')[4] === '/');
  return root?.includes(containerId) === true;
}

const killRoundsMax = 500;

/**
 * Kills what is left of a container whose init process has ended.
 * Where that process had no process namespace of its own, others keep running.
 */
export async function killRest(containerId: string): Promise<void> {
  for (let round = 0; round < killRoundsMax; round++) {
    let killed = 0;
    for (const pid of await allPids()) {
      const mounts = await readFile(`/proc/${pid}/mountinfo`, 'utf8').catch(() => '');
      if (isRootedIn(containerId, mounts) && killIfThere(pid)) killed++;
    }
    if (killed === 0) return;
    await sleep(10);
  }
}

/** False where the process has ended. */
export function killIfThere(pid: number): boolean {
  try {
    return process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}
