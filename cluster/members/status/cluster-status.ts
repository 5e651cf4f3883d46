import { existsSync } from 'node:fs';
import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import type { Lease } from '../../../api/types/coordination-v1.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import { leases, nodes } from '../../../client/resources.ts';
import type { StalledLoop } from '../../../client/stalled-loop.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { MemberDescription } from '../../../store/etcd/services/describe.ts';
import { serviceUrlOf } from '../../balancer/names/names-port.ts';
import { apiReadiness, askTimeoutMs, cannotReadStore } from './api-readiness.ts';
import { etcdProblems } from './ask-etcd.ts';
import { describeMember, problemsOf } from './describe.ts';
import { fleetNodeState } from '../../processes/fleet.ts';
import { abandonedLease } from './stalled-loops.ts';
import { everyPlace, routerName, fleetName } from '../../state/layout/layout.ts';
import type { Layout, NodePlace, ReplicaPlace } from '../../state/layout/layout.ts';
import { residentBytesOf } from '../../../base/system/process-table.ts';
import { imagesFolder } from '../../../node/images/images-folder.ts';
import { pullsUnderWay, type PullProgress } from '../../../node/images/pull-progress.ts';
import { nodeNoteOf } from '../../../node/kubelet/node/node-notes.ts';
import { runtimeNoteOf } from '../../processes/runtime/choose-runtime.ts';
import { systemClock } from '../../../base/clock.ts';
import { damageToHeal, healingsOf, isRejoining, type Healing } from '../damage.ts';
import { unfinishedText } from '../changes/unfinished-work.ts';
import { damageOf } from '../lost-replicas.ts';
import { removedReason, replicaRoles } from '../replica-roles.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import { withAdminClient } from '../../state/pki/admin-client.ts';
import { hasRouter } from '../../processes/own-components.ts';
import { otherClusterOnPorts } from '../../processes/ports.ts';
import { hasNoClients, isStopping, stateOf, stopReasonOf, type RunState } from '../../processes/processes.ts';

/**
 * The output of `kuorum status -o json`, which docs/reference/cli.md describes. Later versions may add fields, but
 * never change or remove any. Sizes are in bytes, and times in RFC 3339.
 */
export interface ClusterStatus {
  readonly name: string;
  readonly dataDir: string;
  readonly kubeconfig: string;
  readonly server: string;
  /** the URL pattern at which Services are reachable by name; null before the balancer's first start */
  readonly serviceUrl: string | null;
  /** the URLs of `store.endpoints`; absent if the cluster has its own store */
  readonly externalStore?: readonly string[];
  /** describes a restore or recovery that has not finished; absent if there is none */
  readonly unfinished?: string;
  readonly front: ProcessStatus;
  /** the process that connects real pods with the API, DNS and outside networks */
  readonly boundary?: ProcessStatus;
  readonly replicas: readonly ReplicaStatus[];
  readonly nodes: readonly NodeStatus[];
  /** the process that runs all nodes, if they share one */
  readonly fleet?: ProcessStatus;
  /** the holder of each controller's Lease, or '' if there is none; null if the API does not answer */
  readonly leaders: Readonly<Record<string, string>> | null;
  /** the control loops that cannot run, because their Lease is abandoned; absent if there are none */
  readonly stalled?: readonly StalledLoop[];
  readonly lastLeaderChange: LeaderChange | null;
  /** the image pulls in progress for this user's clusters */
  readonly pulls: readonly PullProgress[];
  /**
   * the process that connects this machine with the others.
   * This field and the next four are absent for a cluster of one machine
   */
  readonly link?: ProcessStatus;
  readonly machines?: readonly MachineStatus[];
  /** describes which machine failures the cluster can currently survive */
  readonly losses?: string;
  /** true if this machine was removed or split off, and must stay down; `losses` then says why */
  readonly isRemoved?: boolean;
  /** differences between the machines, and other problems that concern several of them */
  readonly warnings?: readonly string[];
}

export interface MachineStatus {
  readonly name: string;
  readonly state: 'this machine' | 'connected' | 'unreachable' | 'not asked';
  /** why the machine did not answer; null if it answered */
  readonly problem: string | null;
  /** null if the machine does not answer, or runs an older version */
  readonly version: string | null;
  readonly role: 'voter' | 'learner' | 'worker';
  /** each as host:port */
  readonly addresses: readonly string[];
  readonly replicas: readonly string[];
  readonly nodes: readonly string[];
}

