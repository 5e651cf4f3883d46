/** Pure functions that decide which machine keeps running after a split brain, or if two machines share a key. */
import { isMajority, type Machine, type MachineTable } from '../state/config/machine-table.ts';

export interface RecoveryFacts {
  /** the time since another machine ran `kuorum recover` to continue alone */
  readonly recoveredAgoMs: number;
  /** the time since this machine last served requests while a remote replica was unreachable; Infinity if never */
  readonly servedAgoMs: number;
  readonly isServing: boolean;
  /** false if the recovery is reported by a worker (a machine without replicas), which has no right to stop others */
  readonly isFromReplica: boolean;
}

/**
 * Decides how to react to another machine's `kuorum recover`, which assumes that the majority is gone. If this machine
 * is serving, the assumption was wrong and the recovered side must stop (`overrule`). If this machine has served since
 * the recovery, or a worker sent the report, this machine waits. Otherwise its data is stale, so it stops.
 */
export function answerToRecovery(news: RecoveryFacts): 'overrule' | 'wait' | 'stop' {
  if (news.isServing) return 'overrule';
  return news.servedAgoMs < news.recoveredAgoMs || !news.isFromReplica ? 'wait' : 'stop';
}

/**
 * Checks the claim of `sender` that this machine was removed, or that the majority was lost. Returns true if we are
 * connected to a majority without the sender. The claim is then false, because that majority would have dropped us.
 */
export const isOutvoted = (table: MachineTable, sender: Machine, works: (machine: Machine) => boolean): boolean =>
  isMajority(table, (machine) => machine.key !== sender.key && works(machine));

export interface DuplicateKeyFacts {
  /** the uptimes of this machine's link process, and of the link process of the other machine with the same key */
  readonly ownAgeMs: number;
  readonly twinAgeMs: number;
  /** true if this machine is connected to at least one other machine of the cluster */
  readonly isAccepted: boolean;
}

/**
 * Called when another machine (the twin) has the same key. Returns true if this machine must stop, because it started
 * later than the twin or is connected to no other machine.
 */
export const yieldsToDuplicate = ({ ownAgeMs, twinAgeMs, isAccepted }: DuplicateKeyFacts): boolean =>
  !isAccepted || ownAgeMs < twinAgeMs;
