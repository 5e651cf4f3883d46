import { nodeMatchesSelector, nodeSelectionOf, nodeSelectorTerm } from '../../../api/pods/node-selection.ts';
import type { Node, NodeSelector, NodeSelectorTerm, Pod, PreferredSchedulingTerm } from '../../../api/types/core-v1.ts';
import { normalizeByMax, type FilterPlugin, type ScorePlugin } from '../framework.ts';

type Selects = (node: Node) => boolean;
type Preferred = readonly { readonly weight: number; readonly selects: Selects }[];

interface Required {
  readonly suits: Selects;
  readonly names: ReadonlySet<string> | undefined;
}

/** Returns the nodes that a term selects by name, as the terms of DaemonSet pods do. Undefined if it names none. */
function namesOf({ matchFields = [] }: NodeSelectorTerm): ReadonlySet<string> | undefined {
  const lists = matchFields.filter(({ key, operator }) => key === 'metadata.name' && operator === 'In');
  if (lists.length === 0) return undefined;
  return new Set(lists[0]?.values?.filter((name) => lists.every(({ values }) => values?.includes(name))));
}

function namedNodes({ spec }: Pod): ReadonlySet<string> | undefined {
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const named = terms?.map(namesOf);
  if (!named?.length || named.includes(undefined)) return undefined;
  return new Set(named.flatMap((names) => [...(names ?? [])]));
}

/** `added` is a node affinity that the administrator adds to all pods of the scheduler profile. */
export const nodeAffinityFilter = (added?: NodeSelector): FilterPlugin<Required> => ({
  name: 'NodeAffinity',
  wakenBy: ['node-added', 'node-changed'],
  prepareFilter({ pod }) {
    const required = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
    if (!required && !pod.spec?.nodeSelector && !added) return undefined;
    return { suits: nodeSelectionOf(pod), names: namedNodes(pod) };
  },
  refusesAll: ({ names }) => (names?.size === 0 ? 'pod affinity terms conflict' : undefined),
  onlyNodes: ({ names }) => names,
  filter({ suits }, { node }) {
    if (added && !nodeMatchesSelector(node, added)) return "node(s) didn't match scheduler-enforced node affinity";
    return suits(node) ? undefined : "node(s) didn't match Pod's node affinity/selector";
  },
});

export const nodeAffinityScore = (added: readonly PreferredSchedulingTerm[] = []): ScorePlugin<Preferred> => ({
  name: 'NodeAffinity',
  weight: 2,
  prepareScore({ pod }) {
    const own = pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const terms = [...added, ...own];
    if (terms.length === 0) return undefined;
    return terms.map(({ weight, preference }) => ({ weight, selects: nodeSelectorTerm(preference) }));
  },
  score: (terms, { node }) => terms.reduce((sum, { weight, selects }) => sum + (selects(node) ? weight : 0), 0),
  normalize: (_, scores) => normalizeByMax(scores),
});
