import { capitalized } from '../../base/text/capitalized.ts';
import { UserError } from '../../base/user-error.ts';
import { Cluster, refuseOtherCluster, type ClusterStatus, type ReplicaStatus } from '../../cluster/cluster.ts';
import { replicaActions } from '../../diagnosis/model/replicas.ts';
import type {
  Election,
  HaltedNodes,
  ReplicaAction,
  ReplicasView,
  ReplicaView,
} from '../../diagnosis/model/replicas.ts';
import type { ReplicaSource } from '../../dashboard/proxy/show-replicas.ts';

const electionsMax = 20;

function viewOf(replica: ReplicaStatus, newest: number, isCutOff: boolean): ReplicaView {
  const { name, health, role, term, revision, stopReason, problems, damage, residentBytes, dbSizeBytes } = replica;
  // `kuorum start` does not finish a membership change
  const repair = damage?.repair ?? (replica.change && 'kuorum up');
  return {
    name,
    health,
    role: role ?? '',
    term,
    revision,
    lag: revision === null ? null : newest - revision,
    memoryBytes: residentBytes,
    storeBytes: dbSizeBytes,
    isCutOff,
    notes: stopReason === null ? (damage ? [capitalized(damage.cause)] : problems) : [stopReason],
    ...(repair && { repair }),
  };
}

/** Merges the replicas' records of leader changes. Prefers the election winner's record: it knows the cause best. */
function electionsOf({ replicas }: ClusterStatus): Election[] {
  const byTerm = new Map<string, Election>();
  for (const { name, recentLeaderChanges } of replicas) {
    for (const change of recentLeaderChanges ?? []) {
      const id = `${change.term} ${change.leader}`;
      if (!byTerm.has(id) || change.leader === name) byTerm.set(id, change);
    }
  }
  return [...byTerm.values()].sort((a, b) => b.at.localeCompare(a.at, 'en') || b.term - a.term).slice(0, electionsMax);
}

function haltedOf({ nodes, fleet, machines = [] }: ClusterStatus): HaltedNodes[] {
  if (fleet?.state === 'stopped' || fleet?.state === 'paused')
    return [{ component: fleet.name, state: fleet.state, nodes: nodes.map(({ name }) => name) }];
  const elsewhere = machines.flatMap((machine) => (machine.state === 'this machine' ? [] : machine.nodes));
  return nodes.flatMap(({ name, state }) =>
    (state === 'stopped' || state === 'paused') && !elsewhere.includes(name)
      ? [{ component: name, state, nodes: [name] }]
      : [],
  );
}

/** Returns what the dashboard shows of the cluster's replicas, from the same source as `kuorum status`. */
export function replicasOf(
  status: ClusterStatus,
  actions: readonly ReplicaAction[],
  isCutOff: (replica: string) => boolean,
): ReplicasView {
  const newest = Math.max(0, ...status.replicas.map(({ revision }) => revision ?? 0));
  // a removed replica has not failed, and does not count for the majority
  const members = status.replicas.filter(({ isRemoved }) => !isRemoved);
  return {
    replicas: members.map((replica) => {
      const machine = status.machines?.find(({ replicas }) => replicas.includes(replica.name));
      return {
        ...viewOf(replica, newest, isCutOff(replica.name)),
        ...(machine && machine.state !== 'this machine' && { machine: machine.name }),
        ...((replica.isLearner ?? machine?.role === 'learner') && { isLearner: true }),
        ...(status.externalStore && { hasNoMember: true }),
      };
    }),
    halted: haltedOf(status),
    elections: electionsOf(status),
    holders: status.leaders ?? {},
    actions,
  };
}

/** `teaches` is the flag `--teach`. It lets the dashboard's user kill, pause and cut off replicas. */
export function clusterReplicas(dataDir: string, teaches: boolean): ReplicaSource {
  const actions: readonly ReplicaAction[] = teaches ? replicaActions : [];
  const open = (): Cluster => {
    const cluster = Cluster.open(dataDir); // `kuorum scale` may have changed the layout
    refuseOtherCluster(cluster.layout);
    return cluster;
  };
  return {
    async read() {
      const cluster = open();
      return replicasOf(await cluster.status(), actions, (name) => cluster.isCutOff(name));
    },
    async act(action, name) {
      const cluster = open();
      if (!actions.includes(action)) throw new UserError('start the dashboard with --teach to change replicas');
      if (!cluster.layout.replicas.some((replica) => replica.name === name))
        throw new UserError(`no replica "${name}"`);
      if (action === 'kill') await cluster.kill(name);
      else if (action === 'pause') await cluster.pause(name);
      else if (action === 'resume') await cluster.resume(name);
      else if (action === 'start') await cluster.startComponent(name);
      else if (action === 'cut') cluster.cutOff(name);
      else cluster.connect(name);
    },
  };
}
