import { isWrite, isAnswered, type History, type MemberState } from './history.ts';
import type { Findings } from './report.ts';

export interface LivenessLimits {
  /** The maximum time from the end of the last fault to the next answered write, in the history's time unit. */
  readonly recoveryMax: number;
}

/** Checks that all members end at the same revision, and that those with equal compact revisions have equal hashes. */
export function checkConverged(members: readonly MemberState[], findings: Findings): void {
  const [first, ...others] = [...members].sort((a, b) => b.revision - a.revision);
  if (first === undefined) return;
  const name = ({ member, revision, hash }: MemberState): string => `${member}: revision ${revision}, hash ${hash}`;
  const behind = others.filter(({ revision }) => revision !== first.revision);
  if (behind.length > 0) {
    findings.add('Converged', `members did not reach the same revision: ${[first, ...behind].map(name).join('; ')}`);
  }
  for (const [i, a] of members.entries()) {
    for (const b of members.slice(i + 1)) {
      const comparable = a.revision === b.revision && a.compactRevision === b.compactRevision;
      if (comparable && a.hash !== b.hash) {
        findings.add('Converged', `members differ at the same revision: ${name(a)}; ${name(b)}`);
      }
    }
  }
}

/** Checks that the cluster works again soon after the last fault. */
export function checkLiveness(history: History, limits: LivenessLimits, findings: Findings): void {
  const { faultsEndedAt, operations, endedAt } = history;
  if (faultsEndedAt === undefined) return;
  const due = faultsEndedAt + limits.recoveryMax;
  if (endedAt !== undefined && endedAt < due) return; // the run was too short to decide

  const tried = operations.filter((operation) => operation.call >= faultsEndedAt && isWrite(operation.request));
  const done = tried.some((operation) => isAnswered(operation.outcome) && (operation.return ?? Infinity) <= due);
  if (tried.length > 0 && !done) {
    const text = `no write was answered between the end of the faults (${faultsEndedAt}) and ${due}; the first attempt:`;
    findings.addAbout('Live', text, tried[0]!);
  }
}
