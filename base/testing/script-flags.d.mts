import type { parseArgs, ParseArgsConfig } from 'node:util';

/** Prints a mistake in the command line, and exits with 2. */
export function refuseUsage(problem: string): never;

/**
 * `parseArgs` for npm scripts. `--help` prints the comment at the top of `script`, which is the caller's
 * `import.meta.url`. A wrong flag ends the process without a stack trace.
 */
export function scriptFlags<T extends ParseArgsConfig>(script: string, config: T): ReturnType<typeof parseArgs<T>>;
