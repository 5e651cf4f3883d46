import { gatesFrom } from '../../api/schema/features.ts';
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { startApiServer, type ApiServerOptions } from '../../apiserver/server.ts';
import { readRuntimeConfig } from '../../apiserver/registry/runtime-config.ts';
import { Egress } from '../../apiserver/egress/egress.ts';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import { InProcessPort } from '../../wire/grpc/in-process.ts';
import { grpcServerFrom } from '../../store/etcd/options/grpc-server-choice.ts';
import { type EtcdMember, startEtcdMember } from '../../store/etcd/member/member.ts';
import { readPkiFile } from '../state/pki/pem-files.ts';
import type { ComponentOptions, ComponentSettings } from './component-options.ts';
import { externalTls, hasOwnStore } from '../state/config/external-store.ts';
import { allReplicas, nodesElsewhere, type Layout, type ReplicaPlace } from '../state/layout/layout.ts';
import { loopbacksFor } from '../state/layout/loopbacks.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';
import { latestLayout } from '../state/layout/state.ts';
import { storeFlagsOf } from '../state/layout/store-flags.ts';
import { startCampaigns } from './control-loops/campaign.ts';
import { LoopMonitor } from './control-loops/loop-monitor.ts';
import { monitoringSocket } from '../state/layout/monitored-ports.ts';
import { serveMetrics } from './monitoring/serve-metrics.ts';
import { followCutOff } from '../processes/faults/cut-off.ts';
import { memberPlatformWithFaults } from '../../store/etcd/faults/fault-server.ts';
import { memberFolderFault, refuse } from '../state/folders/refuse-folder.ts';
import type { Identity } from '../../store/etcd/state-machine/identity.ts';
import { fenceRefusal } from '../members/recovery-fence.ts';
import { replicaRoles } from '../members/replica-roles.ts';
import { renewedPair, servingPair } from '../state/pki/renewed-pair.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

/** Returns all replicas with this one first, so that its clients try the local server first. */
const ownFirst = (layout: Layout, replica: ReplicaPlace): ReplicaPlace[] => [
  replica,
  ...allReplicas(layout).filter((other) => other.name !== replica.name),
];

/** Replicas join as learners, so six let a cluster grow from one replica to seven in one step. */
const maxLearners = 6;
/** Time for in-flight requests to finish: 1 s if the whole process stops, 10 s if only the API server stops. */
const stopGraceMs = 1000;
const handOverGraceMs = 10_000;

export interface ReplicaOptions extends ComponentSettings {
  readonly controllers?: ComponentOptions['controllers'] | undefined;
  /** if false, writes do not wait for the disk, so a power failure may lose acknowledged ones */
  readonly isDurable?: boolean;
  /** runs after the API server is ready and before the controllers start, so the server is still idle */
  readonly beforeControllers?: () => Promise<void>;
}

interface StartedReplica {
  readonly parts: Part[];
  /** stops the controllers and the API server, so clients move to other replicas. The store member keeps running */
  readonly endClients: () => Promise<void>;
}

interface OwnMember {
  readonly member: EtcdMember;
  /** the member's client port, for the API server in this process */
  readonly port: InProcessPort;
}

async function startMember(
  layout: Layout,
  replica: ReplicaPlace,
  { isDurable = true }: ReplicaOptions,
  log: Log,
): Promise<OwnMember> {
  const { timeouts, store } = layout.config;
  const tls = await renewedPair(layout, `${replica.name}-etcd`, log.child({ part: 'store' }), 'etcd-ca');
  const platform = await memberPlatformWithFaults(() => replica.dir, log, followCutOff(layout, replica.name));
  const options = {
    ...storeFlagsOf(layout, replica),
    dataDir: replica.dir,
    listenClientUrls: [replica.clientUrl],
    advertiseClientUrls: [replica.clientUrl],
    listenPeerUrls: [replica.peerUrl],
    initialClusterState: replicaRoles(layout)[replica.name] === 'joins' ? ('vacant' as const) : ('new' as const),
    refusalOf: (identity: Identity) => fenceRefusal(layout, identity),
    maxLearners,
    heartbeatMs: timeouts.heartbeat,
    electionMs: timeouts.election,
    snapshotCount: store.snapshotCount,
    catchUpEntries: store.catchUpEntries,
    ...(hasNodeNetwork(layout) && {
      listenMetricsUrls: [`unix://${monitoringSocket(layout, replica, 'kube-etcd')}`],
    }),
    grpcServer: grpcServerFrom(process.env),
    clientTls: tls,
    peerTls: tls,
    // if a user enables etcd authentication, the store identifies the API server by its certificate's common name
    auth: { trustCommonName: true },
    unsafeNoFsync: !isDurable,
    log: log.child({ part: 'store' }),
  };
  const port = new InProcessPort((serving) => platform.serve(serving));
  const member = await startEtcdMember(options, { ...platform, serve: (serving) => port.serve(serving) });
  return { member, port };
}

