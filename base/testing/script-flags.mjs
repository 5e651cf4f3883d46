// Plain JavaScript, because the scripts in tools/ run without tsx.
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

export function refuseUsage(problem) {
  process.stderr.write(`${problem}\nAdd --help to see the usage\n`);
  process.exit(2);
}

export function scriptFlags(script, config) {
  if (process.argv.includes('--help') || process.argv.includes('-h')) {
    const [comment = ''] = /^\/\*\*[^]*?\*\/|^(\/\/.*\n)+/.exec(readFileSync(new URL(script), 'utf8')) ?? [];
    const flags = Object.keys(config.options).map((name) => `--${name}`);
    const text = comment.replace(/^(\/\*\*| \*\/?|\/\/) ?/gm, '').trim();
    process.stdout.write(`${text}\n\nFlags: ${flags.join(' ')}\n`);
    process.exit(0);
  }
  try {
    const parsed = parseArgs(config);
    for (const [name, value] of Object.entries(parsed.values)) {
      // a script would run nothing for NaN rounds or minutes, and report success
      const isNumeric = /^[\d.]+$/.test(String(config.options[name]?.default));
      if (isNumeric && Number.isNaN(Number(value))) refuseUsage(`--${name} must be a number, not ${value}`);
    }
    return parsed;
  } catch (error) {
    return refuseUsage(error.message);
  }
}
