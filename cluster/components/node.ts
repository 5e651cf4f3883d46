import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '../../base/log.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import type { KubeletSettings } from '../../node/kubelet/configuration/fields.ts';
import { shutdownMs } from '../../node/kubelet/shutdown/plan-shutdown.ts';
import { withoutDelays } from '../../node/simulator/without-delays.ts';
import { machineLabel, ownMachine, volumesGroupOf } from '../state/config/machine-table.ts';
import { familiesOf } from '../state/config/network-ranges.ts';
import { marksOf } from '../state/config/node-groups.ts';
import { kubeletConfigurationOf } from '../state/layout/kubelet-configuration.ts';
import { clusterDomain, type Layout, type NodePlace } from '../state/layout/layout.ts';
import { loopbacksFor } from '../state/layout/loopbacks.ts';
import { UserError } from '../../base/user-error.ts';
import { machineAddresses } from '../state/layout/machine-addresses.ts';
import { renewedPair } from '../state/pki/renewed-pair.ts';
import { kubeletServerOf } from './kubelet-server-of.ts';
import { serviceProxyOf } from './node-service-proxy.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

/** For `kuorum shake`: a node that has room for all pods and runs them without delays. */
const instantNode = { capacity: { cpu: '1000', memory: '10Ti', pods: '250' }, adaptPod: withoutDelays };

/**
 * Returns the kubelet options of a node that uses the host network. Its pods are simulated, or run in an external CRI
 * runtime.
 */
async function simulatedNode(layout: Layout, node: NodePlace, settings: KubeletSettings, log: Log) {
  const { runtimeForNode } = await import('../processes/runtime/choose-runtime.ts');
  const runtime = await runtimeForNode(layout, node);
  if (runtime.endpoint === 'oci')
    throw new UserError('the check for real containers failed when this node was started; start it again');
  if (runtime.note !== undefined) log.warn({}, runtime.note);
  const own = runtime.endpoint.startsWith('unix:') ? machineAddresses(node.podCidr) : [];
  return {
    nodeIp: (own.length > 0 ? own : loopbacksFor(node.podCidr)).join(','),
    runtimeEndpoint: runtime.endpoint,
    simulationNote: runtime.note,
    clusterDns: settings.clusterDNS,
    ...(settings.clusterDomain !== '' && { clusterDomain: settings.clusterDomain }),
    dataDir: node.dir,
    ...(process.env['KUORUM_INSTANT_PODS'] === '1' && instantNode),
  };
}

/**
 * The standard kubelet port, which Prometheus expects. Only nodes with their own network namespace use it. Nodes on the
 * host network share their addresses, so each takes any free port.
 */
const kubeletPort = 10_250;
/** How long pods get to terminate when the node stops. It is shorter than the process's time limit to exit. */
const podsEndWithinMs = 5000;

/**
 * Returns the options of a node with real containers. Such a node has its own Linux namespaces, which are destroyed
 * when the node stops.
 */
const realNode = ({ config, pkiDir, runDir, dnsServiceAddresses }: Layout, { addresses, dir }: NodePlace) =>
  ({
    nodeIp: addresses.join(','),
    runtimeEndpoint: 'oci',
    podNetwork: 'current',
    clusterDns: dnsServiceAddresses,
    clusterDomain,
    podsEndWithinMs,
    // simulate pods with missing images, unless a registry has answered since the cluster's creation (ca.crt's mtime)
    ...(config.nodes.offline === 'simulate' && { simulatesOfflineSinceMs: statSync(join(pkiDir, 'ca.crt')).mtimeMs }),
    dataDir: '/var/lib/kubelet',
    nodeLogs: '/var/log',
    images: { holder: dir, pullsThrough: socketIn(runDir, 'images') },
  }) as const;

export interface StartedNode {
  readonly parts: readonly Part[];
  /** the maximum time that its pods may take to terminate */
  readonly podsEndMs: number;
}

/**
 * Starts a node's kubelet, and the networking for its pods, in this process. `inNode` is true if the process is in the
 * node's own namespaces.
 */
export async function startNode(layout: Layout, node: NodePlace, inNode: boolean, log: Log): Promise<StartedNode> {
  // import lazily, so that other processes do not load this code, which saves memory
  const { createKubeClient } = await import('../../client/kube-client.ts');
  const { ClientMetrics } = await import('../../client/client-metrics.ts');
  const { startKubelet } = await import('../../node/kubelet/kubelet.ts');
  const router = inNode ? [await routerOf(layout, node)] : [];
  const requests = new ClientMetrics();
  const client = createKubeClient({
    servers: [layout.balancerUrl, ...(inNode ? [] : layout.replicas.map((r) => r.apiUrl))],
    ...(await renewedPair(layout, node.name, log, 'ca')),
    userAgent: `kuorum-kubelet/${node.name}`,
    metrics: requests,
  });
  const server = await kubeletServerOf(layout, node.name, log);
  const configured = kubeletConfigurationOf(node);
  // register the node with its taints. `kuorum up` sets them too, but by then a pod may already be scheduled here
  const { taints } = marksOf(layout.config.nodes.groups, node.name);
  const settings = { ...configured, registerWithTaints: [...configured.registerWithTaints, ...taints] };
  const anyAddress = familiesOf(node.podCidr).includes('IPv6') ? '::' : '0.0.0.0';
  const proxy = inNode ? await serviceProxyOf(layout, node, log) : undefined;
  const own = layout.config.machines && ownMachine(layout.config.machines);
  const kubelet = await startKubelet({
    ...(inNode ? realNode(layout, node) : await simulatedNode(layout, node, settings, log)),
    client,
    requests,
    nodeName: node.name,
    podCidr: node.podCidr,
    sharedVolumesFolder: layout.volumesDir,
    sharedVolumesGroup: own && volumesGroupOf(own),
    labels: own && { [machineLabel]: own.name },
    settings,
    // four renewals in a grace period, as with Kubernetes' defaults
    leaseMs: Math.min(10_000, layout.config.timeouts.nodeGracePeriod / 4),
    statusUpdateMs: settings.nodeStatusUpdateFrequency,
    allowedUnsafeSysctls: settings.allowedUnsafeSysctls,
    waitsForCloud: layout.config.cloud !== 'local',
    server:
      server &&
      (inNode
        ? { ...server, address: anyAddress, port: kubeletPort }
        : { ...server, address: loopbacksFor(node.podCidr)[0] }),
    untilUnused: proxy?.untilUnused,
    log,
  });
  const parts = [
    ...router,
    ...(proxy === undefined ? [] : [proxy]),
    { name: 'client', stop: () => client.close() },
    { name: 'kubelet', stop: () => kubelet.stop() },
  ];
  return { parts, podsEndMs: shutdownMs(settings) };
}

/** Connects the node's network namespace, in which this process runs, to this machine's network. */
async function routerOf({ runDir, config }: Layout, { name }: NodePlace): Promise<Part> {
  const { startNodeRouter } = await import('../../node/router/node-router.ts');
  const router = await startNodeRouter({ runDir, name, apiPort: config.port });
  return { name: 'boundary', stop: () => router.stop() };
}
