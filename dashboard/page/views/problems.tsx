import { counted } from '../../../base/text/counted.ts';
import { countText } from '../../model/count-text.ts';
import type { ProblemList } from '../../model/problem-list.ts';
import { isFault } from '../../../diagnosis/model/problems.ts';
import { later } from '../later.tsx';
import { isLive } from '../outage.ts';
import { ProblemEntries } from '../parts/problem-entries.tsx';
import { problems } from '../problems.ts';

const EvidenceOf = later(async () => (await import('../later-views.ts')).EvidenceOf);

/** Returns the text beside the title. The text calls objects healthy only after the proxy has checked them. */
const summary = ({ problems: all, isReady, pods, objects, unchecked }: ProblemList): string => {
  if (unchecked !== undefined) return 'The pods cannot be checked';
  const problems = all.filter(isFault);
  if (isReady && problems.length === 0) {
    return objects === 1 ? 'The only object is healthy' : `All ${countText(objects)} objects are healthy`;
  }
  const bad = problems.filter(({ cause }) => cause.level === 'bad').length;
  const warnings = problems.length - bad;
  const checking = `checking ${pods > 0 ? `${countText(pods)} pods` : 'the cluster'}…`;
  const parts = [bad > 0 && `${bad} broken`, warnings > 0 && counted(warnings, 'warning'), !isReady && checking];
  return parts.filter(Boolean).join(', ');
};

/** The first page: each problem is a sentence, and a click shows its cause. */
export function ProblemsView() {
  const list = problems.value;
  const isHealthy =
    isLive.value && list?.isReady === true && list.unchecked === undefined && !list.problems.some(isFault);
  const notes = list?.problems.filter((problem) => !isFault(problem)) ?? [];
  return (
    <section class="problems">
      <header class="title">
        <h1>{isHealthy ? 'Nothing is wrong' : 'What is wrong now'}</h1>
        <p class="count" role="status">
          {isLive.value ? list && summary(list) : 'The cluster is unavailable'}
        </p>
      </header>
      {list?.unchecked !== undefined && <p class="quiet edge">{list.unchecked}</p>}
      {list?.onlyNamespace !== undefined && list.unchecked === undefined && (
        <p class="quiet edge">You may only see the pods of the namespace {list.onlyNamespace}.</p>
      )}
      {list && <ProblemEntries problems={list.problems.filter(isFault)} Cause={EvidenceOf} />}
      {notes.length > 0 && (
        <>
          <p class="quiet edge">Probably intended, or only a guess</p>
          <ProblemEntries problems={notes} Cause={EvidenceOf} />
        </>
      )}
      {list !== undefined && list.more > 0 && <p class="quiet edge">and {list.more} more</p>}
    </section>
  );
}
