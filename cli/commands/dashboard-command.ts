import { Option, type Command } from 'commander';
import { withCluster, withKubeAccess } from '../choice/data-dir.ts';
import type { DashboardFlags } from './dashboard.ts';
import { examples, wholeNumber } from './describe-command.ts';
import { exitWithCouldNotRun } from './fault-flags.ts';
import type { WhyFlags } from './why.ts';

function registerWhy(program: Command): void {
  const command = withKubeAccess(withCluster(program.command('why [object...]')))
    .description('say what is wrong in a cluster, or with one object, and what to do; exits with 1 on any problem')
    .option('-n, --namespace <name>', 'only this namespace (default: all; with an object, the current namespace)')
    .addOption(new Option('-A, --all-namespaces', 'all namespaces, which is the default').conflicts('namespace'))
    .option('-o, --output <format>', 'json (default: text)')
    .action(async (args: string[], flags: WhyFlags) => (await import('./why.ts')).why(args, flags));
  // usage errors exit with 2, because 1 means that problems were found
  command.exitOverride(exitWithCouldNotRun);
  examples(command, 'kuorum why\nkuorum why deployment/web -n shop\nkuorum why --context staging -o json');
}

export function registerDashboardCommand(program: Command): void {
  registerWhy(program);
  const command = withCluster(program.command('dashboard'))
    .description('show a cluster in the browser: what is wrong, what changed, and every object')
    .option(
      '--kubeconfig <file>',
      "a kubeconfig, for any cluster (default: $KUBECONFIG, then this folder's cluster, then ~/.kube/config)",
    )
    .option('--context <name>', 'a context of the kubeconfig (default: the current one)')
    .option('--port <port>', 'port on 127.0.0.1 (default: any free port)', wholeNumber('--port'))
    .option('--read-only', 'show everything, but change nothing')
    .option('--teach', 'add buttons that kill, pause and cut off replicas, for teaching')
    .option('--no-open', 'print the link without opening a browser')
    .action(async (flags: DashboardFlags) => (await import('./dashboard.ts')).dashboard(flags));
  examples(command, 'kuorum dashboard\nkuorum dashboard --read-only --port 8080\nkuorum dashboard --context staging');
}
