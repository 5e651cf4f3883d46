import type { Command } from 'commander';
import { examples, repeated } from './describe-command.ts';
import { exitWithCouldNotRun } from './fault-flags.ts';
import type { ShakeFlags } from './shake.ts';

/** `kuorum shake`. The exit code is 0 without findings, 1 with findings, and 2 if it could not run. */
export function registerShakeCommand(program: Command): void {
  const shake = program
    .command('shake <command...>')
    .description('find bugs in your operator: run your steps with one fault per run, and compare with a fault-free run')
    .requiredOption(
      '--steps <dir>',
      'folder with manifests such as 00-crd.yaml, 01-apply.yaml, 02-patch.yaml, 03-delete.yaml',
    )
    .option('--time <time>', 'time limit, such as 5m; the most promising cases run first')
    .option(
      '--plan <id>',
      'run only this case, or all cases with this prefix, such as crash or crash:2; may be repeated',
      repeated,
    )
    .option('--jobs <n>', 'number of cases that run in parallel (default: the number of CPUs plus one, at most 8)')
    .option('--ignore <file>', 'file of fields not to compare, with lines such as "Database status.attempts"')
    .option(
      '--service-account <name>',
      "the operator's service account as NAMESPACE/NAME, or 'none' for full access (default: found in the manifests)",
    )
    .option(
      '--controllers <list>',
      "built-in controllers to run, such as '*,-job' if the operator replaces the Job controller",
    )
    .option('--settle <time>', 'a step ends when nothing has changed for this long', '4s')
    .option(
      '--patience <time>',
      'how long a wrong state must last to count as a finding (default: 20s, or 65s after a failed write)',
    )
    .option('--recordings <dir>', 'where to keep the recordings of findings (default: a temporary folder)')
    .option('--junit <file>', "write the results in JUnit's XML")
    .option('--json <file>', 'write the results as JSON')
    .passThroughOptions()
    .exitOverride(exitWithCouldNotRun)
    .action(async (command: string[], flags: ShakeFlags) => (await import('./shake.ts')).shakeCommand(command, flags));
  examples(
    shake,
    'kuorum shake --steps scenario/ -- ./my-operator\nkuorum shake --steps scenario/ --time 5m --junit shake.xml -- kopf run -A operator.py',
  );
}
