import { ComputeThread } from './compute-thread.ts';

/**
 * Returns a thread that runs thread-main.ts, bundled or from source, like the server itself.
 */
export const serverThread = <Input, Output>(): ComputeThread<Input, Output> =>
  new ComputeThread({
    bundle: 'apiserver-thread.cjs',
    source: import.meta.url === undefined ? undefined : new URL('../thread-program/thread-main.ts', import.meta.url),
  });
