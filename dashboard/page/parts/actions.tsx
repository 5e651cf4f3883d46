import { useSignal } from '@preact/signals';
import { countText } from '../../model/count-text.ts';
import { draftActionsFor, type Draft, type DraftAction } from '../../model/drafts.ts';
import type { ObjectView } from '../../model/object-view.ts';
import { kindNamed } from '../kinds.ts';
import { ask, welcome } from '../live.ts';
import { changeQuery, go, href, moment } from '../route.ts';
import { Differences } from './differences.tsx';

const labels: Readonly<Record<DraftAction['type'], string>> = {
  scale: 'Scale',
  restart: 'Restart',
  rollback: 'Roll back',
  edit: 'Edit',
};

interface ReviewProps {
  readonly view: ObjectView;
  readonly wish: DraftAction;
  readonly close: () => void;
  readonly onApplied?: () => void;
}

/** Shows the result of a server-side dry run of a change, and applies the change after a click. */
export function Review({ view: { link }, wish, close, onApplied = close }: ReviewProps) {
  const draft = useSignal<Draft | undefined>(undefined);
  const failure = useSignal('');
  const tried = useSignal('');
  const isApplying = useSignal(false);
  if (link === undefined) return null;
  const send = (isDryRun: boolean): Promise<Draft> => ask('draft', { of: link, wish, isDryRun });
  const fail = ({ message }: Error): void => {
    failure.value = message;
    draft.value = undefined;
  };
  const apply = async (): Promise<void> => {
    isApplying.value = true;
    await send(false).then(onApplied, fail);
    isApplying.value = false;
  };
  const text = JSON.stringify(wish);
  if (tried.value !== text) {
    tried.value = text;
    failure.value = '';
    draft.value = undefined;
    // ignore a late answer to an earlier dry run
    send(true).then(
      (found) => tried.value === text && (draft.value = found),
      (error: Error) => tried.value === text && fail(error),
    );
  }
  const isNothing = draft.value?.differences.length === 0;
  return (
    <div class="review" role="region" aria-label="Review the change" aria-live="polite">
      {failure.value !== '' && <p class="failure">{failure.value}</p>}
      {isNothing && <p class="quiet">This changes nothing.</p>}
      {draft.value && <Differences of={draft.value.differences} />}
      <p>
        <button
          type="button"
          class="action main"
          disabled={draft.value === undefined || isNothing || isApplying.value}
          onClick={() => void apply()}
        >
          Apply
        </button>
        <button type="button" class="action" onClick={close}>
          Cancel
        </button>
      </p>
    </div>
  );
}

function Removal({ view: { link, childCount }, close }: { view: ObjectView; close: () => void }) {
  const failure = useSignal('');
  if (link === undefined) return null;
  const remove = (): void => {
    ask('delete', link).then(
      () => go(href(['list', link.kind])),
      ({ message }: Error) => (failure.value = message),
    );
  };
  return (
    <div class="review" role="region" aria-label="Delete">
      <p>
        Delete <b>{link.name}</b>
        {childCount > 0 && ` and the ${countText(childCount)} objects below it`}? This cannot be undone.
      </p>
      {failure.value !== '' && <p class="failure">{failure.value}</p>}
      <p>
        <button type="button" class="action danger" onClick={remove}>
          Delete
        </button>
        <button type="button" class="action" onClick={close}>
          Keep it
        </button>
      </p>
    </div>
  );
}

/** The actions for an object. Each change shows its effect first. */
export function Actions({ view }: { view: ObjectView }) {
  const open = useSignal<DraftAction | 'delete' | undefined>(undefined);
  const replicas = Number(view.brief.text.split('/')[1] ?? 1);
  if (view.link === undefined || welcome.value?.isReadOnly === true || moment.value !== '') return null;
  const close = (): void => {
    open.value = undefined;
  };
  const choose = (type: DraftAction['type']): void => {
    if (type === 'edit') changeQuery({ tab: 'edit' });
    else open.value = type === 'scale' ? { type, replicas } : { type };
  };
  const wish = open.value;
  const verbs = kindNamed(view.link.kind)?.verbs ?? [];
  return (
    <>
      <div class="actions">
        {verbs.includes('update') &&
          draftActionsFor(view.link.kind).map((type) => (
            <button key={type} type="button" class="action" onClick={() => choose(type)}>
              {labels[type]}
            </button>
          ))}
        {verbs.includes('delete') && (
          <button type="button" class="action" onClick={() => (open.value = 'delete')}>
            Delete
          </button>
        )}
      </div>
      {wish === 'delete' && <Removal view={view} close={close} />}
      {typeof wish === 'object' && wish.type === 'scale' && (
        <label class="replica-count">
          Replicas
          <input
            type="number"
            min={0}
            max={10_000}
            value={wish.replicas}
            onInput={({ currentTarget }) => {
              open.value = { type: 'scale', replicas: Math.max(0, Math.round(currentTarget.valueAsNumber) || 0) };
            }}
          />
        </label>
      )}
      {typeof wish === 'object' && <Review view={view} wish={wish} close={close} />}
    </>
  );
}
