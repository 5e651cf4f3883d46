import { replicaKind } from '../../diagnosis/model/replica-problems.ts';
import { computed, signal } from '@preact/signals';

/** The URL's fragment, such as `#/list/pods?in=shop`. `in` is the namespace, and `at` the past time to show. */
export interface Route {
  readonly view: string;
  readonly parts: readonly string[];
  readonly query: Readonly<Record<string, string>>;
}

function parseRoute(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?');
  const [view = '', ...parts] = path.split('/').map(decodeURIComponent);
  return { view, parts, query: Object.fromEntries(new URLSearchParams(query)) };
}

export const route = signal<Route>(parseRoute(location.hash));
/** Updates `route` from the address. `hashchange` fires after a delay, during which `route` is out of date. */
export const readRoute = (): Route => (route.value = parseRoute(location.hash));
addEventListener('hashchange', readRoute);

export const namespace = computed(() => route.value.query['in'] ?? '');
/** The point in time that the page shows, in RFC 3339; '' means now. */
export const moment = computed(() => route.value.query['at'] ?? '');

/**
 * Returns a link's URL, which keeps the current namespace and moment. The value '' in `query` removes that parameter.
 */
export function href(parts: readonly string[], query: Readonly<Record<string, string>> = {}): string {
  const all = { in: namespace.value, at: moment.value, ...query };
  const kept = new URLSearchParams(Object.entries(all).filter(([, value]) => value !== ''));
  const path = parts.map((part) => encodeURIComponent(part)).join('/');
  return `#/${path}${kept.size > 0 ? `?${kept.toString()}` : ''}`;
}

/** Changes the given query parameters without adding an entry to the browser's history. */
export function changeQuery(query: Readonly<Record<string, string>>): void {
  const { view, parts, query: old } = readRoute();
  history.replaceState(null, '', href(view === '' ? [] : [view, ...parts], { ...old, ...query }));
  readRoute();
}

export const go = (address: string): void => void (location.hash = address.slice(1));

export const objectHref = (kind: string, objectNamespace: string, name: string): string =>
  kind === replicaKind
    ? href([replicaKind])
    : href(['object', kind, objectNamespace === '' ? '-' : objectNamespace, name]);