export interface ProcessStatus {
  readonly name: string;
  /** why the process has stopped; null if it is running */
  readonly stopReason: string | null;
  /** `unknown` if its machine gave no answer */
  readonly state: RunState | 'unknown';
  /** true if a command has begun to stop the process, and it has not exited yet; absent otherwise */
  readonly isStopping?: true;
  readonly pid: number | null;
  readonly residentBytes: number;
}

export interface LeaderChange {
  readonly at: string;
  readonly term: number;
  /** '' if the leader was lost */
  readonly leader: string;
  readonly reason: string;
  /** how long there was no leader before this change, as seen by the replica that reports it */
  readonly withoutLeaderMs: number;
}

export interface ReplicaStatus extends ProcessStatus {
  /** 'healthy' if member and API server answer and are ready */
  readonly health: 'healthy' | 'degraded' | 'unreachable' | 'stopped' | 'paused';
  readonly problems: readonly string[];
  readonly apiReady: boolean;
  /**
   * the latest healing, which replaces a store member whose data is damaged. Null if there was none, or if it ended
   * over a day ago and the damaged data has been deleted
   */
  readonly healing: HealingStatus | null;
  /**
   * the data damage that keeps the replica from starting or from following the leader, or null. `repair` is the command
   * that fixes the damage, or null if the replica heals automatically
   */
  readonly damage: { readonly cause: string; readonly repair: string | null } | null;
  /** its membership change, if one is under way or was interrupted; absent otherwise */
  readonly change?: 'joins' | 'leaves';
  /** true if it is stopped because `kuorum member remove` has removed it; absent otherwise */
  readonly isRemoved?: true;
  /** true if its member has no vote yet; absent if the member does not answer */
  readonly isLearner?: boolean;
  /** this and the following fields are null if the member does not answer */
  readonly role: string | null;
  readonly term: number | null;
  readonly revision: number | null;
  readonly appliedIndex: number | null;
  readonly dbSizeBytes: number | null;
  readonly hash: number | null;
  readonly lastLeaderChange: LeaderChange | null;
  /** the last few leader changes that the member has seen, the oldest first; null if the member does not answer */
  readonly recentLeaderChanges: readonly LeaderChange[] | null;
}

/** `waiting`: the replica is damaged, but its member cannot be replaced until the other replicas are healthy. */
export type HealingStatus = Healing | { readonly state: 'waiting'; readonly cause: string };

export interface NodeStatus extends ProcessStatus {
  /** the Ready condition: True, False or Unknown; null if the API does not answer or has no such node */
  readonly ready: string | null;
  readonly runtime: string | null;
  /**
   * why the node has fallen back to simulated containers, or which features its real containers lack; null if neither
   * applies
   */
  readonly runtimeNote: string | null;
}

export function processStatus(layout: Layout, name: string): ProcessStatus {
  const { state, pid } = stateOf(layout, name);
  return {
    name,
    state,
    ...(isStopping(layout, name) && { isStopping: true }),
    stopReason: stopReasonOf(layout, name) ?? null,
    pid: pid ?? null,
    residentBytes: pid === undefined ? 0 : residentBytesOf(pid),
  };
}

function healthOf(state: ProcessStatus['state'], answers: boolean, problems: string[]): ReplicaStatus['health'] {
  if (state === 'stopped' || state === 'paused') return state;
  if (!answers) return 'unreachable';
  return problems.length === 0 ? 'healthy' : 'degraded';
}

const healedShownMs = 86_400_000;

function healingOf(layout: Layout, replica: string): HealingStatus | null {
  const cause = damageToHeal(layout, replica);
  if (cause !== undefined) return { state: 'waiting', cause };
  const healing = healingsOf(layout)[replica];
  if (healing === undefined) return null;
  if (healing.state === 'joining') return isRejoining(layout, replica) ? healing : null;
  if (healing.oldData !== null && existsSync(healing.oldData)) return healing;
  return systemClock.nowMs() - Date.parse(healing.at) < healedShownMs ? { ...healing, oldData: null } : null;
}

/**
 * Reports a member that is missing from the leader's member list, and so never hears from the leader. This happens if a
 * majority of the replicas is restored from copies that were made before the member joined.
 */
async function unknownToLeader(layout: Layout, name: string, own: MemberDescription): Promise<ReplicaStatus['damage']> {
  const leader = own.leader === '' ? await leadingMember(layout) : undefined;
  if (leader === undefined || leader.members.some(({ id }) => id === own.id)) return null;
  return {
    cause:
      'the leader does not know its member. If the other replicas come from older copies, only its folder has the later writes, so copy that first',
    repair: `kuorum replace ${name}`,
  };
}

