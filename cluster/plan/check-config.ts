import { isDeepStrictEqual } from 'node:util';
import { counted } from '../../base/text/counted.ts';
import { throwIfFault } from '../../base/system/finding.ts';
import { UserError } from '../../base/user-error.ts';
import { halvesOf, PodAddresses } from '../../node/cri/pod-addresses.ts';
import { outsideAddresses } from '../balancer/sockets/outside-addresses.ts';
import { checkIpv6 } from '../state/config/check-kernel.ts';
import { checkAsComponent, checkNetworks } from '../state/config/check-networks.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { requireOwnStore } from '../state/config/external-store.ts';
import { refuseRemoved } from '../state/config/machine-table.ts';
import { blocksOf, nodeBits, nodeProcessesMax } from '../state/config/network-ranges.ts';
import { readKubeletConfiguration } from '../state/layout/kubelet-configuration.ts';
import type { Layout } from '../state/layout/layout.ts';
import { checkPortsFree, listenError } from '../processes/ports.ts';
import { checkSameCluster } from '../state/layout/state.ts';
import type { ReportProgress } from '../members/set-aside.ts';
import { checkMachinePaths } from '../processes/real-nodes.ts';
import { chooseRuntime } from '../processes/runtime/choose-runtime.ts';
import { checkLoopback } from './start/loopback.ts';
import { checkStore } from './check-store.ts';
import { checkKeys } from './check-keys.ts';
import { tryProvider } from './try-provider.ts';
import { editedFiles } from './edited-files.ts';
import { readSchedulerFile } from '../../controllers/scheduler/configuration/scheduler-file.ts';

function checkKubelets({ config, nodes }: Layout, say: ReportProgress): void {
  const configuration = readKubeletConfiguration(config);
  if (configuration === undefined) return;
  const { document, ignored } = configuration;
  if (config.nodes.count > nodeProcessesMax) {
    say(
      `nodes.kubeletConfig and flags.kubelet have no effect with more than ${nodeProcessesMax} nodes, ` +
        'because such a large cluster runs no kubelets',
    );
  } else if (ignored.length > 0) say(`These settings of the kubelets have no effect here: ${ignored.join(', ')}`);
  if (nodes[0] === undefined || !['auto', 'oci'].includes(config.nodes.runtime)) return;
  const maxPods = Number(document['maxPods']);
  const { count } = new PodAddresses(halvesOf(nodes[0].podCidr)[0]);
  if (maxPods > count)
    say(`maxPods is ${maxPods}, but a node has addresses for only ${count} pods with real containers`);
}

async function checkApiAddress({ apiServer: { address }, nodes, network }: ClusterConfig): Promise<void> {
  if (address === '') return;
  if (nodes.count > 0) {
    throw new UserError(
      "apiServer.address needs nodes.count: 0, because the pods of Kuorum's nodes and of stock kubelets cannot reach each other",
    );
  }
  const { checkDivision } = await import('../../controllers/manager/node-ipam/range-pool.ts');
  for (const block of blocksOf(network.podCidr)) {
    checkAsComponent('podCidr', () => checkDivision(String(block), nodeBits[block.family]));
  }
  const code = await listenError(0, address);
  if (code !== undefined)
    throw new UserError(`apiServer.address ${address} is not an address of this machine (${code})`);
}

/** Refuses files and settings that a replica of this version could not load. */
export async function checkReplicaSettings(config: ClusterConfig): Promise<void> {
  if (config.schedulerConfig !== '') readSchedulerFile(config.schedulerConfig, 'schedulerConfig');
  if (config.apiServer.runtimeConfig.length > 0) {
    const { readRuntimeConfig } = await import('../../apiserver/registry/runtime-config.ts');
    readRuntimeConfig(config.apiServer.runtimeConfig);
  }
  // without a working provider, new nodes would never accept pods
  if (config.cloud !== 'local' && config.cloud !== 'external') await tryProvider(config.cloud);
}

