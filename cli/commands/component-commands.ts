import type { Command } from 'commander';
import { print } from '../../base/print.ts';
import type { IpFamily } from '../../base/net/ip-block.ts';
import { resolve } from 'node:path';
import { etcdVersion } from '../../store/etcd/options/version.ts';
import { apiserverHelp } from '../apiserver/help.ts';
import { readApiserverFlags } from '../apiserver/read-flags.ts';
import { etcdHelp } from '../etcd/help.ts';
import { readSettings } from '../etcd/read-settings.ts';
import type { FlagChecker, FlagReader } from '../../cluster/process.ts';
import { addFlags, type Flag, type FlagValues } from '../flags/flags.ts';
import { foreignNames, type ForeignFlag } from '../flags/foreign-flag.ts';
import { version } from '../../base/version.ts';
import { dnsFlags } from './dns-flags.ts';
import { foreignCloudFlags } from '../components/foreign-cloud-flags.ts';
import { foreignProxyFlags } from '../components/foreign-proxy-flags.ts';
import { proxyFlags } from './proxy-flags.ts';
import {
  cloudControllerManagerFlags,
  controllerManagerFlags,
  criFlags,
  kubeletFlags,
  schedulerFlags,
} from '../components/component-flags.ts';

interface Component {
  readonly name: string;
  readonly text: string;
  readonly flags: readonly Flag[];
  /** flags of the upstream component that are accepted but have no effect */
  readonly foreign?: readonly ForeignFlag[];
  readonly example: string;
  readonly run: (values: FlagValues) => Promise<void>;
}

/** The components that can run standalone. Their flags have the same names as upstream. */
const components: readonly Component[] = [
  {
    name: 'controller-manager',
    text: 'run the controllers, like kube-controller-manager',
    flags: controllerManagerFlags,
    example: 'kuorum controller-manager --kubeconfig=.kuorum/kubeconfig --leader-elect=false',
    run: async (values) => (await import('../components/controllers.ts')).runControllerManager(values),
  },
  {
    name: 'cloud-controller-manager',
    text: 'connect a cluster with a cloud provider, like cloud-controller-manager',
    flags: cloudControllerManagerFlags,
    foreign: foreignCloudFlags,
    example:
      'kuorum cloud-controller-manager --cloud-provider=./my-provider.ts --kubeconfig=.kuorum/kubeconfig\nkuorum cloud-controller-manager --cloud-provider=./my-provider.ts --check-provider',
    run: async (values) => (await import('../components/cloud.ts')).runCloudControllerManager(values),
  },
  {
    name: 'scheduler',
    text: 'assign pods to nodes, like kube-scheduler',
    flags: schedulerFlags,
    example: 'kuorum scheduler --kubeconfig=.kuorum/kubeconfig',
    run: async (values) => (await import('../components/controllers.ts')).runScheduler(values),
  },
  {
    name: 'kubelet',
    text: 'run a node, which starts pods in a CRI runtime',
    flags: kubeletFlags,
    example:
      'kuorum kubelet --kubeconfig=node.kubeconfig --hostname-override=node-9 --root-dir=/tmp/node-9\nkuorum kubelet --kubeconfig=node.kubeconfig --container-runtime-endpoint=unix:///run/containerd/containerd.sock',
    run: async (values) => (await import('../components/kubelet.ts')).runKubelet(values),
  },
  {
    name: 'proxy',
    text: 'route connections to Services on this node, like kube-proxy',
    flags: proxyFlags,
    foreign: foreignProxyFlags,
    example: 'kuorum proxy --kubeconfig=proxy.kubeconfig --hostname-override=node-9 --cluster-cidr=10.244.0.0/16',
    run: async (values) => (await import('../components/service-proxy.ts')).runProxy(values),
  },
  {
    name: 'dns',
    text: 'resolve the names of Services and pods, like CoreDNS',
    flags: dnsFlags,
    example: 'kuorum dns --kubeconfig=dns.kubeconfig --bind=10.96.0.10',
    run: async (values) => (await import('../components/cluster-dns.ts')).runDns(values),
  },
  {
    name: 'cri',
    text: 'run OCI containers with runc or crun, and serve CRI v1 to a kubelet',
    flags: criFlags,
    example: 'kuorum cri --listen=unix:///run/kuorum/cri.sock --root=/var/lib/kuorum-cri',
    run: async (values) => (await import('../components/cri.ts')).runCri(values),
  },
];

interface SelfParsingComponent {
  readonly hidden?: boolean;
  readonly name: string;
  readonly text: string;
  readonly help: () => string;
  readonly version: string;
  /** runs the component, unless the flags only ask for the help or the version */
  readonly run: (args: string[]) => Promise<'run' | 'help' | 'version'>;
}