const restoredAdvice = 'If etcd was restored to older data, run `kuorum down` and `kuorum up`';

const endedApiText =
  'API server: stopped by a command, such as `kuorum upgrade`. If that command was interrupted, run it again';

export async function replicaStatus(layout: Layout, replica: ReplicaPlace): Promise<ReplicaStatus> {
  const process = processStatus(layout, replica.name);
  const problems: string[] = [];
  const isOwn = hasOwnStore(layout.config);
  let member: MemberDescription | undefined;
  if (process.state === 'running') {
    const [description, ofEtcd, apiProblem] = await Promise.all([
      isOwn ? describeMember(layout, replica, askTimeoutMs).catch((error: Error) => error) : undefined,
      isOwn ? [] : etcdProblems(layout.config, askTimeoutMs),
      hasNoClients(layout, replica.name)
        ? endedApiText
        : apiReadiness(layout, replica.apiPort).catch((error: Error) => `API server: ${error.message}`),
    ]);
    problems.push(...ofEtcd);
    if (description instanceof Error) problems.push(`store member: ${description.message}`);
    else if (description !== undefined) {
      member = description;
      problems.push(...problemsOf(description));
    }
    const maybeRestored = !isOwn && ofEtcd.length === 0 && apiProblem?.endsWith(cannotReadStore) === true;
    if (apiProblem !== undefined) problems.push(maybeRestored ? `${apiProblem}. ${restoredAdvice}` : apiProblem);
  }
  const nameOf = (id: string): string => member?.members.find((m) => m.id === id)?.name ?? id;
  const named = (change: LeaderChange): LeaderChange => ({ ...change, leader: nameOf(change.leader) });
  const change = member?.lastLeaderChange;
  const role = replicaRoles(layout)[replica.name];
  const unknown = member && role === undefined ? await unknownToLeader(layout, replica.name, member) : null;
  return {
    ...process,
    ...(role === 'removed' && process.state === 'stopped' && { stopReason: removedReason, isRemoved: true }),
    health: healthOf(process.state, member !== undefined || !isOwn, problems),
    problems,
    apiReady: process.state === 'running' && !problems.some((p) => p.startsWith('API server')),
    healing: healingOf(layout, replica.name),
    damage: process.state === 'stopped' && !unfinishedText(layout) ? damageOf(layout, replica.name) : unknown,
    ...((role === 'joins' || role === 'leaves') && { change: role }),
    ...(member && { isLearner: member.members.some(({ id, learner }) => id === member.id && learner) }),
    role: member?.role ?? null,
    term: member?.term ?? null,
    revision: member?.revision ?? null,
    appliedIndex: member?.appliedIndex ?? null,
    dbSizeBytes: member?.dbSizeBytes ?? null,
    hash: member?.hash ?? null,
    lastLeaderChange: change ? named(change) : null,
    recentLeaderChanges: member?.recentLeaderChanges.map(named) ?? null,
  };
}

const leaderElections = ['kube-controller-manager', 'kube-scheduler'];

interface ApiView {
  readonly nodes: readonly Node[];
  readonly leaders: Record<string, string>;
  readonly stalled: readonly StalledLoop[];
}

async function askApi(client: KubeClient, layout: Layout): Promise<ApiView> {
  const signal = timeoutSignal(askTimeoutMs);
  const [nodeList, leaseList] = await Promise.all([
    client.resource<Node>(nodes).list({ signal, resourceVersion: '0' }),
    client.resource<Lease>(leases).list({ namespace: 'kube-system', signal }),
  ]);
  const holderOf = (name: string): string =>
    leaseList.items.find((lease) => lease.metadata?.name === name)?.spec?.holderIdentity ?? '';
  const replicas = everyPlace(layout).map(({ name }) => name);
  return {
    nodes: nodeList.items,
    stalled: leaseList.items
      .filter(({ metadata }) => leaderElections.includes(metadata?.name ?? ''))
      .flatMap((lease) => abandonedLease(lease, replicas, systemClock.nowMs())),
    leaders: Object.fromEntries(leaderElections.map((name) => [name, holderOf(name)])),
  };
}

