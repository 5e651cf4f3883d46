import { UserError, messageOf } from './user-error.ts';

/** Runs `work`. If it throws, throws a UserError whose message begins with `prefix` and a colon. */
export function withErrorPrefix<T>(prefix: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new UserError(`${prefix}: ${messageOf(error)}`, 1, { cause: error });
  }
}
