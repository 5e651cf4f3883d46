import { useSignal } from '@preact/signals';
import type { ComponentType } from 'preact';
import type { Problem } from '../../../diagnosis/model/problems.ts';
import { replicaKind } from '../../../diagnosis/model/replica-problems.ts';
import { kindNamed } from '../kinds.ts';
import { Age } from './age.tsx';
import { Mark } from './mark.tsx';

/** Shows the cause of a problem. The caller supplies this component, so that the first page can load it lazily. */
type Cause = ComponentType<{ problem: Problem }>;

function Entry({
  problem,
  isOpen,
  toggle,
  Cause,
}: {
  problem: Problem;
  isOpen: boolean;
  toggle: () => void;
  Cause: Cause;
}) {
  const { subject, cause, since, pods } = problem;
  const id = `evidence-${subject.uid}-${cause.id}`.replaceAll(/[^\w-]/g, '_');
  return (
    <li class={`problem ${cause.level}`}>
      <h2>
        <button type="button" aria-expanded={isOpen} aria-controls={id} onClick={toggle}>
          <Mark level={cause.level} />
          <span class="sentence">
            <b>{subject.name}</b> {cause.what}
          </span>
          <span class="where">
            {subject.kind === replicaKind ? 'Replica' : (kindNamed(subject.kind)?.kind ?? subject.kind)}
            {subject.namespace !== '' && ` in ${subject.namespace}`}
            {pods > 1 && ` · ${pods} pods`}
          </span>
          {since !== '' && <Age since={since} />}
        </button>
      </h2>
      <div id={id}>{isOpen && <Cause problem={problem} />}</div>
    </li>
  );
}

/** Problems as sentences. A click shows the cause of one. */
export function ProblemEntries({ problems, Cause }: { problems: readonly Problem[]; Cause: Cause }) {
  const open = useSignal('');
  return (
    <ol>
      {problems.map((problem) => (
        <Entry
          key={problem.id}
          problem={problem}
          Cause={Cause}
          isOpen={open.value === problem.id}
          toggle={() => (open.value = open.value === problem.id ? '' : problem.id)}
        />
      ))}
    </ol>
  );
}
