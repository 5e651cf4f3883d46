import type { Command } from 'commander';
import { scenarioNames, scenarioOf } from '../../chaos/scenario/scenarios.ts';
import type { ChaosFlags } from './chaos.ts';
import { exitWithCouldNotRun } from './fault-flags.ts';

const scenarioLines = scenarioNames.map((name) => `  ${name.padEnd(14)}${scenarioOf(name).text}`).join('\n');

/** `kuorum chaos`. The exit code is 0 without violations, 1 with violations, and 2 if it could not run. */
export function registerChaosCommand(program: Command): void {
  program
    .command('chaos [command...]')
    .description('inject faults while your command runs, or else check under load that a new cluster loses no data')
    .option('--scenario <name>', 'which faults to inject (see below; default: mixed, or failover with a command)')
    .option('--duration <time>', 'length of the run, such as 30s, 5m or 1h (default: 60s, or until the command ends)')
    .option('--seed <number>', 'the same seed repeats the same sequence of faults (default: random)')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3 or 5 (default: 3)')
    .option(
      '--runtime <runtime>',
      'with a command: simulated or oci (default: oci for the scenario nodes, else simulated)',
    )
    .option('--clients <n>', 'number of etcd API clients; five more use the Kubernetes API (default: 5)')
    .option('--period <time>', 'average pause between two calls of a client (default: 25ms)')
    .option('--auth', "turn the store's authentication on, and change a user's rights all the time")
    .option(
      '--mix-with <version>',
      'let replicas change between this version and another: the folder of its package, or a commit of this checkout',
    )
    .option('--report <dir>', 'write report.html, report.json and timeline.svg to this directory')
    .option(
      '--data-dir <dir>',
      'folder of a running cluster, or an empty one for a new cluster whose data is kept (default: a temporary folder)',
    )
    .addHelpText(
      'after',
      `\nScenarios:\n${scenarioLines}\n\nExamples:\n  kuorum chaos\n  kuorum chaos --scenario kill-leader --duration 30s\n  kuorum chaos --duration 30m --seed 7 --replicas 5 --report chaos-report\n  kuorum chaos -- ./smoke.sh\n  kuorum chaos --data-dir .kuorum --scenario nodes -- npm test`,
    )
    .passThroughOptions()
    .exitOverride(exitWithCouldNotRun)
    .action(async (command: string[], flags: ChaosFlags) => (await import('./chaos.ts')).chaos(command, flags));
}
