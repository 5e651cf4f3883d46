/** Runs all checks on a client history. The same history always gives the same report. */
import { ByRevision, deriveRevisions, type Claims } from './linearizability/by-revision.ts';
import { checkConverged, checkLiveness, type LivenessLimits } from './converged.ts';
import { describeModelOperation, EtcdModel, stateAfter, timedOperations } from './linearizability/etcd-model.ts';
import { isAnswered, type History } from './history.ts';
import { checkLeaseLives } from './leases/lease-lives.ts';
import { LeaseTimes } from './lease-times.ts';
import { checkLinearizability } from './linearizability/linearizability.ts';
import { checkLocks } from './leases/locks.ts';
import { Findings, type Violation } from './report.ts';
import { Refusals } from './refusals.ts';
import { checkSerializable } from './linearizability/serializable.ts';
import { sightingsIn } from './sightings.ts';
import { Timeline } from './timeline.ts';
import { checkWatches, type WatchOptions } from './watches/watch.ts';

export type { History, Operation, RevisionRecord, Watch, WatchResponse } from './history.ts';
export type { Violation } from './report.ts';

export interface CheckOptions {
  /**
   * The linearizability search is skipped for histories with more operations than this; 0 disables the search. The
   * limit is ten times as high if the revision-based check could not run.
   */
  readonly searchOperationsMax?: number;
  /** liveness is checked only if this is set */
  readonly liveness?: LivenessLimits;
  readonly watches?: WatchOptions;
}
const searchOperationsMaxDefault = 2_000;
const searchStepsMax = 200_000;

export interface CheckStats {
  readonly operations: number;
  readonly answered: number;
  readonly unknown: number;
  readonly watches: number;
  readonly watchEvents: number;
  readonly revisions: number;
  /**
   * The results of the revision-based check and of the linearizability search. `skipped` and `undecided` are not
   * violations.
   */
  readonly byRevision: 'checked' | 'undecided';
  readonly search: 'ok' | 'violation' | 'undecided' | 'skipped';
  readonly searchSteps: number;
}

export interface Report {
  readonly violations: readonly Violation[];
  readonly stats: CheckStats;
}

/**
 * Runs every check for which the history has the data. If `history.revisions` is absent, the revisions are derived from
 * the acknowledged writes, and the watch checks are skipped if a watch saw a revision after the last one. If unanswered
 * writes left gaps in the revisions, `stats.byRevision` is `undecided`, and the checks that need revisions are skipped.
 */
export function checkHistory(history: History, options: CheckOptions = {}): Report {
  const findings = new Findings();
  const timeline = new Timeline(history.initial);
  const known = fill(timeline, history, findings);
  const leases = new LeaseTimes(history);
  const sightings = sightingsIn(history.operations, history.watches);
  let claims: Claims = new Map();
  if (known)
    claims = new ByRevision(timeline, history.operations, findings).check(history.operations, leases, sightings);
  new Refusals(history, leases, sightings, findings).check(history.operations);
  const search = runSearch(history, options, findings, known);
  if (known) {
    checkLeaseLives(history, timeline, findings);
    checkLocks(history.locks ?? [], timeline, findings);
    checkSerializable(timeline, history.operations, claims, findings);
    if (highestWatchedRevision(history) <= timeline.last || history.revisions !== undefined) {
      checkWatches(history, timeline, claims, findings, options.watches);
    }
  }
  checkConverged(history.members ?? [], findings);
  if (options.liveness !== undefined) checkLiveness(history, options.liveness, findings);
  return {
    violations: findings.violations,
    stats: { ...countsOf(history, timeline), ...search, byRevision: known ? 'checked' : 'undecided' },
  };
}

function fill(timeline: Timeline, history: History, findings: Findings): boolean {
  if (history.revisions === undefined) return deriveRevisions(timeline, history);
  for (const record of history.revisions) {
    for (const problem of timeline.append(record)) findings.add('History', problem);
  }
  return true;
}

/**
 * Returns the highest revision in any watch response. It can be higher than the revision of every operation's response,
 * because watches also see unanswered writes.
 */
const highestWatchedRevision = ({ watches = [] }: History): number =>
  watches.flatMap(({ responses }) => responses).reduce((high, { revision }) => Math.max(high, revision), 0);

/** Runs the linearizability search, unless another check, whose reports are more precise, found a violation. */
function runSearch(
  history: History,
  options: CheckOptions,
  findings: Findings,
  known: boolean,
): Pick<CheckStats, 'search' | 'searchSteps'> {
  const most = (options.searchOperationsMax ?? searchOperationsMaxDefault) * (known ? 1 : 10);
  if (history.operations.length > most || findings.count > 0) return { search: 'skipped', searchSteps: 0 };
  const model = new EtcdModel(history);
  const verdict = checkLinearizability(model, timedOperations(history), { stepsMax: searchStepsMax });
  if (verdict.verdict !== 'violation') {
    return { search: verdict.verdict === 'ok' ? 'ok' : 'undecided', searchSteps: verdict.steps };
  }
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
  return { search: 'violation', searchSteps: verdict.steps };
}

function countsOf(history: History, timeline: Timeline): Omit<CheckStats, 'search' | 'searchSteps' | 'byRevision'> {
  const { operations, watches = [] } = history;
  const responses = watches.flatMap((watch) => watch.responses);
  return {
    operations: operations.length,
    answered: operations.filter(({ outcome }) => isAnswered(outcome)).length,
    unknown: operations.filter(({ outcome: { status } }) => status === 'unknown').length,
    watches: watches.length,
    watchEvents: responses.reduce((sum, { events = [] }) => sum + events.length, 0),
    revisions: timeline.last - timeline.first,
  };
}
