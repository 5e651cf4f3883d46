import { readFileSync } from 'node:fs';
import { parseArgs, type ParseArgsConfig } from 'node:util';

/** Prints a mistake in the command line, and exits with 2. */
export function refuseUsage(problem: string): never {
  process.stderr.write(`${problem}\nAdd --help to see the usage\n`);
  process.exit(2);
}

/**
 * `parseArgs` for npm scripts. `--help` prints the comment at the top of `script`, which is the caller's
 * `import.meta.url`. A wrong flag ends the process without a stack trace.
 */
export function scriptFlags<T extends ParseArgsConfig>(script: string, config: T): ReturnType<typeof parseArgs<T>> {
  if (process.argv.includes('--help') || process.argv.includes('-h')) {
    const [comment = ''] = /^\/\*\*[^]*?\*\/|^(\/\/.*\n)+/.exec(readFileSync(new URL(script), 'utf8')) ?? [];
    const flags = Object.keys(config.options ?? {}).map((name) => `--${name}`);
    const text = comment.replace(/^(\/\*\*| \*\/?|\/\/) ?/gm, '').trim();
    process.stdout.write(`${text}\n\nFlags: ${flags.join(' ')}\n`);
    process.exit(0);
  }
  try {
    const parsed = parseArgs(config);
    for (const [name, value] of Object.entries(parsed.values)) {
      // a script would run nothing for NaN rounds or minutes, and report success
      const isNumeric = /^[\d.]+$/.test(String(config.options?.[name]?.default));
      if (isNumeric && Number.isNaN(Number(value))) refuseUsage(`--${name} must be a number, not ${String(value)}`);
    }
    return parsed;
  } catch (error) {
    return refuseUsage((error as Error).message);
  }
}
