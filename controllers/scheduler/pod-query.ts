import type { LabelMatcher, Labels, Requirement } from '../../api/meta/labels.ts';

/** Selects pods by labels and namespaces. */
export interface PodSelection {
  readonly namespaces: readonly string[];
  /** also selects namespaces with matching labels */
  readonly namespaceSelector?: LabelMatcher;
  readonly selector: LabelMatcher;
}

/** Matches pods that satisfy all selections. */
export interface PodQuery {
  /** equal for equivalent queries */
  readonly id: string;
  readonly selections: readonly PodSelection[];
  /** true to ignore pods that are being deleted */
  readonly skipsLeaving: boolean;
}

/** The properties of a pod that queries read. */
export interface PodTraits {
  /** equal for pods that no query can tell apart */
  readonly id: string;
  readonly namespace: string;
  readonly labels: Labels;
  readonly isLeaving: boolean;
}

export type NamespaceLabels = (namespace: string) => Labels;

/** A selector without requirements matches either everything or nothing, so its id is its `empty` flag. */
const selectorId = (selector: LabelMatcher | undefined): readonly Requirement[] | boolean =>
  selector === undefined ? false : selector.requirements.length > 0 ? selector.requirements : selector.empty;

export const podQuery = (selections: readonly PodSelection[], skipsLeaving = false): PodQuery => ({
  id: JSON.stringify([
    skipsLeaving,
    ...selections.map(({ namespaces, namespaceSelector, selector }) => [
      namespaces,
      namespaceSelector === undefined ? null : selectorId(namespaceSelector),
      selectorId(selector),
    ]),
  ]),
  selections,
  skipsLeaving,
});

export const queryMatches = (query: PodQuery, pod: PodTraits, labelsOf: NamespaceLabels): boolean =>
  !(query.skipsLeaving && pod.isLeaving) &&
  query.selections.every(
    ({ namespaces, namespaceSelector, selector }) =>
      (namespaces.includes(pod.namespace) || namespaceSelector?.matches(labelsOf(pod.namespace)) === true) &&
      selector.matches(pod.labels),
  );

/** stands for all namespaces; no namespace can have this name */
const anyNamespace = '*';
const valued = new Set<Requirement['operator']>(['=', '==', 'in']);
const keyed = new Set<Requirement['operator']>(['exists', 'gt', 'lt']);

/**
 * Returns labels for index keys. Every matching pod has one of them. They are the `key=value` pairs that one
 * requirement allows, or else a key that must exist. Returns [''] if the selector requires no label.
 */
function labelsAskedFor({ requirements }: LabelMatcher): readonly string[] {
  const byValue = requirements.find(({ operator }) => valued.has(operator));
  if (byValue) return [...new Set(byValue.values)].map((value) => `${byValue.key}=${value}`);
  return [requirements.find(({ operator }) => keyed.has(operator))?.key ?? ''];
}

/** Returns the index keys for a query. Each matching pod has exactly one of them. */
function indexKeysOf({ selections: [selection] }: PodQuery): string[] {
  if (selection === undefined) return [];
  const { namespaces, namespaceSelector, selector } = selection;
  const scopes = namespaceSelector === undefined ? namespaces : [anyNamespace];
  const labels = labelsAskedFor(selector);
  return scopes.flatMap((scope) => labels.map((label) => `${scope} ${label}`));
}

/**
 * Finds the queries that match a pod without checking all of them.
 * It indexes a query by a label that its pods must have:
 *
 *     app=a,tier!=x   in namespace shop                   →   shop app=a
 *     app             in namespaces with certain labels   →   * app
 */
export class QueryIndex<T extends { readonly query: PodQuery }> {
  readonly #byIndexKey = new Map<string, Set<T>>();

  add(item: T): void {
    for (const indexKey of indexKeysOf(item.query)) {
      const items = this.#byIndexKey.get(indexKey);
      if (items) items.add(item);
      else this.#byIndexKey.set(indexKey, new Set([item]));
    }
  }

  delete(item: T): void {
    for (const indexKey of indexKeysOf(item.query)) {
      const items = this.#byIndexKey.get(indexKey);
      items?.delete(item);
      if (items?.size === 0) this.#byIndexKey.delete(indexKey);
    }
  }

  matching(pod: PodTraits, labelsOf: NamespaceLabels): T[] {
    const found: T[] = [];
    const collect = (indexKey: string): void => {
      for (const item of this.#byIndexKey.get(indexKey) ?? [])
        if (queryMatches(item.query, pod, labelsOf)) found.push(item);
    };
    for (const scope of [pod.namespace, anyNamespace]) {
      collect(`${scope} `);
      for (const [key, value] of Object.entries(pod.labels)) {
        collect(`${scope} ${key}`);
        collect(`${scope} ${key}=${value}`);
      }
    }
    return found;
  }
}
