import type { LeaseWitness } from '../../../client/lease-witness.ts';
import type { EtcdMember } from '../../../store/etcd/member/member.ts';
import { type Layout, type ReplicaPlace, everyPlace } from '../../state/layout/layout.ts';
import { latestLayout } from '../../state/layout/state.ts';
import { machineWith } from '../../processes/other-machines.ts';
import { isKnownToBe } from '../../processes/processes.ts';

/** The fraction of a Lease's duration after which a disconnected holder is assumed to have stopped working. */
const silentShare = 0.7;
/**
 * A Lease holder counts as gone only after at least this many election timeouts without a message. After a change of
 * the store's leader, it can take this long until the new leader has heard from the other members.
 */
const silentElections = 3;

export interface WitnessOptions {
  /** this replica's name */
  readonly own: string;
  readonly replicas: readonly string[];
  readonly silentMsMax: number;
  readonly member: Pick<EtcdMember, 'linkTo'> & {
    /** returns the store's leader according to this replica, or '' */
    readonly leader: () => string;
  };
  /** returns true if the replica's process has ended, according to the operating system */
  readonly hasEnded: (replica: string) => boolean;
}

/**
 * Detects whether the holders of Leases are still alive.
 * It uses two sources: the heartbeats that the store's members exchange even when idle, and the operating system's
 * list of running processes.
 */
export class ReplicaWitness implements LeaseWitness {
  readonly #options: WitnessOptions;
  #hadLeader = true;

  constructor(options: WitnessOptions) {
    this.#options = options;
  }

  isGone(holder: string): boolean {
    const { own, replicas, silentMsMax, member, hasEnded } = this.#options;
    const name = holder.slice(0, holder.lastIndexOf('_'));
    if (name === own) return true; // the holder was an earlier process of this replica
    if (!replicas.includes(name)) return false;
    const { isUp, silentMs = 0 } = member.linkTo(name);
    return silentMs >= silentMsMax || (!isUp && hasEnded(name));
  }

  /** True if this replica saw no store leader at two checks in a row. A normal election ends before the next check. */
  isCutOff(): boolean {
    const hasLeader = this.#options.member.leader() !== '';
    const isCutOff = !hasLeader && !this.#hadLeader;
    this.#hadLeader = hasLeader;
    return isCutOff;
  }
}

/** On an external etcd, a replica has no member, and relies on the operating system alone. */
const noMember: WitnessOptions['member'] = { leader: () => 'etcd', linkTo: () => ({ isUp: false, silentMs: 0 }) };

export function witnessOf(layout: Layout, replica: ReplicaPlace, member: EtcdMember | undefined): ReplicaWitness {
  const { lease, election } = layout.config.timeouts;
  const latest = latestLayout(layout);
  return new ReplicaWitness({
    own: replica.name,
    replicas: everyPlace(layout).map(({ name }) => name),
    silentMsMax: Math.max(lease * silentShare, election * silentElections),
    member: member ? { leader: () => member.status().leader, linkTo: (name) => member.linkTo(name) } : noMember,
    // we cannot see the processes of another machine, so only missing heartbeats show that a replica there has died
    hasEnded: (name) => machineWith(latest(), name) === undefined && isKnownToBe(layout, name, 'stopped'),
  });
}