/** Refuses settings that do not work in a cluster of several machines. */
export function checkCanLink({ config, fleet }: Layout): void {
  requireOwnStore(config, 'a cluster of several machines', 'Use a cluster without store.endpoints');
  if (config.apiServer.address !== '') {
    throw new UserError(
      'stock kubelets and machines of Kuorum cannot join the same cluster. Remove apiServer.address from cluster.yaml',
    );
  }
  if (fleet.length > 0) {
    throw new UserError(
      `a cluster of several machines has at most ${nodeProcessesMax} nodes. Run \`kuorum scale --nodes ${nodeProcessesMax}\`, or choose fewer`,
    );
  }
  if (config.nodes.runtime.startsWith('unix:')) {
    throw new UserError(
      `pods run by ${config.nodes.runtime} cannot reach other machines. Set nodes.runtime to auto, oci or simulated`,
    );
  }
}

/**
 * Refuses settings that do not fit the machine or the existing cluster. It runs before any state is saved, so that a
 * failed start does not pin the cluster's ports. For an existing cluster, the runtime is checked only if it changes,
 * and the network only if it changes or nodes are added.
 */
export async function checkConfig(layout: Layout, existing: Layout | undefined, say: ReportProgress): Promise<void> {
  const { config } = layout;
  if (existing) checkSameCluster(existing, config);
  refuseRemoved(config);
  if (config.machines !== undefined) checkCanLink(layout);
  if (config.machines !== undefined && existing) await checkKeys(layout, existing);
  throwIfFault(await checkLoopback());
  const { count, runtime } = config.nodes;
  checkKubelets(layout, say);
  for (const file of existing ? editedFiles(config, existing) : []) {
    say(`${file} has changed. To apply it, run \`kuorum down\` and \`kuorum up\``);
  }
  if (existing?.config.machines !== undefined && !isDeepStrictEqual(existing.config.tls, config.tls)) {
    say('New tls settings affect only certificates that this machine signs. Workers keep theirs until renewal');
  }
  if (existing?.config.machines !== undefined && existing.config.network.nodeCidr !== config.network.nodeCidr) {
    say(
      'API servers reach only the nodes of machines with the same network.nodeCidr. If theirs differs, change it now, ' +
        'because this command may wait for them',
    );
  }
  checkMachinePaths(config);
  await checkApiAddress(config);
  if (config.network.vxlan && process.getuid?.() !== 0) {
    throw new UserError(
      'network.vxlan needs root. Remove it from cluster.yaml: pods can reach other machines without it',
    );
  }
  for (const place of config.network.openOn.filter((each) => outsideAddresses([each]).length === 0)) {
    say(`network.openOn names ${place}, which has no address on this machine now`);
  }
  const lastOfGroups = Math.max(0, ...config.nodes.groups.flatMap(({ nodes }) => nodes.map(([, last]) => last)));
  if (lastOfGroups > count && config.machines === undefined)
    say(`nodes.groups names node-${lastOfGroups}, but the cluster has ${counted(count, 'node')}`);
  const hasMoreNodes = existing !== undefined && count > existing.config.nodes.count;
  if (hasMoreNodes || !isDeepStrictEqual(existing?.config.network, config.network)) checkNetworks(config);
  checkIpv6(config.network);
  if (count > nodeProcessesMax && runtime !== 'auto' && runtime !== 'embedded') {
    throw new UserError(
      `more than ${nodeProcessesMax} nodes can only be simulated, and nodes.runtime is ${runtime}. ` +
        'Add `--runtime simulated`',
    );
  }
  await checkReplicaSettings(config);
  // check an explicitly named runtime only for a new cluster, or if it replaces another runtime
  const isNew = existing?.config.nodes.runtime !== runtime;
  if (isNew && count > 0 && runtime !== 'auto') await chooseRuntime(runtime);
  await checkStore(config, existing, say);
  await checkPortsFree(layout, existing !== undefined);
}
