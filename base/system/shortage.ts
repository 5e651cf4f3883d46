import { sleep } from '../clock.ts';

const retryPauseMs = 200;

/**
 * True if an operation failed for lack of descriptors, memory or processes. Such an error is temporary, and says
 * nothing about the file or process that the operation was meant to inspect.
 */
const isShortage = (error: unknown): boolean =>
  ['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN'].includes((error as NodeJS.ErrnoException).code ?? '');

/** For a `catch` that takes a failure to mean "absent or damaged". Rethrows a shortage, which means neither. */
export function undefinedUnlessShortage(error: unknown): undefined {
  if (isShortage(error)) throw error;
}

/**
 * Repeats `action` until it no longer fails with a shortage. For work that has no caller to report an error to, and for
 * checks whose result the process keeps.
 */
export async function outlastShortage<T>(action: () => T | Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!isShortage(error)) throw error;
    }
    await sleep(retryPauseMs);
  }
}
