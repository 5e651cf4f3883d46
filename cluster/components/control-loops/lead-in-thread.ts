import { dirname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { systemClock, wallClockAheadMs } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { onClockFault } from '../../processes/faults/clock-fault.ts';
import type { LoopMonitor } from './loop-monitor.ts';
import { ownProgram } from '../../../base/own-program.ts';
import type { ControlLoopTask, ThreadMessage } from './task.ts';

/**
 * Returns the path of the script that loads dist/control-loops.cjs. Threads always run that bundle, even if the process
 * runs from the TypeScript sources.
 */
const builtThread = (): string => join(dirname(ownProgram().file), '..', 'bin', 'run-bundle.cjs');

/** By default, V8 lets the young generation grow to 48 MB. Control loops need much less. */
const resourceLimits = { maxYoungGenerationSizeMb: 12 };

export interface ThreadOptions {
  /**
   * How long the thread gets to stop after `signal` aborts. Then it is terminated, so that it does not keep running
   * once another replica is the leader.
   */
  readonly graceMs: number;
  readonly log: Log;
  /** collects metrics from the thread */
  readonly monitor?: LoopMonitor;
  /** the thread's program; by default the controllers and the scheduler */
  readonly file?: string;
}

/**
 * Runs a control loop until `signal` aborts. The loop has its own thread, so that it never delays this process' Raft
 * heartbeats and API responses. Resolves when the thread has ended, and rejects if it ends before the abort.
 */
export async function leadInThread(task: ControlLoopTask, signal: AbortSignal, options: ThreadOptions): Promise<void> {
  const { graceMs, log, file = builtThread() } = options;
  const thread = new Worker(file, {
    workerData: { ...task, clockAheadMs: wallClockAheadMs() } satisfies ControlLoopTask,
    resourceLimits,
  });
  const post = (message: ThreadMessage): void => thread.postMessage(message, []);
  let cancelEnd = (): void => {};
  const stop = (): void => {
    post('stop');
    cancelEnd = systemClock.after(graceMs, () => {
      log.warn({ graceMs }, 'the thread did not stop in time; terminating it');
      void thread.terminate();
    });
  };
  const forgetClock = onClockFault(() => post('clock'));
  options.monitor?.follow(thread);
  const forgetAdvance = systemClock.onAdvance?.((advanceMs) => post({ advanceMs }));
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop, { once: true });
  try {
    await new Promise<void>((resolve, reject) => {
      thread.once('error', (error: unknown) => {
        log.error({ error: (error instanceof Error && error.stack) || messageOf(error) }, 'uncaught exception');
        reject(error);
      });
      thread.once('exit', () => (signal.aborted ? resolve() : reject(new Error('the thread exited unexpectedly'))));
    });
  } finally {
    signal.removeEventListener('abort', stop);
    cancelEnd();
    forgetClock();
    forgetAdvance?.();
  }
}
