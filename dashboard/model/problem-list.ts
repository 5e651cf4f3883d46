import type { Problem } from '../../diagnosis/model/problems.ts';

export interface ProblemsRequest {
  /** '' for all namespaces */
  readonly namespace: string;
  /** the moment to show, in RFC 3339; '' means the present */
  readonly at: string;
}

export interface ProblemList {
  readonly problems: readonly Problem[];
  /** how many objects were checked so far */
  readonly objects: number;
  /** the number of pods known so far */
  readonly pods: number;
  /** the number of problems that are omitted because the list is too long */
  readonly more: number;
  /** false until each pod, node and workload was checked once */
  readonly isReady: boolean;
  /** the only namespace whose pods the user may see; undefined: all */
  readonly onlyNamespace?: string;
  /** why the pods cannot be checked; `problems` may then be incomplete or out of date */
  readonly unchecked?: string;
}

/**
 * Orders the problems of a new list for display. `shown` is the list now on the page. During the initial load, new
 * problems come last, so that entries do not move while the user reads. After that, the list is reordered only when a
 * problem appears or is resolved.
 */
export function orderShown(shown: ProblemList | undefined, { problems }: ProblemList): readonly Problem[] {
  if (shown === undefined) return problems;
  const left = new Map(problems.map((problem) => [problem.id, problem]));
  const known = shown.problems.flatMap(({ id }) => left.get(id) ?? []);
  const hasSame = known.length === problems.length && known.length === shown.problems.length;
  if (shown.isReady && !hasSame) return problems;
  for (const { id } of known) left.delete(id);
  return [...known, ...left.values()];
}
