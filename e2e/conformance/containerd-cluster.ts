/**
 * A cluster of one replica and two nodes, each with its own containerd. Kubelets, proxy and nameserver can each be
 * Kuorum's or the upstream program. Start it in its own network namespace, because the proxy writes firewall rules.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { unmountBelow } from '../../node/kubelet/volumes/memory-volume.ts';
import { containerdMissing, podRanges, startContainerd } from '../../node/kubelet/testing/containerd.ts';
import { kuorumProgram, startCluster } from '../../testing/local-cluster.ts';
import type { Addon } from '../testing/upstream/kubeadm-addons.ts';
import { findPeer } from '../../testing/peers.ts';
import { kubeletCommand } from './containerd-node.ts';
import { buildConformanceImages } from './images.ts';
import type { Maker } from '../testing/maker.ts';
import type { RunningCluster } from './running-cluster.ts';

const run = promisify(execFile);
/** The nodes' addresses are assigned to the loopback device. Pods reach them through their default gateway. */
const nodes = [
  { name: 'node-1', ip: '10.199.0.1' },
  { name: 'node-2', ip: '10.199.0.2' },
] as const;
type Node = (typeof nodes)[number];
const dnsIp = nodes[0].ip;
const clusterDomain = 'cluster.local';
const programs = ['kube-proxy', 'coredns'] as const;

/** Returns why such a cluster cannot start here, or undefined. */
export function containerdClusterMissing(): string | undefined {
  const missing = programs.filter((name) => findPeer(name) === undefined);
  const why =
    missing.length > 0 ? `missing programs: ${missing.join(', ')} (npm run peers -- debian conformance)` : undefined;
  return containerdMissing() ?? why;
}

const corefile = (kubeconfig: string): string => `${clusterDomain}:53 in-addr.arpa:53 {
  bind ${dnsIp}
  errors
  kubernetes ${clusterDomain} in-addr.arpa {
    kubeconfig ${kubeconfig}
    pods insecure
    ttl 5
  }
}
.:53 {
  bind ${dnsIp}
  errors
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;

/** The cluster's processes, with their output in its folder. */
class Processes {
  readonly #folder: string;
  readonly #children: ChildProcess[] = [];

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(name: string, command: string, args: readonly string[], env: Record<string, string> = {}): Promise<void> {
    const log = await open(join(this.#folder, `${name}.log`), 'w');
    const stdio = ['ignore', log.fd, log.fd] as const;
    const child = spawn(command, args, { stdio: [...stdio], env: { ...process.env, ...env } });
    await once(child, 'spawn');
    await log.close();
    this.#children.push(child);
  }

  /** Stops the processes, the last one first. */
  async stop(): Promise<void> {
    for (const child of this.#children.reverse()) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      child.kill('SIGTERM');
      await once(child, 'exit');
    }
  }
}

async function startProxy(kubeconfig: string, processes: Processes, addons: readonly Addon[]): Promise<void> {
  const common = [`--kubeconfig=${kubeconfig}`, `--hostname-override=${nodes[0].name}`, `--cluster-cidr=${podRanges}`];
  if (!addons.includes('kube-proxy')) {
    // the API server is on loopback, which pods reach only with this setting. kube-proxy's iptables mode sets it itself
    await writeFile('/proc/sys/net/ipv4/conf/all/route_localnet', '1');
    const { command, args, env } = kuorumProgram(['proxy', ...common]);
    await processes.start('kuorum-proxy', command, args, env);
    return;
  }
  await processes.start('kube-proxy', findPeer('kube-proxy') ?? '', [
    ...common,
    '--proxy-mode=iptables',
    '--conntrack-max-per-core=0',
    '--metrics-bind-address=127.0.0.1:10249',
  ]);
}

async function startNameserver(
  kubeconfig: string,
  folder: string,
  processes: Processes,
  addons: readonly Addon[],
): Promise<void> {
  if (addons.includes('coredns')) {
    await writeFile(join(folder, 'Corefile'), corefile(kubeconfig));
    await processes.start('coredns', findPeer('coredns') ?? '', ['-conf', join(folder, 'Corefile')]);
    return;
  }
  const { command, args, env } = kuorumProgram(['dns', `--kubeconfig=${kubeconfig}`, `--bind=${dnsIp}`]);
  await processes.start('kuorum-dns', command, args, env);
}

export interface ContainerdClusterParts {
  /** upstream programs that replace `kuorum proxy` and `kuorum dns` */
  readonly addons: readonly Addon[];
  readonly kubelet?: Maker;
}

export async function startContainerdCluster(parts: ContainerdClusterParts): Promise<RunningCluster> {
  const { addons, kubelet = 'kuorum' } = parts;
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-real-'));
  const processes = new Processes(folder);
  const closers = [
    // stopping the kubelet does not unmount the volumes of running pods
    () => unmountBelow(folder).then(() => rm(folder, { recursive: true, force: true })),
  ];
  const close = async (): Promise<void> => {
    for (const step of closers.reverse()) await step();
  };
  try {
    const archive = join(folder, 'conformance-images.tar');
    await run('tar', ['-C', await buildConformanceImages(folder), '-cf', archive, '.']);
    const runtimes = new Map<Node, string>();
    for (const node of nodes) {
      await run('ip', ['address', 'replace', `${node.ip}/32`, 'dev', 'lo']);
      const containerd = await startContainerd({
        moreImages: async () => archive,
        snapshotter: 'overlayfs',
        plugins: [{ type: 'portmap', capabilities: { portMappings: true } }],
      });
      closers.push(() => containerd.close());
      runtimes.set(node, containerd.endpoint);
    }
    const cluster = await startCluster({ replicas: 1, nodes: 0, lease: '60s' });
    closers.push(() => cluster.destroy());
    closers.push(() => processes.stop());
    for (const [node, endpoint] of runtimes) {
      const settings = { ...node, dataDir: cluster.dataDir, folder, endpoint, dnsIp, clusterDomain };
      const { command, args, env } = await kubeletCommand(kubelet, settings);
      await processes.start(node.name, command, args, env);
    }
    await startProxy(cluster.kubeconfig, processes, addons);
    await startNameserver(cluster.kubeconfig, folder, processes, addons);
    return { kubeconfig: cluster.kubeconfig, close };
  } catch (error) {
    await close();
    throw error;
  }
}
