import { messageOf } from './message-of.ts';

/**
 * A user's mistake, or another expected failure that needs no stack trace. The command prints the message and exits
 * with `exitCode`.
 */
export class UserError extends Error {
  override name = 'UserError';
  readonly exitCode: number;
  constructor(message: string, exitCode = 1, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

/** Rethrows any error as a UserError, for work whose errors are clear without a stack trace. */
export function throwUserError(error: unknown): never {
  throw error instanceof UserError ? error : new UserError(messageOf(error), 1, { cause: error });
}

export { messageOf };
