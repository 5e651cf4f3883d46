/** Signals each pid, and ignores processes that have exited. A negative pid means a process group. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // the process has ended, or is not the leader of a process group
    }
  }
}
