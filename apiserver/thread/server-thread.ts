import { ComputeThread } from './compute-thread.ts';

/** Returns a thread that runs thread-main.ts: from the bundle if the server is bundled, otherwise from source. */
export const serverThread = <Input, Output>(): ComputeThread<Input, Output> =>
  new ComputeThread({
    bundle: 'apiserver-thread.cjs',
    source: import.meta.url === undefined ? undefined : new URL('../thread-program/thread-main.ts', import.meta.url),
  });
