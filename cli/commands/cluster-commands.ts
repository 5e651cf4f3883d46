import type { Command } from 'commander';
import type { TopFlags } from '../top/top.ts';
import type { KubeconfigOptions } from './cluster-actions.ts';
import type { UpOptions } from '../../cluster/cluster.ts';
import { dataDirOf, type ClusterPlace } from '../../cluster/files.ts';
import { withCluster, withKubeAccess } from '../choice/data-dir.ts';
import type { DoctorOptions } from '../doctor/doctor.ts';
import { examples, wholeNumber } from './describe-command.ts';
import { registerLogs } from './logs-command.ts';

const actions = () => import('./cluster-actions.ts');

/** Commands that take a component as their argument, and have no flags of their own. */
const componentCommands = [
  {
    name: 'pause',
    text: 'suspend a component with SIGSTOP: its connections stay open, but it does not respond',
    example: 'kuorum pause leader',
  },
  {
    name: 'resume',
    text: 'let a paused component continue (SIGCONT)',
    example: 'kuorum resume replica-1',
  },
  {
    name: 'stop',
    text: 'shut down a component gracefully',
    example: 'kuorum stop replica-3',
  },
  {
    name: 'start',
    text: 'start a stopped or killed component and wait until it is ready',
    example: 'kuorum start replica-3',
  },
] as const;

function registerUp(program: Command): void {
  const up = withCluster(program.command('up'))
    .description('start a local cluster, configured by cluster.yaml if that file exists; Ctrl-C stops it')
    .option('--name <name>', 'name of a new cluster, and of its context in kubeconfigs (default: kuorum)')
    .option('--replicas <n>', 'number of control plane replicas: 1, 3, 5 or 7', wholeNumber('--replicas'))
    .option('--nodes <n>', 'number of worker nodes', wholeNumber('--nodes'))
    .option('--runtime <runtime>', 'what runs the pods: auto, oci, simulated or the socket of a CRI runtime')
    .option('--port <port>', 'port of the Kubernetes API on 127.0.0.1; 0: any free port', wholeNumber('--port'))
    .option('--cluster-cidr <ranges>', 'IP range of pods: IPv4, IPv6, or both with a comma between them')
    .option('--service-cluster-ip-range <ranges>', 'IP range of Services, in the IP families of --cluster-cidr')
    .option('--otlp-endpoint <url>', 'send logs to this OpenTelemetry Collector, by OTLP over HTTP')
    .option('--otlp-logs <kinds>', 'logs to send: any of containers, components, events and audit (default: all)')
    .option('--detach', 'return as soon as the cluster is ready and leave it running')
    .option('--unless-gone', "start nothing if the cluster's project was deleted or moved; for systemd units")
    .option('--dry-run', 'print the startup steps, and change nothing')
    .action(async (options: UpOptions) => (await import('./up.ts')).up(options));
  examples(
    up,
    'kuorum up\nkuorum up --replicas 5 --nodes 3 --detach\nkuorum up -f ci.yaml --data-dir /tmp/ci --port 7443 --detach',
  );
}

function registerTop(program: Command): void {
  const top = withKubeAccess(withCluster(program.command('top [pods|nodes]')))
    .description('show the CPU and memory usage of pods or nodes, now and over the last hour')
    .option('-n, --namespace <name>', "the pods' namespace (default: that of the context)")
    .option('-A, --all-namespaces', 'pods of all namespaces')
    .option('--day', 'show the last 24 hours instead of the last hour')
    .option('-o, --output <format>', 'json (default: a table)')
    .action(async (what: string | undefined, flags: TopFlags) =>
      (await import('../top/top.ts')).top(what ?? 'pods', flags),
    );
  examples(top, 'kuorum top\nkuorum top pods -A --day\nkuorum top nodes');
}