/** Components with many Go-style flags. They bypass commander, and do their own flag parsing and help output. */
const selfParsingComponents: readonly SelfParsingComponent[] = [
  {
    name: 'etcd',
    text: 'run one member of the store, with the etcd v3 API and Raft replication',
    help: etcdHelp,
    version: `etcd Version: ${etcdVersion}\nKuorum store`,
    run: async (args) => {
      const settings = readSettings(args, process.env);
      if (settings.asks === 'run') await (await import('../components/etcd.ts')).runEtcd(settings);
      return settings.asks;
    },
  },
  {
    name: 'apiserver',
    text: 'run a Kubernetes API server on any etcd v3 store',
    help: apiserverHelp,
    version: `kuorum ${version}`,
    run: async (args) => {
      const settings = readApiserverFlags(args);
      if (settings.asks === 'run') await (await import('../components/apiserver.ts')).runApiserver(settings);
      return settings.asks;
    },
  },
  {
    name: 'envtest-apiserver',
    hidden: true,
    text: 'run the API server of `kuorum envtest --controllers`',
    help: apiserverHelp,
    version: `kuorum ${version}`,
    run: async (args) => {
      const settings = readApiserverFlags(args);
      if (settings.asks === 'run')
        await (await import('../components/envtest-apiserver.ts')).runEnvtestApiserver(settings);
      return settings.asks;
    },
  },
];

function registerSelfParsing(program: Command, { name, hidden, text, help, version, run }: SelfParsingComponent): void {
  const command = program.command(`${name} [flags...]`, { hidden }).description(text);
  command.helpOption(false).allowUnknownOption().passThroughOptions();
  command.helpInformation = help;
  command.action(async (args: string[]) => {
    const asks = await run(args);
    if (asks === 'help') process.stdout.write(help());
    if (asks === 'version') print(version);
  });
}

/** Loads the modules of all components. The build calls this once, to cache their compiled code. */
async function loadComponents(): Promise<void> {
  await import('../../cluster/components/local-component.ts');
  await import('../../library/host.ts');
  await import('../../base/crypto/certificate.ts');
  await import('../components/kubelet.ts');
  await import('../components/apiserver.ts');
  await import('../components/etcd.ts');
  process.exit(0);
}

/** Imports the flag parsers lazily, because only clusters that set component flags need them. */
const readFlags: FlagReader = async (...given) =>
  (await import('../components/cluster-flags.ts')).readClusterFlags(...given);
const checkFlagNames: FlagChecker = async (...given) =>
  (await import('../components/cluster-flags.ts')).checkFlagNames(...given);

export function registerComponentCommands(program: Command): void {
  for (const component of selfParsingComponents) registerSelfParsing(program, component);
  for (const { name, text, flags, foreign = [], example, run } of components) {
    const command = program.command(name).description(text);
    const read = addFlags(command, flags, foreign);
    const ignored = foreign.length === 0 ? '' : `\n\nAccepted, but without effect:\n  ${foreignNames(foreign)}`;
    command.addHelpText('after', `\nExamples:\n${example.replace(/^/gm, '  ')}${ignored}`);
    command.action(async () => run(read()));
  }
  program.command('load-components', { hidden: true }).action(loadComponents);
  program.command('load-node', { hidden: true }).action(async () => {
    await (await import('../../cluster/components/local-component.ts')).loadNode();
    process.exit(0);
  });
  program
    .command('host-cluster', { hidden: true })
    .description('run a cluster for the JavaScript library, which sends requests to this process')
    .action(async () => (await import('../../library/host.ts')).hostCluster(readFlags, checkFlagNames));
  program
    .command('shake-rig', { hidden: true })
    .description('run test cases for `kuorum shake`, which sends them to this process')
    .action(async () => (await import('../../chaos/shake/testbed/serve-testbed.ts')).serveTestbed());
  program
    .command('try-provider <file>', { hidden: true })
    .description('report to the parent process whether a cloud provider loads')
    .action(async (file: string) => (await import('../../cluster/cluster.ts')).reportOnProvider(file));
  program
    .command('try-node <families...>', { hidden: true })
    .description('report which features work inside this temporary test node')
    .action(async (families: IpFamily[]) => {
      const { runNodeTrial } = await import('../doctor/node-trial.ts');
      print(JSON.stringify(await runNodeTrial(families)));
    });
  program
    .command('component <name>', { hidden: true })
    .description('run one component of a local cluster, as `kuorum up` does')
    .requiredOption('--data-dir <dir>', "the cluster's folder")
    .option('--in-node', 'run inside the namespaces of a node with real containers')
    .action(async (name: string, { dataDir, inNode }: { dataDir: string; inNode?: boolean }) => {
      const { runLocalComponent } = await import('../../cluster/components/local-component.ts');
      await runLocalComponent(resolve(dataDir), name, readFlags, inNode);
    });
}
