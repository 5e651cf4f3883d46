import { isDeepStrictEqual } from 'node:util';
import { counted } from '../../base/counted.ts';
import { refuseFault } from '../../base/finding.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { finishWork } from '../changes/unfinished-work.ts';
import { checkIpv6 } from '../config/check-kernel.ts';
import { checkNetworks } from '../config/check-networks.ts';
import { changedKeys, valuesOf } from '../config/config-keys.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { nodesApartMax } from '../config/network-ranges.ts';
import { readKubeletConfiguration } from '../layout/kubelet-configuration.ts';
import { boundaryName, componentsOf, layoutOf } from '../layout/layout.ts';
import type { Layout } from '../layout/layout.ts';
import { checkPorts } from '../processes/ports.ts';
import { keepSchedulerFile, readSchedulerFile } from '../layout/scheduler-configuration.ts';
import { checkSameCluster, findState, saveState } from '../layout/state.ts';
import type { Say } from '../membership/set-aside.ts';
import { everyComponent, stateOf } from '../processes/processes.ts';
import { checkMachinePaths } from '../processes/real-nodes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { chooseRuntime } from '../runtime/choose-runtime.ts';
import { checkLoopback } from './loopback.ts';

/** Returns the changed keys of cluster.yaml that running processes read only at their start. */
const keysForRestart = (running: ClusterConfig, wanted: ClusterConfig): string[] =>
  changedKeys(valuesOf(running), valuesOf(wanted)).filter((key) => key !== 'nodes.count' && key !== 'nodes.groups');

/** Checks a configuration before the first write. It does not check an existing cluster's settings again. */
async function checkConfig(config: ClusterConfig, existing: Layout | undefined, say: Say): Promise<void> {
  const { count, runtime } = config.nodes;
  if (readKubeletConfiguration(config) !== undefined && count > nodesApartMax) {
    say(
      `nodes.kubeletConfig and flags.kubelet have no effect on more than ${nodesApartMax} nodes, which have no kubelets`,
    );
  }
  checkMachinePaths(config);
  const lastOfGroups = Math.max(0, ...config.nodes.groups.flatMap(({ nodes }) => nodes.map(([, last]) => last)));
  if (lastOfGroups > count)
    say(`nodes.groups names node-${lastOfGroups}, but the cluster has ${counted(count, 'node')}`);
  if (config.schedulerConfig !== '') readSchedulerFile(config.schedulerConfig, 'schedulerConfig');
  if (config.apiServer.runtimeConfig.length > 0) {
    const { readRuntimeConfig } = await import('../../apiserver/registry/runtime-config.ts');
    readRuntimeConfig(config.apiServer.runtimeConfig);
  }
  const hasMoreNodes = existing !== undefined && count > existing.config.nodes.count;
  if (hasMoreNodes || !isDeepStrictEqual(existing?.config.network, config.network)) checkNetworks(config);
  checkIpv6(config.network);
  if (count > nodesApartMax && runtime !== 'auto' && runtime !== 'embedded') {
    throw new UserError(
      `more than ${nodesApartMax} nodes can only be simulated, and nodes.runtime is ${runtime}. Add \`--runtime simulated\``,
    );
  }
  if (config.cloud !== 'local' && config.cloud !== 'external') {
    // without a working provider, new nodes would never take pods
    const { loadProvider } = await import('../../controllers/cloud/load-provider.ts');
    await loadProvider(config.cloud).catch((error: unknown) => {
      throw new UserError(messageOf(error), 1, { cause: error });
    });
  }
  // check a named runtime for a new cluster, or if it replaces another one
  const isNew = existing?.config.nodes.runtime !== runtime;
  if (isNew && count > 0 && runtime !== 'auto') await chooseRuntime(runtime);
}

/**
 * Writes the configuration for a cluster's start. Refuses settings that do not fit the machine or the existing cluster
 * before the first write, so that a failed try does not fix the ports.
 */
export async function prepareCluster(config: ClusterConfig, say: Say): Promise<Layout> {
  const wanted = layoutOf(config);
  const existing = findState(config.dataDir);
  if (existing) checkSameCluster(existing, config);
  refuseFault(await checkLoopback());
  await checkConfig(config, existing, say);
  await checkPorts(wanted, existing !== undefined);
  const running = everyComponent(wanted).filter((component) => stateOf(wanted, component).pid !== undefined);
  const changed = existing === undefined ? [] : keysForRestart(existing.config, config);
  if (changed.length > 0 && running.length > 0) {
    say(
      `Running components keep their old settings (${changed.join(', ')}). To apply the new ones, run \`kuorum down\` and \`kuorum up\``,
    );
  }
  if (existing) await finishWork(existing, say);
  const layout = saveState(config);
  keepSchedulerFile(layout);
  // stop nodes that the cluster no longer has
  const components = [...componentsOf(layout), boundaryName];
  const surplus = running.filter((component) => !components.includes(component));
  await stopComponents(layout, surplus);
  if (surplus.length > 0) say(`Stopped ${surplus.join(', ')}, because the number of nodes was reduced`);
  return layout;
}
