import type { Command } from 'commander';
import { ownDurationMs } from '../../base/time/go-duration.ts';
import { UserError } from '../../base/user-error.ts';

/** Parses the value of the flag `name`. */
export const wholeNumber = (name: string) => (value: string) => {
  if (!/^\d+$/.test(value) || !Number.isSafeInteger(Number(value)))
    throw new UserError(`${name} must be a whole number, not "${value}"`);
  return Number(value);
};

/** Parses the value of the flag `name` as a duration, and returns it in milliseconds. */
export function durationMsOf(name: string, value: string): number {
  const ms = ownDurationMs(value);
  if (ms === undefined) throw new UserError(`${name} must be a duration such as 30s, 1h30m or 1d, not "${value}"`);
  return ms;
}

/** Collects the values of a flag that may be repeated. */
export const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

/** Adds examples to a command's help, one on each line. */
export const examples = (command: Command, lines: string): Command =>
  command.addHelpText('after', `\nExamples:\n${lines.replace(/^/gm, '  ')}`);
