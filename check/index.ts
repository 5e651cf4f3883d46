/** Runs all checks on a client history. The same history always gives the same report. */
import { ByRevision } from './linearizability/by-revision.ts';
import { checkConverged, checkLiveness, type LivenessLimits } from './converged.ts';
import { describeModelOperation, EtcdModel, stateAfter, timedOperations } from './linearizability/etcd-model.ts';
import type { History } from './history.ts';
import { checkLeaseLives } from './leases/lease-lives.ts';
import { LeaseTimes } from './lease-times.ts';
import { checkLinearizability } from './linearizability/linearizability.ts';
import { checkLocks } from './leases/locks.ts';
import { Findings, type Violation } from './report.ts';
import { Refusals } from './refusals.ts';
import { checkSerializable } from './linearizability/serializable.ts';
import { sightingsIn } from './sightings.ts';
import { Timeline } from './timeline.ts';
import { checkWatches } from './watches/watch.ts';

export type { History, Operation, RevisionRecord, Watch, WatchResponse } from './history.ts';
export type { Violation } from './report.ts';

export interface CheckOptions {
  /** The linearizability search is skipped for histories with more operations than this; 0 disables the search. */
  readonly searchOperationsMax?: number;
  /** liveness is checked only if this is set */
  readonly liveness?: LivenessLimits;
}
const searchOperationsMaxDefault = 2_000;
const searchStepsMax = 200_000;

export interface CheckStats {
  readonly operations: number;
  readonly unknown: number;
  readonly watches: number;
  readonly watchEvents: number;
  readonly revisions: number;
}

export interface Report {
  readonly violations: readonly Violation[];
  readonly stats: CheckStats;
}

/** Runs every check for which the history has the data. */
export function checkHistory(history: History, options: CheckOptions = {}): Report {
  const { operations } = history;
  const findings = new Findings();
  const timeline = new Timeline();
  for (const record of history.revisions) {
    for (const problem of timeline.append(record)) findings.add('History', problem);
  }
  const leases = new LeaseTimes(history);
  const sightings = sightingsIn(operations, history.watches);
  const claims = new ByRevision(timeline, operations, findings).check(operations, leases, sightings);
  new Refusals(history, leases, sightings, findings).check(operations);
  // the reports of the checks above are more precise than that of the search
  if (findings.count === 0 && operations.length <= (options.searchOperationsMax ?? searchOperationsMaxDefault))
    runSearch(history, findings);
  checkLeaseLives(history, timeline, leases, findings);
  checkLocks(history.locks ?? [], timeline, findings);
  checkSerializable(timeline, operations, claims, findings);
  checkWatches(history, timeline, claims, findings);
  checkConverged(history.members ?? [], findings);
  if (options.liveness !== undefined) checkLiveness(history, options.liveness, findings);
  return { violations: findings.violations, stats: countsOf(history, timeline) };
}

/** Runs the linearizability search. A search that runs out of steps reports nothing. */
function runSearch(history: History, findings: Findings): void {
  const model = new EtcdModel(history);
  const verdict = checkLinearizability(model, timedOperations(history), { stepsMax: searchStepsMax });
  if (verdict.verdict !== 'violation') return;
  const shownMax = 8;
  const state = stateAfter(model, verdict.linearized);
  const before = verdict.linearized.slice(-shownMax).map((op) => `  ${describeModelOperation(op)}`);
  const stuck = verdict.stuck.map(
    (op) => `  ${describeModelOperation(op)}: ${model.explain(state, op) ?? 'no valid order follows it'}`,
  );
  const text = [
    `no order of the operations explains the answers; the longest valid order has ${verdict.linearized.length} operations, and ends with:`,
    ...before,
    `after those, the store is at revision ${state.revision}. One of these operations must come next, but none can:`,
    ...stuck,
  ].join('\n');
  findings.add(
    'Linearizable',
    text,
    verdict.stuck.map(({ id }) => id).filter((id) => id > 0),
  );
}

function countsOf(history: History, timeline: Timeline): CheckStats {
  const { operations, watches = [] } = history;
  const responses = watches.flatMap((watch) => watch.responses);
  return {
    operations: operations.length,
    unknown: operations.filter(({ outcome: { status } }) => status === 'unknown').length,
    watches: watches.length,
    watchEvents: responses.reduce((sum, { events = [] }) => sum + events.length, 0),
    revisions: timeline.last - timeline.first,
  };
}
