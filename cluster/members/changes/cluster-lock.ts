import { sleep, systemClock } from '../../../base/clock.ts';
import { longWaits } from '../../../base/time/long-wait.ts';
import { DataDirLockedError, lockDataDir, type DataDirLock } from '../../../raft/runtime/disk/data-dir-lock.ts';
import { DiskError } from '../../../raft/runtime/disk/disk-error.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { loadState } from '../../state/layout/state.ts';
import type { ReportProgress } from '../set-aside.ts';
import { finishWork } from './unfinished-work.ts';
import { refuseRoot } from '../../state/folders/cluster-owner.ts';
import { forgetCopiedRuns } from '../../processes/copied-runs.ts';
import { finishStops } from '../../processes/stop-components.ts';
import { refuseSingleProcess } from '../../processes/lifecycle/single-process.ts';

/** How long to wait for the lock. Long enough for another command to stop a component, and usually to start one. */
const timeoutMs = 20_000;
const pauseMs = 100;

/** Called once if a command must wait for the lock. `pid` is the process that holds it. */
type Waiting = (pid: number) => void;

async function lockCluster(dataDir: string, waitMs: number, waiting: Waiting): Promise<DataDirLock> {
  const deadline = systemClock.monotonicMs() + waitMs;
  let hasNotified = false;
  for (;;) {
    try {
      return await lockDataDir(dataDir);
    } catch (error) {
      // on a disk error, continue without the lock, so that components can be stopped even if the disk is full.
      // Other commands fail at their first write, with a clear error
      if (error instanceof DiskError) return { release: () => Promise.resolve() };
      if (!(error instanceof DataDirLockedError)) throw error;
      if (!hasNotified) waiting(error.pid);
      hasNotified = true;
      if (systemClock.monotonicMs() >= deadline) {
        throw new UserError(
          `another \`kuorum\` command (process ${error.pid}) is changing the cluster in ${dataDir}. ` +
            `Try again when it has finished, or end it with \`kill ${error.pid}\``,
          1,
          { cause: error },
        );
      }
    }
    await sleep(pauseMs);
  }
}

/**
 * Does `work` while no other command changes the cluster in `dataDir`. Otherwise two commands could both see that a
 * replica is stopped, and both start it. A lock held by a dead process is taken over.
 */
export async function withClusterLock<T>(
  dataDir: string,
  work: () => Promise<T>,
  waitMs = timeoutMs,
  waiting?: Waiting,
): Promise<T> {
  let holder = 0;
  const locking = lockCluster(dataDir, waitMs, waiting ?? ((pid) => (holder = pid)));
  const what = (): string => `another \`kuorum\` command to finish (process ${holder})`;
  const lock = await (waiting ? locking : longWaits.during(what, locking));
  try {
    forgetCopiedRuns(dataDir);
    return await work();
  } finally {
    await lock.release();
  }
}

/**
 * Like `withClusterLock`, for an existing cluster.
 * It first finishes the work of an interrupted command, and reports that to `say`.
 */
export async function changeCluster<T>(
  dataDir: string,
  change: (layout: Layout) => Promise<T>,
  say: ReportProgress,
): Promise<T> {
  const layout = loadState(dataDir); // throws if there is no cluster. Check first: locking would create the folder
  refuseRoot(dataDir);
  refuseSingleProcess(layout);
  return withClusterLock(dataDir, async () => {
    await finishStops(loadState(dataDir));
    await finishWork(loadState(dataDir), say);
    return change(loadState(dataDir));
  });
}
