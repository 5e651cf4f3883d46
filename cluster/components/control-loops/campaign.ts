import { familyItems } from '../../../base/net/ip-block.ts';
import type { Log } from '../../../base/log.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { startLeaderElection, type LeaderElectionOptions } from '../../../client/leader-election.ts';
import type { LeaseWitness } from '../../../client/lease-witness.ts';
import type { EtcdMember } from '../../../store/etcd/member/member.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import { familiesOf, nodeBits } from '../../state/config/network-ranges.ts';
import type { Layout, ReplicaPlace } from '../../state/layout/layout.ts';
import { hasNodeNetwork } from '../../state/layout/node-network.ts';
import { schedulerFileOf } from '../../state/layout/scheduler-configuration.ts';
import { newIdentity } from './new-identity.ts';
import type { Part } from '../../processes/lifecycle/process-life.ts';
import { readPair, readPkiFile } from '../../state/pki/pem-files.ts';
import { pairPaths, renewedPair } from '../../state/pki/renewed-pair.ts';
import type { LoopMonitor } from './loop-monitor.ts';
import { leadInThread } from './lead-in-thread.ts';
import { witnessOf } from './replica-witness.ts';
import type { ControlLoopTask } from './task.ts';

/**
 * The duration written into the Lease. It is long to keep renewals rare, since each is a Raft write. Our replicas
 * detect a dead holder sooner (see `ReplicaWitness`); only candidates outside Kuorum wait this long.
 */
const writtenLeaseMs = 60_000;
/**
 * The leader election's client probes its API server after this long without data. Probes can be rare, because the
 * server is in the same process, and `ReplicaWitness` detects a failure sooner.
 */
const probeAfterSilenceMs = 30_000;

function electionTimes(
  leaseMs: number,
  hearsReplicas: boolean,
): Required<Pick<LeaderElectionOptions, 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs' | 'renewPeriodMs'>> {
  const leaseDurationMs = hearsReplicas ? Math.max(writtenLeaseMs, leaseMs) : leaseMs;
  return {
    leaseDurationMs,
    renewDeadlineMs: (leaseDurationMs * 2) / 3,
    retryPeriodMs: Math.round(leaseMs / 5),
    renewPeriodMs: leaseDurationMs / (hearsReplicas ? 2 : 5),
  };
}

function controllerSettings({ config, pkiDir }: Layout): ControlLoopTask['settings'] {
  const { timeouts, network, apiServer } = config;
  const clusterCidrs = familyItems(network.podCidr);
  const maskSizes = familiesOf(network.podCidr).map((family) => nodeBits[family]);
  return {
    // assign pod CIDRs only if upstream kubelets may join (`address` is set), because our own nodes already know theirs
    ...(apiServer.address !== '' && {
      nodeRanges: { clusterCidrs, maskSizes, serviceCidrs: familyItems(network.serviceCidr) },
    }),
    rootCa: readPkiFile(pkiDir, 'ca.crt'),
    clusterSigning: readPair(pkiDir, 'ca'),
    serviceAccountKey: readPkiFile(pkiDir, 'sa.key'),
    nodeMonitorGraceMs: timeouts.nodeGracePeriod,
    nodeMonitorPeriodMs: Math.min(5000, Math.ceil(timeouts.nodeGracePeriod / 4)),
  };
}

function cloudTask(layout: Layout): Pick<ControlLoopTask, 'cloud'> {
  const { name, cloud, port, network } = layout.config;
  if (cloud === 'external') return {};
  return {
    cloud: {
      clusterName: name,
      clusterCidr: network.podCidr,
      apiPort: port,
      ...(cloud !== 'local' && { provider: cloud }),
      ...(hasNodeNetwork(layout) && { portsSocket: socketIn(layout.runDir, 'ports') }),
    },
  };
}

/** The user's overrides for the controllers and the scheduler. */
export interface LoopSettings extends Pick<ControlLoopTask, 'controllers' | 'schedulerName' | 'schedulerFile'> {
  readonly controllerSettings?: ControlLoopTask['settings'];
}

interface Candidate {
  readonly loop: ControlLoopTask['loop'];
  /** the name of the loop's client certificate in the PKI folder */
  readonly user: 'controller-manager' | 'scheduler';
  readonly lease: string;
}

const candidates: readonly Candidate[] = [
  { loop: 'controllers', user: 'controller-manager', lease: 'kube-controller-manager' },
  { loop: 'scheduler', user: 'scheduler', lease: 'kube-scheduler' },
];

/**
 * Runs the leader election in the main thread, which stays responsive. While this replica holds the Lease, the control
 * loop runs in a worker thread. `servers` lists the API servers, the nearest first.
 */
async function campaign(
  { loop, user, lease }: Candidate,
  layout: Layout,
  replica: ReplicaPlace,
  servers: readonly string[],
  witness: LeaseWitness,
  monitor: LoopMonitor | undefined,
  { controllers, controllerSettings: changed, schedulerName, schedulerFile }: LoopSettings,
  log: Log,
): Promise<Part> {
  const userAgent = `kuorum-${user}/${replica.name}`;
  const client = createKubeClient({
    servers,
    ...(await renewedPair(layout, user, log, 'ca')),
    userAgent,
    probeAfterSilenceMs,
  });
  const times = electionTimes(layout.config.timeouts.lease, hasOwnStore(layout.config));
  const task: ControlLoopTask = {
    loop,
    component: replica.name,
    servers,
    certificate: pairPaths(layout, user, 'ca'),
    userAgent,
    ...(loop === 'controllers' && {
      controllers,
      settings: { ...controllerSettings(layout), ...changed },
      ...cloudTask(layout),
    }),
    ...(loop === 'scheduler' && { schedulerName, schedulerFile: schedulerFile ?? schedulerFileOf(layout) }),
  };
  const graceMs = Math.round(layout.config.timeouts.lease / 3);
  const elector = startLeaderElection(
    { client, namespace: 'kube-system', name: lease, identity: newIdentity(replica.name), ...times, witness, log },
    (signal) => leadInThread(task, signal, { graceMs, monitor, log }),
  );
  const stop = async (): Promise<void> => {
    await elector.stop();
    await client.close();
  };
  return { name: loop, stop };
}

/** Starts the replica's campaigns for the Leases of the controllers and the scheduler. */
export function startCampaigns(
  layout: Layout,
  replica: ReplicaPlace,
  servers: readonly string[],
  member: EtcdMember | undefined,
  log: Log,
  monitors: Partial<Readonly<Record<ControlLoopTask['loop'], LoopMonitor>>> = {},
  settings: LoopSettings = {},
): Promise<Part[]> {
  return Promise.all(
    candidates.map((candidate) => {
      const witness = witnessOf(layout, replica, member);
      const ownLog = log.child({ part: candidate.loop });
      return campaign(candidate, layout, replica, servers, witness, monitors[candidate.loop], settings, ownLog);
    }),
  );
}
