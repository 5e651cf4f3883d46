import { fork, type ChildProcess } from 'node:child_process';
import { inMacroTask } from '../simulator/microtasks.ts';
import { drawConfig, type RunOptions } from './run-config.ts';
import { runSeed, type RunResult } from './run-seed.ts';

export interface Job {
  readonly seed: number;
  readonly options: RunOptions;
}

const runJob = ({ seed, options }: Job): Promise<RunResult> => inMacroTask(() => runSeed(drawConfig(seed, options)));

/** `elsewhereCpuUs` is the CPU time that the worker process has used since its previous result. */
export type OnResult = (result: RunResult, elsewhereCpuUs: number) => void;

/** In a worker process: runs the jobs that the parent sends, until the IPC channel closes. */
export function serveJobs(): void {
  let reportedUs = 0;
  const cpuUs = (): number => {
    const { user, system } = process.cpuUsage();
    const since = user + system - reportedUs;
    reportedUs += since;
    return since;
  };
  process.on('message', (job: Job) => {
    void runJob(job).then(
      (result) => process.send?.({ result, cpuUs: cpuUs() }),
      (error: Error) => process.send?.({ error: `seed ${job.seed}: ${error.stack}` }),
    );
  });
  process.on('disconnect', () => process.exit(0));
}

/** Runs all seeds that `next` returns, one by one in this process, or in several processes at once. */
export async function runAll(jobs: number, next: () => Job | undefined, onResult: OnResult): Promise<void> {
  if (jobs <= 1) {
    for (let job = next(); job !== undefined; job = next()) onResult(await runJob(job), 0);
    return;
  }
  const workers = Array.from({ length: jobs }, () =>
    fork(process.argv[1]!, ['--worker'], { execArgv: process.execArgv, stdio: 'inherit' }),
  );
  try {
    await Promise.all(workers.map((worker) => feed(worker, next, onResult)));
  } finally {
    for (const worker of workers) if (worker.connected) worker.disconnect();
  }
}

function feed(worker: ChildProcess, next: () => Job | undefined, onResult: OnResult): Promise<void> {
  return new Promise((resolve, reject) => {
    let current: Job | undefined;
    const go = (): void => {
      current = next();
      if (current === undefined) resolve();
      else worker.send(current);
    };
    worker.on('message', ({ result, cpuUs = 0, error }: { result?: RunResult; cpuUs?: number; error?: string }) => {
      if (result === undefined) {
        reject(new Error(error));
        return;
      }
      onResult(result, cpuUs);
      go();
    });
    worker.on('exit', (code, signal) => {
      if (current !== undefined) reject(new Error(`the worker for seed ${current.seed} ended: ${code ?? signal}`));
    });
    go();
  });
}