function registerReading(program: Command): void {
  const status = withCluster(program.command('status'))
    .description("show the leader, the nodes, and each replica's role, term, revision and health")
    .option('-o, --output <format>', 'json (default: a table)')
    .action(async (options: ClusterPlace & { output?: string }) => {
      await (await actions()).status(dataDirOf(options), options.output);
    });
  examples(status, 'kuorum status\nkuorum status -o json');
  const kubeconfig = withCluster(program.command('kubeconfig'))
    .description("print the administrator's kubeconfig, or add it to your own")
    .option('--path', 'print the path of the kubeconfig instead of its content')
    .option(
      '--merge [file]',
      'add the cluster to your own kubeconfig and make it the current context (default: the file that kubectl writes, usually ~/.kube/config)',
    )
    .option('--context <name>', "with --merge: name of the new context (default: the cluster's name)")
    .action(async (options: KubeconfigOptions & ClusterPlace) => {
      await (await actions()).kubeconfig(dataDirOf(options), options);
    });
  examples(kubeconfig, 'kuorum kubeconfig --merge\nexport KUBECONFIG="$(kuorum kubeconfig --path)"');
  const url = withCluster(program.command('url <service>'))
    .description('print the URL at which this machine reaches each port of a Service')
    .option('-n, --namespace <name>', "the Service's namespace", 'default')
    .action(async (service: string, options: ClusterPlace & { namespace: string }) => {
      await (await import('./url.ts')).url(dataDirOf(options), service, options.namespace);
    });
  examples(url, 'kuorum url hello\ncurl "$(kuorum url hello -n shop)"');
  registerLogs(program);
  registerTop(program);
}

function registerDoctor(program: Command): void {
  const doctor = withCluster(program.command('doctor'))
    .description('find out why a cluster does not start or work, and suggest fixes without applying them')
    .option('--replicas <n>', 'as for `kuorum up`', wholeNumber('--replicas'))
    .option('--nodes <n>', 'as for `kuorum up`', wholeNumber('--nodes'))
    .option('--runtime <runtime>', 'as for `kuorum up`')
    .option('--port <port>', 'as for `kuorum up`', wholeNumber('--port'))
    .option('--cluster-cidr <ranges>', 'as for `kuorum up`')
    .option('--service-cluster-ip-range <ranges>', 'as for `kuorum up`')
    .option('-o, --output <format>', 'json (default: text)')
    .action(async (options: DoctorOptions) => (await import('../doctor/doctor.ts')).doctor(options));
  examples(doctor, 'kuorum doctor\nkuorum doctor -f ci.yaml --port 7443');
}

function registerKill(program: Command): void {
  const kill = withCluster(program.command('kill <component>'))
    .description('send SIGKILL to a replica, a node, the balancer, the router, the link, or the current leader')
    .option('--kubelet-only', "leave a node's real containers running")
    .action(async (component: string, options: ClusterPlace & { kubeletOnly?: boolean }) => {
      await (await actions()).kill(dataDirOf(options), component, options.kubeletOnly === true);
    });
  examples(kill, 'kuorum kill leader\nkuorum kill replica-2\nkuorum kill --kubelet-only node-1');
}

function registerReset(program: Command): void {
  const reset = withCluster(program.command('reset'))
    .description('stop the cluster and delete all its data')
    .option('--yes', 'delete without asking (implied if there is no terminal)')
    .action(async (options: ClusterPlace & { yes?: boolean }) => {
      await (await import('./reset.ts')).reset(options, options.yes === true);
    });
  examples(reset, 'kuorum reset\nkuorum reset --yes');
}

function registerList(program: Command): void {
  const list = program
    .command('list')
    .description('list your clusters on this machine')
    .option('-o, --output <format>', 'json (default: a table)')
    .action(async ({ output }: { output?: string }) => (await import('./cluster-list.ts')).list(output));
  examples(list, 'kuorum list\nkuorum list -o json');
  const prune = program
    .command('prune')
    .description('delete the clusters whose project folder is gone, with all their data')
    .option('--yes', 'delete without asking')
    .action(async ({ yes }: { yes?: boolean }) => (await import('./cluster-list.ts')).prune(yes === true));
  examples(prune, 'kuorum prune\nkuorum prune --yes');
}

export function registerClusterCommands(program: Command): void {
  registerUp(program);
  registerReading(program);
  registerKill(program);
  for (const { name, text, example } of componentCommands) {
    const command = withCluster(program.command(`${name} <component>`)).description(text);
    examples(command, example).action(async (component: string, place: ClusterPlace) =>
      (await actions())[name](dataDirOf(place), component),
    );
  }
  const down = withCluster(program.command('down')).description('stop the whole cluster and keep its data');
  examples(down, 'kuorum down').action(async (place: ClusterPlace) => (await actions()).down(dataDirOf(place)));
  registerReset(program);
  registerList(program);
  registerDoctor(program);
}
