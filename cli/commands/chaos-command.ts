import type { Command } from 'commander';
import { scenarioNames, scenarioOf } from '../../chaos/scenario/scenarios.ts';
import type { ChaosFlags } from './chaos.ts';

const scenarioLines = scenarioNames.map((name) => `  ${name.padEnd(14)}${scenarioOf(name).text}`).join('\n');

/** `kuorum chaos`. The exit code is 0 without violations, 1 with violations, and 2 if it could not run. */
export function registerChaosCommand(program: Command): void {
  program
    .command('chaos')
    .description('inject faults into a new cluster under load, and check that it stays consistent and loses no data')
    .option('--scenario <name>', 'which faults to inject (see below)', 'mixed')
    .option('--duration <time>', 'length of the run, such as 30s, 5m or 1h', '60s')
    .option('--seed <number>', 'the same seed repeats the same sequence of faults (default: random)')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3 or 5', '3')
    .option('--clients <n>', 'number of etcd API clients; five more use the Kubernetes API', '5')
    .option('--period <time>', 'average pause between two calls of a client', '25ms')
    .option('--auth', "turn the store's authentication on, and change a user's rights all the time")
    .option(
      '--mix-with <version>',
      'let replicas change between this version and another: the folder of its package, or a commit of this checkout',
    )
    .option('--report <dir>', 'write report.html, report.json and timeline.svg to this directory')
    .option(
      '--data-dir <dir>',
      "empty folder for the cluster's data, which is kept after the run (default: a temporary folder)",
    )
    .addHelpText(
      'after',
      `\nScenarios:\n${scenarioLines}\n\nExamples:\n  kuorum chaos\n  kuorum chaos --scenario kill-leader --duration 30s\n  kuorum chaos --duration 30m --seed 7 --replicas 5 --report chaos-report`,
    )
    .action(async (flags: ChaosFlags) => (await import('./chaos.ts')).chaos(flags));
}
