import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { KindInfo } from '../../diagnosis/model/kinds.ts';
import type { Outage, Welcome } from '../model/messages.ts';
import { clockText } from './clock-text.ts';
import { groups, kindNamed, kinds, namespaces, plural } from './kinds.ts';
import { later } from './later.tsx';
import { connection, welcome } from './live.ts';
import { look, lookWords, nextLook } from './look.ts';
import { isFault } from '../../diagnosis/model/problems.ts';
import { outage } from './outage.ts';
import { problems } from './problems.ts';
import { changeQuery, href, moment, namespace, route } from './route.ts';
import { isSearching } from './searching.ts';

const SearchDialog = later(async () => (await import('./later-views.ts')).SearchDialog);

function Link({ to, children }: { to: readonly string[]; children: ComponentChildren }) {
  const { view, parts } = route.value;
  const isHere = [view, ...parts].join('/') === (to.length === 0 ? '' : to.join('/'));
  return (
    <li>
      <a href={href(to)} aria-current={isHere ? 'page' : undefined}>
        {children}
      </a>
    </li>
  );
}

function KindLinks() {
  const named = new Set(groups.flatMap((group) => Object.keys(group.kinds)));
  const custom = kinds.value.filter(({ isCustom }) => isCustom);
  const others = kinds.value.filter(({ id, isCustom }) => !isCustom && !named.has(id));
  const link = (kind: KindInfo) => (
    <Link key={kind.id} to={['list', kind.id]}>
      {plural(kind)}
    </Link>
  );
  return (
    <>
      {groups.map((group) => (
        <section key={group.title}>
          <h2>{group.title}</h2>
          <ul>
            {Object.keys(group.kinds)
              .flatMap((id) => kindNamed(id) ?? [])
              .map(link)}
          </ul>
        </section>
      ))}
      {custom.length > 0 && (
        <section>
          <h2>Custom</h2>
          <ul>{custom.map(link)}</ul>
        </section>
      )}
      {others.length > 0 && (
        <details>
          <summary>{others.length} more kinds</summary>
          <ul>{others.map(link)}</ul>
        </details>
      )}
    </>
  );
}

function NamespaceChoice() {
  const known = namespaces.value.includes(namespace.value) || namespace.value === '';
  return (
    <label class="namespace-choice">
      <span>Namespace</span>
      <select value={namespace.value} onChange={({ currentTarget }) => changeQuery({ in: currentTarget.value })}>
        <option value="">all</option>
        {!known && <option>{namespace.value}</option>}
        {namespaces.value.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}

const outageText = ({ since, isUnauthorized }: Outage): string =>
  isUnauthorized
    ? 'The cluster refuses your credentials, so you see its last known state. Renew them, and run `kuorum dashboard` again.'
    : `The cluster has been unavailable since ${clockText(since)}. You see its last known state.`;

const Past = () => (
  <p class="past" role="status">
    You see the cluster as it was at {clockText(moment.value)}. <a href={href(['changes'], { at: '' })}>What changed</a>
    <a href={href([route.value.view, ...route.value.parts], { at: '' })}>Back to now</a>
  </p>
);

function Navigation({ hasReplicas, isReadOnly }: Welcome) {
  const count = problems.value?.problems.filter(isFault).length ?? 0;
  return (
    <>
      <ul>
        <Link to={[]}>
          What is wrong
          {count > 0 && <span class="number">{count}</span>}
        </Link>
        <Link to={['changes']}>What changed</Link>
        {hasReplicas && <Link to={['replicas']}>Replicas</Link>}
      </ul>
      <KindLinks />
      <footer>
        {isReadOnly && <p>Read-only</p>}
        <button type="button" onClick={nextLook}>
          {lookWords[look.value]}
        </button>
      </footer>
    </>
  );
}

/** Moves the focus without changing the address, whose fragment is the route. */
function skipToContent(event: Event): void {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

/** The frame of all views: the cluster's name, the navigation, and the chosen namespace. */
export function Shell({ children }: { children: ComponentChildren }) {
  const isOpen = useSignal(false);
  return (
    <div class="shell" data-menu={isOpen.value ? 'open' : undefined}>
      <a class="skip" href="#main" onClick={skipToContent}>
        Skip to the content
      </a>
      <header class="bar">
        <button
          type="button"
          class="menu"
          aria-expanded={isOpen.value}
          aria-controls="ways"
          onClick={() => (isOpen.value = !isOpen.value)}
        >
          Menu
        </button>
        <a class="brand" href={href([])}>
          {welcome.value?.cluster}
        </a>
        <button type="button" class="find" aria-keyshortcuts="Control+K" onClick={() => (isSearching.value = true)}>
          <span>Search</span>
          <kbd>Ctrl K</kbd>
        </button>
        <NamespaceChoice />
      </header>
      <nav
        id="ways"
        aria-label="Views"
        onClick={({ target }) => (isOpen.value &&= (target as Element).matches('summary'))}
      >
        {welcome.value && <Navigation {...welcome.value} />}
      </nav>
      <main id="main" tabIndex={-1}>
        {moment.value !== '' && <Past />}
        {children}
      </main>
      {connection.value === 'lost' && (
        <p class="lost" role="alert">
          The dashboard does not answer. Trying again…
        </p>
      )}
      {connection.value !== 'lost' && outage.value !== null && (
        <p class="lost" role="alert">
          {outageText(outage.value)}
        </p>
      )}
      {isSearching.value && <SearchDialog />}
    </div>
  );
}
