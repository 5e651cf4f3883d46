import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import { findAnchors } from './anchors.ts';
import { compareLastValues } from './last-values.ts';
import { differenceFrom, expectedOf, type Write } from './write-effects.ts';

/**
 * How many "coincidences" we allow when matching the log's writes to revisions; a real log has only a few. A
 * coincidence is a write that matches a revision but did not create it. There are two cases:
 * - The write is a retry that the store ignored, and the log no longer has the original.
 * - An older write of the same value created the revision.
 */
const coincidencesMax = 4;
/** the maximum number of search steps, because many writes of equal values make the search very long */
const stepsMax = 500_000;

export type Verdict = 'possible' | 'impossible' | 'unknown';

/**
 * Decides if the log's writes can be matched to the store's revisions. It searches backwards from the end of the log,
 * where the store's revision is known:
 *
 *     revision   41 ── 42 ── 43          each write either created its revision,
 *     writes       a=1   c=2   a=3       or had no effect
 *
 * For each revision that the store could have had before a write, it tracks the fewest coincidences needed.
 */
export function findConsistentInterpretation(mvcc: MvccStore, writes: readonly Write[]): Verdict {
  const first = Math.max(1, mvcc.compactRevision);
  const anchors = new Map(findAnchors(mvcc, writes).map(({ place, revision }) => [place, revision]));
  const anchoredBefore = [0];
  for (const [place, { certain }] of writes.entries()) {
    anchoredBefore.push(anchoredBefore[place]! + (certain && anchors.has(place) ? 1 : 0));
  }
  const isSoundFrom = (skipped: number, coincidences: number | undefined): boolean =>
    coincidences !== undefined &&
    coincidences + anchoredBefore[skipped]! <= coincidencesMax &&
    compareLastValues(mvcc, writes, skipped).faults.length === 0;

  let steps = 0;
  let after = new Map([[mvcc.revision, 0]]);
  for (let place = writes.length; ; place--) {
    if (isSoundFrom(place, after.get(first))) return 'possible';
    if (place === 0) break;
    const write = writes[place - 1]!;
    const anchor = write.certain ? anchors.get(place - 1) : undefined;
    const before = new Map<number, number>();
    const reach = (revision: number, coincidences: number): void => {
      if (coincidences <= coincidencesMax && coincidences < (before.get(revision) ?? Infinity))
        before.set(revision, coincidences);
    };
    for (const [revision, coincidences] of after) {
      if (++steps > stepsMax) return 'unknown';
      const changesNothing = expectedOf(mvcc, write, revision).length === 0;
      const isCoincidence = write.certain && (!changesNothing || anchor !== undefined);
      if (changesNothing || !write.certain || !write.isFirstCopy)
        reach(revision, coincidences + (isCoincidence ? 1 : 0));
      if (revision === first) continue;
      const expected = expectedOf(mvcc, write, revision - 1);
      if (expected.length === 0 || differenceFrom(mvcc, write, expected, revision) !== undefined) continue;
      reach(revision - 1, coincidences + (anchor === undefined || anchor === revision ? 0 : 1));
    }
    after = before;
  }
  // all writes are matched. Accept any starting revision, because the log may begin anywhere after the compaction
  return after.size > 0 ? 'possible' : 'impossible';
}
