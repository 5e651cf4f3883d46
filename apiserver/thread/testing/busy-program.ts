/**
 * A worker for tests. Depending on its input, it spins until a shared flag is set, fails, or exits without replying.
 */
import { parentPort } from 'node:worker_threads';

interface Message {
  readonly id: number;
  readonly input: { readonly flag?: Int32Array; readonly exit?: boolean; readonly fail?: boolean };
}

parentPort?.on('message', ({ id, input: { flag, exit, fail } }: Message) => {
  if (exit) process.exit(1);
  if (flag !== undefined) while (Atomics.load(flag, 0) === 0);
  parentPort?.postMessage(fail ? { id, error: new RangeError('too much') } : { id, output: `done ${id}` }, []);
});
