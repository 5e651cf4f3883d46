import { hostPort } from '../../base/net/host-port.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import { createLog, setStderrPath } from '../../base/log.ts';
import { isInstalled } from '../../base/system/programs.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import type { KubeClient } from '../../client/types.ts';
import { startClusterRouter } from '../../node/router/cluster-router.ts';
import { clusterDns } from '../../node/dns/cluster-dns.ts';
import { KnownNames } from '../../node/dns/known-names.ts';
import { HostPorts } from '../../node/ports/host-ports.ts';
import { routerName, clusterDomain } from '../state/layout/layout.ts';
import { latestLayout, loadState } from '../state/layout/state.ts';
import { relayMetrics } from './monitoring/relay-metrics.ts';
import { renewedPair } from '../state/pki/renewed-pair.ts';
import { startLogRotation } from './log-rotation.ts';
import { onceNftIsInstalled } from './once-nft-is-installed.ts';
import { logFileOf } from '../processes/processes.ts';
import { exitOnUncaughtError, runUntilSignal } from '../processes/lifecycle/process-life.ts';

/**
 * Runs the router process, which gives real (not simulated) pods access to the API, DNS and outside networks.
 * It runs in the outer network namespace, which all nodes route through.
 */
export async function runRouter(dataDir: string): Promise<void> {
  process.title = `kuorum ${routerName}`;
  const layout = loadState(dataDir);
  setStderrPath(logFileOf(layout, routerName));
  const log = createLog(routerName);
  exitOnUncaughtError(log);
  const clientOf = async (user: string, userAgent: string): Promise<KubeClient> =>
    createKubeClient({
      servers: layout.apiAddresses.map((address) => `https://${hostPort(address, layout.config.port)}`),
      ...(await renewedPair(layout, user, log, 'ca')),
      userAgent,
    });
  const client = await clientOf('kube-proxy', 'kuorum-dns');
  // use the controller manager's identity, because kube-proxy's user may not read pods
  const portsClient = await clientOf('controller-manager', 'kuorum-host-ports');
  const source = new KnownNames(client, log);
  const { podCidr, serviceCidr, nodeCidr } = layout.config.network;
  const router = await startClusterRouter({
    runDir: layout.runDir,
    apiAddresses: layout.apiAddresses,
    apiPort: layout.config.port,
    sharedPorts: layout.config.network.sharedPorts,
    apiServiceAddresses: layout.apiServiceAddresses,
    dnsServiceAddresses: layout.dnsServiceAddresses,
    clusterRanges: [podCidr, serviceCidr, nodeCidr].flatMap(familyItems),
    names: (outside) =>
      clusterDns({
        domain: clusterDomain,
        source,
        ready: () => source.ready(),
        outside,
        machineAddresses: layout.apiAddresses,
      }),
    log,
  });
  const { services } = source;
  const startAgain = (): void => void process.kill(process.pid, 'SIGTERM'); // the supervising shell restarts it
  const latest = latestLayout(layout);
  const hostPorts = new HostPorts({
    client: portsClient,
    services,
    socket: socketIn(layout.runDir, 'ports'),
    opensBalancers: () => latest().config.machines !== undefined,
    log,
  });
  const monitoring = await relayMetrics(layout, log);
  const parts = [
    monitoring,
    startLogRotation(layout, routerName, log),
    ...(isInstalled('iptables') ? [] : [onceNftIsInstalled(startAgain)]),
    { name: 'boundary', stop: () => router.stop() },
    { name: 'client', stop: () => client.close() },
    { name: 'client for ports', stop: () => portsClient.close() },
    { name: 'names', stop: () => source.stop() },
    { name: 'ports of this machine', stop: () => hostPorts.stop() },
  ];
  await runUntilSignal(parts, log);
}
