import { counted } from '../../../base/text/counted.ts';
import { countText } from '../../model/count-text.ts';
import type { ObjectRequest, ObjectView as View } from '../../model/object-view.ts';
import { levelOfWord } from '../../../diagnosis/model/state-words.ts';
import { kindNamed } from '../kinds.ts';
import { later } from '../later.tsx';
import { welcome } from '../live.ts';
import { Actions } from '../parts/actions.tsx';
import { Age } from '../parts/age.tsx';
import { EventList } from '../parts/event-list.tsx';
import { EvidenceOf } from '../parts/evidence.tsx';
import { Mark, isDone } from '../parts/mark.tsx';
import { Notice } from '../parts/notice.tsx';
import { Related } from '../parts/related.tsx';
import { Relatives } from '../parts/relatives.tsx';
import { Use } from '../parts/use.tsx';
import { YamlLines } from '../parts/yaml-lines.tsx';
import { ProblemEntries } from '../parts/problem-entries.tsx';
import { problems } from '../problems.ts';
import { changeQuery, href, moment, objectHref, route } from '../route.ts';
import { useTopic } from '../use-topic.ts';
import { ChangesView } from './changes.tsx';
import { LogsView } from './logs.tsx';
import { RolloutView } from './rollout.tsx';

const EditView = later(async () => (await import('./edit.tsx')).EditView);
const TerminalView = later(async () => (await import('./terminal.tsx')).TerminalView);

const Conditions = ({ view: { conditions } }: { view: View }) => (
  <table class="rows">
    <tbody>
      {conditions.map(({ type, status, reason, message, lastTransitionTime }) => (
        <tr key={type}>
          <th scope="row">{type}</th>
          <td>{status}</td>
          <td>{message || reason}</td>
          <td>{lastTransitionTime !== undefined && <Age since={lastTransitionTime} />}</td>
        </tr>
      ))}
    </tbody>
  </table>
);

const Containers = ({ view: { containers } }: { view: View }) => (
  <table class="rows">
    <tbody>
      {containers.map(({ name, image, state, isReady, restarts }) => (
        <tr key={name}>
          <th scope="row">
            <span class="state">
              <Mark
                level={isReady || isDone(state) ? 'good' : levelOfWord('', state) === 'bad' ? 'bad' : 'wait'}
                state={state}
              />
              {name}
            </span>
          </th>
          <td>{state}</td>
          <td>{image}</td>
          <td>{restarts > 0 && counted(restarts, 'restart')}</td>
        </tr>
      ))}
    </tbody>
  </table>
);

const Facts = ({ view: { facts, labels } }: { view: View }) => (
  <dl class="facts">
    {facts.map(({ label, text, link }) => (
      <div key={label}>
        <dt>{label}</dt>
        <dd>{link === undefined ? text : <a href={objectHref(link.kind, link.namespace, link.name)}>{text}</a>}</dd>
      </div>
    ))}
    {Object.keys(labels).length > 0 && (
      <div>
        <dt>Labels</dt>
        <dd>
          {Object.entries(labels).map(([key, value]) => (
            <span key={key} class="label">
              {key}={value}
            </span>
          ))}
        </dd>
      </div>
    )}
  </dl>
);

function Overview({ view }: { view: View }) {
  const { containers, children, childCount, conditions, events, link } = view;
  const own = (problems.value?.problems ?? []).filter(
    ({ subject, broken }) => subject.uid === link?.uid || broken.some(({ uid }) => uid === link?.uid),
  );
  return (
    <div class="overview">
      {own.length > 0 && <ProblemEntries problems={own} Cause={EvidenceOf} />}
      {link !== undefined && moment.value === '' && (view.hasLogs || link.kind === 'nodes') && <Use of={link} />}
      <Facts view={view} />
      {view.tables.map((table) => (
        <Related key={table.title} table={table} />
      ))}
      {containers.length > 0 && (
        <section>
          <h2>Containers</h2>
          <Containers view={view} />
        </section>
      )}
      {children.length > 0 && (
        <section>
          <h2>Below it</h2>
          <Relatives of={children} />
          {childCount > children.length && <p class="quiet">and {countText(childCount - children.length)} more</p>}
        </section>
      )}
      {conditions.length > 0 && (
        <section>
          <h2>Conditions</h2>
          <Conditions view={view} />
        </section>
      )}
      <section>
        <h2>Events</h2>
        {events.length === 0 ? <p class="quiet">None within the last hour</p> : <EventList events={events} />}
      </section>
    </div>
  );
}

