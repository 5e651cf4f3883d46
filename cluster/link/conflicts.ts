/** Pure functions that decide who keeps running after a split brain, or when two machines have the same key. */
import { isMajority } from '../state/config/machine-table.ts';
import type { Machine, MachineTable } from '../state/config/machine-table.ts';

export interface RecoveryFacts {
  /** the time since another machine ran `kuorum recover` to continue alone */
  readonly recoveredAgoMs: number;
  /** the time since this machine last served requests without the recovered machine; Infinity if it never did */
  readonly servedAgoMs: number;
  readonly isServing: boolean;
  /** false if the recovery is reported by a worker (a machine without replicas), which may not stop other machines */
  readonly isFromReplica: boolean;
}

/**
 * Decides how to react to another machine's `kuorum recover`, which assumes that the majority is gone. If this machine
 * is serving, the assumption was wrong and the recovered side must stop (`overrule`). If this machine has served since
 * the recovery, or the report is from a worker, it waits. Otherwise it is outdated and stops.
 */
export function answerToRecovery(news: RecoveryFacts): 'overrule' | 'wait' | 'stop' {
  if (news.isServing) return 'overrule';
  return news.servedAgoMs < news.recoveredAgoMs || !news.isFromReplica ? 'wait' : 'stop';
}

/**
 * Called when `sender` tells this machine to stop. Returns true if a majority still works without the sender. In that
 * case the sender is wrong: after a real removal, the other machines would have disconnected from this machine.
 */
export const isOutvoted = (table: MachineTable, sender: Machine, works: (machine: Machine) => boolean): boolean =>
  isMajority(table, (machine) => machine.key !== sender.key && works(machine));

export interface DuplicateKeyFacts {
  /** the uptimes of this machine's link, and of the other link with the same key */
  readonly ownAgeMs: number;
  readonly twinAgeMs: number;
  /** true if any other machine accepts this one */
  readonly isAccepted: boolean;
}

/**
 * Decides between this machine and a twin with the same key. Returns true if this machine must stop, because it started
 * later than the twin or no other machine accepts it.
 */
export const yieldsToDuplicate = ({ ownAgeMs, twinAgeMs, isAccepted }: DuplicateKeyFacts): boolean =>
  !isAccepted || ownAgeMs < twinAgeMs;
