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
