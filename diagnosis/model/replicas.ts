export interface ReplicaView {
  readonly name: string;
  /** healthy, degraded, unreachable, stopped or paused */
  readonly health: string;
  readonly role: string;
  readonly term: number | null;
  readonly revision: number | null;
  /** the number of writes that it has not applied yet; null if it does not answer */
  readonly lag: number | null;
  readonly memoryBytes: number;
  readonly storeBytes: number | null;
  /** true if the replica gets no messages from the other replicas */
  readonly isCutOff: boolean;
  /** set if the cluster runs on an external etcd, where one replica is enough */
  readonly hasNoMember?: true;
  /** set if it has no vote, and so does not count for the majority */
  readonly isLearner?: true;
  /** set if it is on another machine */
  readonly machine?: string | undefined;
  /** why the replica is not running, or the problems that it reports */
  readonly notes: readonly string[];
  /** the command that repairs its data or membership, if a restart would not help */
  readonly repair?: string;
}

export interface Election {
  readonly at: string;
  readonly term: number;
  /** '' if the leader was lost */
  readonly leader: string;
  readonly reason: string;
  readonly withoutLeaderMs: number;
}

export const replicaActions = ['kill', 'pause', 'resume', 'start', 'cut', 'join'] as const;
export type ReplicaAction = (typeof replicaActions)[number];

/** A stopped or paused process of this machine, with the nodes that it runs. */
export interface HaltedNodes {
  /** the name that `kuorum start` and `kuorum resume` take */
  readonly component: string;
  readonly state: 'paused' | 'stopped';
  readonly nodes: readonly string[];
}

export interface ReplicasView {
  readonly replicas: readonly ReplicaView[];
  readonly halted: readonly HaltedNodes[];
  /** the newest first */
  readonly elections: readonly Election[];
  /** the current leader (Lease holder) of the controllers and of the scheduler, keyed by component */
  readonly holders: Readonly<Record<string, string>>;
  /** the actions that the page offers as buttons in teaching mode; empty without --teach */
  readonly actions: readonly ReplicaAction[];
}

/** Returns how many more replicas may fail without stopping writes; negative if the majority is already lost. */
export function failuresLeft(replicas: readonly ReplicaView[]): number {
  if (replicas.some(({ hasNoMember }) => hasNoMember))
    return replicas.filter(({ health }) => health === 'healthy').length - 1;
  const voters = replicas.filter(({ isLearner }) => !isLearner);
  const majority = Math.floor(voters.length / 2) + 1;
  return voters.filter(({ term, isCutOff }) => term !== null && !isCutOff).length - majority;
}