/** Starts the controllers once this process' API server is up. An earlier start would only slow the server down. */
function controllersAfter(started: Promise<void>, start: () => Promise<Part[]>): Part {
  let starting: Promise<Part[]> | undefined;
  let stopped = false;
  const failed = new Promise<Error>((fail) => {
    started.then(() => (starting = stopped ? undefined : start())).catch(fail);
  });
  const stop = async (): Promise<void> => {
    if (stopped) return;
    stopped = true;
    const parts = (await starting?.catch(() => [])) ?? [];
    await Promise.all(parts.map((part) => part.stop()));
  };
  return { name: 'controllers and scheduler', stop, failed };
}

/**
 * Returns the front proxy's settings. Empty if the cluster is from an older version and lacks the certificate, which
 * the next `kuorum up` adds.
 */
async function frontProxyOf(
  layout: Layout,
  log: Log,
): Promise<Pick<ApiServerOptions, 'requestHeader' | 'proxyClient'>> {
  if (!existsSync(join(layout.pkiDir, 'front-proxy-ca.crt'))) return {};
  return {
    proxyClient: await renewedPair(layout, 'front-proxy-client', log),
    requestHeader: {
      clientCa: readPkiFile(layout.pkiDir, 'front-proxy-ca.crt'),
      allowedNames: ['front-proxy-client'],
      usernameHeaders: ['X-Remote-User'],
      uidHeaders: ['X-Remote-Uid'],
      groupHeaders: ['X-Remote-Group'],
      extraHeaderPrefixes: ['X-Remote-Extra-'],
    },
  };
}

/**
 * Returns the settings for calling kubelets. Empty if the cluster is from an older version, whose kubelets listened on
 * no port.
 */
export async function kubeletClientOf(
  layout: Layout,
  log: Log,
  fromFlags: ApiServerOptions['kubeletClient'],
): Promise<Pick<ApiServerOptions, 'kubeletClient'>> {
  if (!existsSync(join(layout.pkiDir, 'apiserver-kubelet-client.crt'))) return {};
  const latest = latestLayout(layout);
  const loopbackOf = (node: string): string | undefined => {
    const place = latest().nodes.find(({ name }) => name === node);
    return place && loopbacksFor(place.podCidr)[0];
  };
  return {
    kubeletClient: {
      ...(await renewedPair(layout, 'apiserver-kubelet-client', log, 'ca')),
      preferredAddressTypes: ['InternalIP', 'ExternalIP', 'Hostname'],
      ...fromFlags,
      hosts: hasNodeNetwork(layout)
        ? // a simulated node of another machine reports a loopback address, so take the node's address from the layout
          { get: (node) => nodesElsewhere(latest()).find(({ name }) => name === node)?.addresses[0] }
        : // nodes that share the host's network report the host's address, but their kubelets listen on loopback only
          { get: loopbackOf },
    },
  };
}

/**
 * Returns the API server's network settings. Nodes with real containers are in a separate network, and the balancer
 * forwards between it and this machine's network. Pods reach the API servers at one shared address. The API servers
 * reach nodes, pods and Services through a proxy.
 */
function networkOf(
  layout: Layout,
): Pick<ApiServerOptions, 'egress' | 'advertiseAddress' | 'advertisePort' | 'bootstrapTokens'> {
  const { apiServer, port } = layout.config;
  // with an address, upstream kubelets may join by bootstrap token. Their pods reach the balancer at that address
  if (apiServer.address !== '')
    return { advertiseAddress: apiServer.address, advertisePort: port, bootstrapTokens: true };
  if (!hasNodeNetwork(layout)) return {};
  const proxy = { socketPath: socketIn(layout.runDir, 'cluster'), isLocal: true };
  return {
    // the egress type `controlplane` needs the proxy too, because a webhook's URL may point to a pod
    egress: new Egress({ cluster: proxy, controlplane: proxy }),
    advertiseAddress: layout.apiAddresses[0],
    advertisePort: layout.config.port,
  };
}

