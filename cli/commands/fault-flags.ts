/** Flags and exit codes of the commands that look for problems: `kuorum chaos`, `shake` and `why`. */
import { ownDurationMs } from '../../base/time/go-duration.ts';
import { UserError } from '../../base/user-error.ts';

/** The exit code if the command could not run. Exit code 1 means that it ran and found problems. */
export const couldNotRun = 2;

export const refuse = (text: string): never => {
  throw new UserError(text, couldNotRun);
};

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Formats a duration in the largest unit that divides it evenly. */
function limitText(ms: number): string {
  const [unit, size] = Object.entries(unitMs).findLast(([, each]) => ms % each === 0)!;
  return `${ms / size}${unit}`;
}

export function timeOf(flag: string, text: string, minMs: number, maxMs: number): number {
  const ms = Math.round(ownDurationMs(text) ?? NaN);
  if (ms >= minMs && ms <= maxMs) return ms;
  return refuse(
    `${flag} must be a duration from ${limitText(minMs)} to ${limitText(maxMs)}, such as 30s, not "${text}"`,
  );
}

export function wholeNumber(flag: string, text: string, min: number, max: number): number {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  if (value >= min && value <= max) return value;
  return refuse(`${flag} must be a whole number from ${min} to ${max}, not "${text}"`);
}

/** Exits with `couldNotRun` after an invalid flag, instead of the exit code 1 that the commander library uses. */
export const exitWithCouldNotRun = ({ exitCode }: { readonly exitCode: number }): never =>
  process.exit(exitCode === 0 ? 0 : couldNotRun);