function Yaml({ view, request }: { view: View; request: ObjectRequest }) {
  const lines = view.yaml
    .trimEnd()
    .split('\n')
    .map((text, i) => ({ number: i + 1, text, isMarked: false }));
  const reveals = request.reveals === true;
  return (
    <div class="whole-yaml">
      {request.kind === 'secrets' && request.at === '' && (
        <button type="button" class="action" onClick={() => changeQuery({ reveal: reveals ? '' : 'yes' })}>
          {reveals ? 'Hide the values' : 'Show the values'}
        </button>
      )}
      <YamlLines lines={lines} label={`YAML of ${request.name}`} />
    </div>
  );
}

interface Tab {
  readonly id: string;
  readonly title: string;
}

const hasTerminal = ({ link }: View): boolean =>
  link?.kind === 'pods' && moment.value === '' && welcome.value?.isReadOnly === false;

const rollsOut = ({ link }: View): boolean => /^(deployments|statefulsets|daemonsets)\.apps$/.test(link?.kind ?? '');

const tabsOf = (view: View): readonly Tab[] => [
  { id: '', title: 'Overview' },
  ...(view.hasLogs && moment.value === '' ? [{ id: 'logs', title: 'Logs' }] : []),
  ...(hasTerminal(view) ? [{ id: 'terminal', title: 'Terminal' }] : []),
  ...(rollsOut(view) ? [{ id: 'rollout', title: 'Rollout' }] : []),
  { id: 'changes', title: 'Changes' },
  { id: 'yaml', title: 'YAML' },
];

const Path = ({ view, kind }: { view: View; kind: string }) => (
  <p class="path">
    <a href={href(['list', kind])}>{kindNamed(kind)?.kind ?? kind}</a>
    {view.owners.map(({ link }) => (
      <span key={link.uid}>
        {' '}
        of <a href={objectHref(link.kind, link.namespace, link.name)}>{link.name}</a>
      </span>
    ))}
    {view.link?.namespace && <> in {view.link.namespace}</>}
  </p>
);

/** Shows one object: its state, the objects that it owns, and its history. */
export function ObjectView({ kind, namespace, name }: { kind: string; namespace: string; name: string }) {
  const reveals = route.value.query['reveal'] === 'yes';
  const request = { kind, namespace, name, at: moment.value, reveals };
  const { value, failure } = useTopic('object', request, JSON.stringify(request));
  const view = value.value;
  const tab = route.value.query['tab'] ?? '';
  const editId = `${kind}/${namespace}/${name}`;
  const notice = (title: string, text: string) => (
    <>
      <Notice title={title} text={text} />
      {tab === 'edit' && <EditView id={editId} />}
    </>
  );
  if (failure.value !== undefined) return notice(`${name} cannot be shown`, failure.value.message);
  if (view === undefined) return null;
  if (view.link === undefined) {
    return notice(
      `${name} does not exist${moment.value === '' ? '' : ' at this moment'}`,
      'It may have been deleted. What changed lists it for an hour.',
    );
  }
  const tabs = tabsOf(view);
  return (
    <article class="object">
      <header class="title">
        <Path view={view} kind={kind} />
        <h1>{name}</h1>
        {view.brief.text !== '' && (
          <p class={`state ${view.brief.level}`}>
            <Mark level={view.brief.level} state={view.brief.text} />
            {view.brief.text}
          </p>
        )}
        {view.createdAt !== '' && (
          <p class="count">
            <Age since={view.createdAt} /> old
          </p>
        )}
        {tab !== 'edit' && <Actions view={view} />}
      </header>
      <div class="tabs" role="tablist" aria-label="Parts">
        {tabs.map(({ id, title }) => (
          <button key={id} type="button" role="tab" aria-selected={tab === id} onClick={() => changeQuery({ tab: id })}>
            {title}
          </button>
        ))}
      </div>
      {tab === '' && <Overview view={view} />}
      {tab === 'edit' && <EditView id={editId} view={view} />}
      {tab === 'rollout' && <RolloutView kind={kind} namespace={namespace} name={name} />}
      {tab === 'terminal' && <TerminalView namespace={namespace} pod={name} containers={view.containers} />}
      {tab === 'changes' && <ChangesView uid={view.link.uid} />}
      {tab === 'yaml' && <Yaml view={view} request={request} />}
      {tab === 'logs' && <LogsView kind={kind} namespace={namespace} name={name} />}
    </article>
  );
}
