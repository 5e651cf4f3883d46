import { useSignal } from '@preact/signals';
import type { ChangeView } from '../../../diagnosis/model/changes.ts';
import { clockText } from '../clock-text.ts';
import { kindNamed } from '../kinds.ts';
import { Differences } from '../parts/differences.tsx';
import { Hour } from '../parts/hour.tsx';
import { href, namespace, objectHref } from '../route.ts';
import { useTopic } from '../use-topic.ts';

const countStep = 60;
const differencesShown = 3;
const verbs = { created: 'was created', deleted: 'was deleted', changed: '' } as const;

/** Returns the time one second before `at`, for the link to the cluster's state before a change. */
const before = (at: string): string => new Date(Date.parse(at) - 1000).toISOString();

function Entry({ change, withName }: { change: ChangeView; withName: boolean }) {
  const isOpen = useSignal(false);
  const { at, type, link, differences } = change;
  const shown = isOpen.value ? differences : differences.slice(0, differencesShown);
  const more = differences.length - shown.length;
  return (
    <li class={`change ${type}`}>
      <time dateTime={at}>{clockText(at)}</time>
      <div>
        {withName && (
          <p>
            <a href={objectHref(link.kind, link.namespace, link.name)}>{link.name}</a> {verbs[type]}{' '}
            <span class="quiet">
              {kindNamed(link.kind)?.kind ?? link.kind}
              {link.namespace !== '' && ` in ${link.namespace}`}
            </span>
          </p>
        )}
        {!withName && type !== 'changed' && <p>It {verbs[type]}.</p>}
        <Differences of={shown} isShort={!isOpen.value} />
        {more > 0 && (
          <button type="button" class="quiet" onClick={() => (isOpen.value = true)}>
            {more} more fields
          </button>
        )}
      </div>
      <p class="moments">
        <a href={href([], { at: before(at) })}>The cluster before</a>
        <a href={href([], { at })}>after</a>
      </p>
    </li>
  );
}

/** The last changes as differences. With `uid`, it shows the history of one object. */
export function ChangesView({ uid = '' }: { uid?: string }) {
  const isWhole = useSignal(uid !== '');
  const count = useSignal(countStep);
  const request = { namespace: uid === '' ? namespace.value : '', uid, isWhole: isWhole.value, count: count.value };
  const list = useTopic('changes', request, uid).value.value;
  if (list === undefined) return null;
  return (
    <section class="changes">
      {uid === '' && (
        <header class="title">
          <h1>What changed</h1>
          <p class="count">since {clockText(list.since)}</p>
          <label class="whole">
            <input type="checkbox" checked={isWhole.value} onChange={() => (isWhole.value = !isWhole.value)} /> Also
            what the cluster did by itself
          </label>
        </header>
      )}
      {uid === '' && <Hour minutes={list.minutes} />}
      {list.changes.length === 0 && (
        <p class="quiet edge">
          {list.isComplete
            ? `Nothing since ${clockText(list.since)}. Changes appear here as they happen.`
            : 'Reading what has happened in the last minutes…'}
        </p>
      )}
      <ol>
        {list.changes.map((change) => (
          <Entry key={change.id} change={change} withName={uid === ''} />
        ))}
      </ol>
      {list.hasMore && (
        <p class="edge">
          <button type="button" class="action" onClick={() => (count.value += countStep)}>
            Older changes
          </button>
        </p>
      )}
    </section>
  );
}
