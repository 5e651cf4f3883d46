/**
 * Runs all promise jobs and `process.nextTick` callbacks that are ready, including any that they schedule.
 *
 * The simulator runs one event at a time. All promise jobs that an event causes must finish before the next event.
 * Using `await` for this would cost an event loop turn or a promise job per event. Node.js itself drains the queues
 * after each callback with `process._tickCallback`, which takes 0.2 µs. That function is undocumented, so
 * `assertDrains` checks that it works.
 */
const drain = (process as unknown as { _tickCallback?: () => void })._tickCallback;

export class CannotDrainError extends Error {
  override name = 'CannotDrainError';
}

export function drainMicrotasks(): void {
  drain!();
}

/**
 * Throws a CannotDrainError if `drainMicrotasks` would leave jobs behind. That happens if `process._tickCallback` is
 * missing, or if the caller runs in a promise job (after an `await`): V8 does not nest jobs.
 */
export function assertDrains(): void {
  if (drain === undefined) {
    throw new CannotDrainError('this runtime has no process._tickCallback: the simulation needs Node.js');
  }
  let done = false;
  const probe = async (): Promise<void> => {
    await Promise.resolve();
    await Promise.resolve();
    done = true;
  };
  void probe();
  drainMicrotasks();
  if (done) return;
  throw new CannotDrainError(
    'the simulation was run from within a promise job, where promises do not resolve: call it from a script, setImmediate or setTimeout',
  );
}

/** Runs the action in a new macrotask, because `drainMicrotasks` does not work inside a microtask. */
export const inMacroTask = <T>(action: () => T): Promise<T> =>
  new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(action());
      } catch (error) {
        reject(error);
      }
    });
  });