/** Returns the Nodes and the holders of the controllers' Leases, or undefined if no API server answers in time. */
export async function apiView(layout: Layout): Promise<ApiView | undefined> {
  if (otherClusterOnPorts(layout) !== undefined) return undefined;
  // also fails if a certificate is missing
  const view = withAdminClient(layout, [layout.balancerUrl], 'kuorum-status', (client) => askApi(client, layout));
  return view.catch(() => undefined);
}

/** Returns the leader change with the highest term. Prefers the new leader's report, which says why it campaigned. */
export function lastChangeOf(replicas: readonly ReplicaStatus[]): LeaderChange | null {
  const changes = replicas.flatMap((replica) => {
    const change = replica.lastLeaderChange;
    return change ? [{ change, firstHand: change.leader === replica.name ? 1 : 0 }] : [];
  });
  return changes.sort((a, b) => b.change.term - a.change.term || b.firstHand - a.firstHand)[0]?.change ?? null;
}

export const reportOf = (node: Node | undefined): Pick<NodeStatus, 'ready' | 'runtime'> => ({
  ready: conditionOf(node, 'Ready')?.status ?? null,
  runtime: node?.status?.nodeInfo?.containerRuntimeVersion ?? null,
});

/** Returns the status of the nodes in the fleet: simulated nodes that all share one process. */
function fleetStatus(layout: Layout, view: ApiView | undefined): NodeStatus[] {
  const known = new Map(view?.nodes.map((node) => [node.metadata?.name, node]));
  const stateOfNode = fleetNodeState(layout);
  return layout.fleet.map(({ name }) => ({
    name,
    state: stateOfNode(name),
    stopReason: null,
    pid: null,
    residentBytes: 0,
    ...reportOf(known.get(name)),
    runtimeNote: null,
  }));
}

function noteOf(place: NodePlace, node: Node | undefined): string | null {
  // a node that falls back to simulated containers also reports why in its Node object
  const notes = new Set([runtimeNoteOf(place), node && nodeNoteOf(node)].filter((note) => note !== undefined));
  return notes.size > 0 ? [...notes].join('; ') : null;
}

/** Returns a node's status. `node` is its Node object, if the API has returned one. */
export function nodeStatus(layout: Layout, place: NodePlace, node: Node | undefined): NodeStatus {
  const process = processStatus(layout, place.name);
  return { ...process, ...reportOf(node), runtimeNote: process.state === 'stopped' ? null : noteOf(place, node) };
}

/** Returns the status of this machine's components. */
export async function clusterStatus(layout: Layout, viewing = apiView(layout)): Promise<ClusterStatus> {
  const [replicas, view, pulls] = await Promise.all([
    Promise.all(layout.replicas.map((replica) => replicaStatus(layout, replica))),
    viewing,
    pullsUnderWay(imagesFolder()),
  ]);
  const unfinished = unfinishedText(layout);
  return {
    name: layout.config.name,
    dataDir: layout.dataDir,
    kubeconfig: layout.kubeconfig,
    server: layout.balancerUrl,
    serviceUrl: serviceUrlOf(layout) ?? null,
    ...(!hasOwnStore(layout.config) && { externalStore: layout.config.store.endpoints }),
    ...(unfinished && { unfinished }),
    front: processStatus(layout, 'front'),
    ...(hasRouter(layout) && { boundary: processStatus(layout, routerName) }),
    replicas,
    ...(layout.fleet.length > 0 && { fleet: processStatus(layout, fleetName) }),
    nodes:
      layout.fleet.length > 0
        ? fleetStatus(layout, view)
        : layout.nodes.map((place) =>
            nodeStatus(
              layout,
              place,
              view?.nodes.find((n) => n.metadata?.name === place.name),
            ),
          ),
    leaders: view?.leaders ?? null,
    ...(view !== undefined && view.stalled.length > 0 && { stalled: view.stalled }),
    lastLeaderChange: lastChangeOf(replicas),
    pulls,
  };
}

/** If several members claim to lead, the highest term wins. */
async function leadingMember(layout: Layout): Promise<MemberDescription | undefined> {
  const running = layout.replicas.filter(({ name }) => stateOf(layout, name).state === 'running');
  const members = await Promise.all(
    running.map((replica) =>
      describeMember(layout, replica, askTimeoutMs).then(
        (member) => ({ ...member, name: replica.name }),
        () => undefined,
      ),
    ),
  );
  return members.flatMap((member) => (member?.role === 'leader' ? member : [])).sort((a, b) => b.term - a.term)[0];
}

export const findLeader = async (layout: Layout): Promise<string | undefined> => (await leadingMember(layout))?.name;
