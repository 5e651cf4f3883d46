import { counted } from '../../base/text/counted.ts';
import { print } from '../../base/print.ts';
import { stepText, type Plan } from '../../cluster/cluster.ts';
import { type ClusterConfig, ownMachine, plainName } from '../../cluster/files.ts';
import { colors as pc } from '../colors.ts';
import { printDryRun } from '../print-dry-run.ts';

export function sizeText({ replicas, nodes, machines }: ClusterConfig): string {
  const own = machines && ownMachine(machines);
  const size = `${counted(own?.replicas.length ?? replicas, 'replica')}, ${counted(own?.nodes.length ?? nodes.count, 'node')}`;
  return own === undefined ? size : `${size} on ${own.name}`;
}

export function printHeading({ config }: Plan['wanted']): void {
  print(`${pc.bold(config.name)}: ${sizeText(config)}, data in ${config.dataDir}`);
}

export function printProgress(component: string, what: string, ms: number): void {
  print(
    `  ${pc.green('✓')} ${plainName(component).padEnd(14)}${what.padEnd(12)}${pc.dim(`${(ms / 1000).toFixed(2)} s`)}`,
  );
}

export function printSteps({ wanted, steps }: Plan): void {
  printHeading(wanted);
  printDryRun(steps.map(stepText));
}
