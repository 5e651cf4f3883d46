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

export { messageOf } from './message-of.ts';
