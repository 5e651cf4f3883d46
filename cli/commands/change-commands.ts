import type { Command } from 'commander';
import { dataDirOf, type ClusterPlace } from '../../cluster/files.ts';
import { withCluster } from '../choice/data-dir.ts';
import type { ServiceOptions } from '../service/service-actions.ts';
import { durationMsOf, examples, wholeNumber } from './describe-command.ts';
import type { ScaleOptions } from './scale.ts';
import type { UpgradeOptions } from './upgrade.ts';

function registerScale(program: Command): void {
  const scale = withCluster(program.command('scale'))
    .description('change the number of replicas or nodes while the cluster keeps serving')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3, 5 or 7', wholeNumber('--replicas'))
    .option('--nodes <n>', 'number of worker nodes', wholeNumber('--nodes'))
    .option(
      '--drain-timeout <duration>',
      'how long disruption budgets may hold up the removal of a node; a number means seconds (default: 2m)',
      (text) => durationMsOf('--drain-timeout', /^\d+$/.test(text) ? `${text}s` : text),
    )
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (options: ScaleOptions & ClusterPlace) => {
      await (await import('./scale.ts')).scale(dataDirOf(options), options);
    });
  examples(scale, 'kuorum scale --replicas 5 --nodes 4\nkuorum scale --nodes 1 --dry-run');
}

function registerUpgrade(program: Command): void {
  const upgrade = withCluster(program.command('upgrade'))
    .description(
      "restart a running cluster with this command's version, one component at a time; containers keep running",
    )
    .option('--allow-outage', 'restart a replica even if that loses the quorum, as it does with a single replica')
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (options: UpgradeOptions & ClusterPlace) => {
      await (await import('./upgrade.ts')).upgrade(dataDirOf(options), options);
    });
  examples(upgrade, 'kuorum upgrade --dry-run\nkuorum upgrade');
}

function registerService(program: Command): void {
  const service = program.command('service').description('let systemd run the cluster');
  const command = (name: string, text: string): Command =>
    withCluster(service.command(name))
      .description(text)
      .option('--system', 'use a system unit, which needs root (default: a user unit)')
      .option('--unit <name>', "the unit's name (default: kuorum-CLUSTER, or kuorum if the cluster is named kuorum)");
  const actions = () => import('../service/service-actions.ts');
  const install = command('install', 'write and enable a systemd unit that starts the cluster')
    .option('--dry-run', 'print the unit, and change nothing')
    .action(async (options: ServiceOptions & ClusterPlace) => (await actions()).install(dataDirOf(options), options));
  const uninstall = command('uninstall', "stop and remove the cluster's unit, and keep its data")
    .alias('remove')
    .action(async (options: ServiceOptions & ClusterPlace) =>
      (await actions()).uninstall(() => dataDirOf(options), options),
    );
  examples(install, 'kuorum service install\nsudo kuorum service install --system');
  examples(uninstall, 'kuorum service uninstall');
  examples(service, 'kuorum service install\nkuorum service uninstall');
}

/** Registers the commands that change a cluster while it runs. */
export function registerChangeCommands(program: Command): void {
  registerScale(program);
  registerUpgrade(program);
  registerService(program);
}
