import type { Command } from 'commander';
import { dataDirOf } from '../../cluster/files.ts';
import type { ClusterPlace } from '../../cluster/files.ts';
import { withCluster } from '../choice/data-dir.ts';
import { examples, wholeNumber } from './describe-command.ts';
import type { ScaleOptions } from './scale.ts';

function registerScale(program: Command): void {
  const scale = withCluster(program.command('scale'))
    .description('change the number of replicas or nodes while the cluster keeps serving')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3, 5 or 7', wholeNumber('--replicas'))
    .option('--nodes <n>', 'number of worker nodes', wholeNumber('--nodes'))
    .option(
      '--drain-timeout <seconds>',
      'how long disruption budgets may hold up the removal of a node (default: 120)',
      wholeNumber('--drain-timeout'),
    )
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (options: ScaleOptions & ClusterPlace) => {
      await (await import('./scale.ts')).scale(dataDirOf(options), options);
    });
  examples(scale, 'kuorum scale --replicas 5 --nodes 4\nkuorum scale --nodes 1 --dry-run');
}

/** Registers the commands that change a cluster while it runs. */
export function registerChangeCommands(program: Command): void {
  registerScale(program);
}
