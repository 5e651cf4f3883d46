import { checkHistory, type Violation } from '../../check/index.ts';
import type { History, MemberState } from '../../check/history.ts';
import type { Load } from '../load/load.ts';
import { unitsPerSecond } from '../load/recorder.ts';
import type { RunResult } from '../report/run-result.ts';
import { checkKubeHistory } from './check-kube.ts';
import { Projection } from './projection.ts';
import { violation } from './violation.ts';

/** Longer histories skip the slow linearizability search, which only cross-checks the revision-based check. */
const searchOperationsMax = 2000;

export interface CheckedRun {
  readonly violations: readonly Violation[];
  readonly checked: RunResult['checked'];
  /** the history that was checked; the caller saves it if there are violations */
  readonly history: History;
}

/** Runs all checks on the clients' observations. */
export function checkRun(load: Load, members: readonly MemberState[]): CheckedRun {
  const startMs = performance.now();
  const { recorder, truth, kube } = load;
  const projection = new Projection(truth.records.map(({ revision }) => revision));
  const history = projection.history({
    unitsPerSecond,
    operations: recorder.operations,
    watches: recorder.watches,
    revisions: truth.records,
    members,
    compactedByOthers: true,
    endedAt: recorder.now(),
  });
  const { violations, stats } = checkHistory(history, { searchOperationsMax });
  const kubeViolations = checkKubeHistory(kube);
  const truthViolations = truth.problems.map((text) => violation('TruthWatch', text));
  return {
    violations: [...violations, ...truthViolations, ...kubeViolations],
    history,
    checked: {
      operations: stats.operations,
      unknown: stats.unknown,
      revisions: stats.revisions,
      watches: stats.watches,
      watchEvents: stats.watchEvents,
      kubeWrites: kube.writes.length,
      kubeReads: kube.reads.length,
      kubeIncrements: kube.increments.length,
      kubeEvents: kube.watches.reduce((sum, { events }) => sum + events.length, 0),
      kubeGaps: kube.watches.reduce((sum, { gaps }) => sum + gaps.length, 0),
      authAnswers: load.auth?.checked,
      checkMs: Math.round(performance.now() - startMs),
    },
  };
}
