import type { Command } from 'commander';
import { builtInScenarios } from '../../chaos/scenario/built-in.ts';
import type { ChaosFlags } from './chaos-options.ts';
import { exitWithCouldNotRun } from './fault-flags.ts';

const scenarioLines = [...builtInScenarios]
  .map(([name, text]) => `  ${name.padEnd(14)}${/^description: (.*)/m.exec(text)?.[1]}`)
  .join('\n');

/**
 * `kuorum chaos`.
 * The exit code is 0 if the run has passed, 1 if it has failed, and 2 if it could not run or is incomplete.
 */
export function registerChaosCommand(program: Command): void {
  program
    .command('chaos [command...]')
    .description(
      'inject faults while your command runs; with no command, check that a new cluster under load loses no data',
    )
    .option('--scenario <name>', 'a scenario file or a name below (default: failover if given a command, else mixed)')
    .option('--print', "print the scenario's file, as a template for your own")
    .option('--dry-run', 'check the scenario and print the schedule of its faults, without starting anything')
    .option(
      '--duration <time>',
      'time for faults, such as 30s or 1h; it never stops your command (default: 60s, or until the command or the list of faults ends)',
    )
    .option('--seed <number>', 'the same seed repeats the same sequence of faults (default: random)')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3 or 5 (default: 3)')
    .option(
      '--runtime <runtime>',
      'simulated or oci (default: oci if the scenario has node faults, pod-pause or pod-cut, else simulated)',
    )
    .option('--clients <n>', 'number of etcd API clients, in addition to five Kubernetes API clients (default: 5)')
    .option('--period <time>', 'average pause between two calls of a client (default: 25ms)')
    .option('--auth', "turn the store's authentication on, and keep changing a user's permissions")
    .option(
      '--mix-with <version>',
      'switch replicas between this Kuorum version and another: a package folder, or a commit of this checkout',
    )
    .option('--report <dir>', 'write report.html, report.json and timeline.svg to this directory')
    .option('--junit <file>', 'write each check as a test case in JUnit XML')
    .option(
      '--data-dir <dir>',
      'folder of a running cluster, or an empty one for a new cluster whose data is kept (default: a temporary folder)',
    )
    .addHelpText(
      'after',
      `\nScenarios:\n${scenarioLines}\n\nExamples:\n  kuorum chaos\n  kuorum chaos --scenario kill-leader --duration 30s\n  kuorum chaos --duration 30m --seed 7 --replicas 5 --report chaos-report\n  kuorum chaos --scenario failover --print > my.yaml\n  kuorum chaos --scenario my.yaml --junit chaos.xml\n  kuorum chaos -- ./smoke.sh\n  kuorum chaos --data-dir .kuorum --scenario nodes -- npm test`,
    )
    .passThroughOptions()
    .exitOverride(exitWithCouldNotRun)
    .action(async (command: string[], flags: ChaosFlags) => (await import('./chaos.ts')).chaos(command, flags));
}