/** Lets the API server call the member in its own process directly, as the user named in `certificate`. */
function ownMemberOf(port: InProcessPort, certificate: string): Pick<ApiServerOptions, 'ownMember'> {
  if (!port.isOpen) return {}; // the member uses a non-default gRPC server, without in-process calls
  const commonName = /^CN=(.*)$/m.exec(new X509Certificate(certificate).subject)?.[1];
  return { ownMember: () => port.connect({ peer: 'API server of this process', commonName }) };
}

interface Store {
  /** absent if the cluster uses an external etcd */
  readonly member?: EtcdMember;
  readonly access: Pick<ApiServerOptions, 'etcdServers' | 'currentEtcdServers' | 'etcdTls' | 'ownMember'>;
}

/** Starts the replica's member, unless the cluster runs on an external etcd. */
async function storeOf(layout: Layout, replica: ReplicaPlace, options: ReplicaOptions, log: Log): Promise<Store> {
  const { config } = layout;
  if (!hasOwnStore(config)) return { access: { etcdServers: config.store.endpoints, etcdTls: externalTls(config) } };
  refuse(memberFolderFault(replica.dir, storeFlagsOf(layout, replica)));
  const etcdTls = await renewedPair(layout, 'apiserver-etcd-client', log.child({ part: 'apiserver' }), 'etcd-ca');
  const { member, port } = await startMember(layout, replica, options, log);
  const latest = latestLayout(layout);
  const access = {
    etcdServers: ownFirst(layout, replica).map((r) => r.clientUrl),
    currentEtcdServers: () => allReplicas(latest()).map((r) => r.clientUrl),
    etcdTls,
    ...ownMemberOf(port, etcdTls.cert),
  };
  return { member, access };
}

/**
 * Starts a whole replica in this process: the store member and the API server. The controllers and the scheduler run in
 * threads while the replica holds their Leases. The parts communicate just as separate processes would.
 */
export async function startReplica(
  layout: Layout,
  replica: ReplicaPlace,
  log: Log,
  options: ReplicaOptions = {},
): Promise<StartedReplica> {
  const serverLog = log.child({ part: 'apiserver' });
  const { member, access } = await storeOf(layout, replica, options, log);
  const parts: Part[] = member ? [{ name: 'store member', stop: () => member.stop(), failed: member.failed }] : [];
  // a replica that is being removed runs only its store member, because the removal may need that member's vote
  if (member && replicaRoles(layout)[replica.name] === 'leaves') return { parts, endClients: () => Promise.resolve() };
  const server = await startApiServer({
    ...access,
    securePort: replica.apiPort,
    tls: await servingPair(layout, 'apiserver', serverLog),
    clientCa: readPkiFile(layout.pkiDir, 'ca.crt'),
    ...(await frontProxyOf(layout, serverLog)),
    serviceClusterIpRange: layout.config.network.serviceCidr,
    podCidr: layout.config.network.podCidr,
    ...networkOf(layout),
    serviceAccounts: { signingKey: readPkiFile(layout.pkiDir, 'sa.key'), extends: true },
    // without controllers, namespaces have no service accounts, and this admission plugin would refuse all pods
    ...(options.controllers === false && { admission: { disable: ['ServiceAccount'] } }),
    featureGates: gatesFrom(layout.config.apiServer.featureGates),
    runtimeConfig: readRuntimeConfig(layout.config.apiServer.runtimeConfig),
    log: serverLog,
    ...options.apiServer,
    ...(await kubeletClientOf(layout, serverLog, options.apiServer?.kubeletClient)),
  });
  const ready = server.started.then(options.beforeControllers);
  parts.push({ name: 'API server', stop: () => server.stop(stopGraceMs), ready });
  const monitors = {
    controllers: new LoopMonitor('kube-controller-manager', systemClock),
    scheduler: new LoopMonitor('kube-scheduler', systemClock),
  };
  if (hasNodeNetwork(layout)) parts.push(await serveMetrics(layout, replica, monitors, log.child({ part: 'metrics' })));
  const apiUrls = ownFirst(layout, replica).map((r) => r.apiUrl);
  const start = (): Promise<Part[]> => startCampaigns(layout, replica, apiUrls, member, log, monitors, options.loops);
  const controllers = options.controllers === false ? undefined : controllersAfter(ready, start);
  const endClients = async (): Promise<void> => {
    await controllers?.stop();
    await server.stop(handOverGraceMs);
  };
  return { parts: controllers ? [...parts, controllers] : parts, endClients };
}
