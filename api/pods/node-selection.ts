import { lookupTable } from '../../base/lookup-table.ts';
import { matcherOf, type LabelMatcher, type Requirement, type SelectorOperator } from '../meta/labels.ts';
import type { Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, Pod } from '../types/core-v1.ts';

const operators = lookupTable<SelectorOperator>({
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
  Gt: 'gt',
  Lt: 'lt',
});

type Selects = (node: Node) => boolean;

/** Returns undefined if a requirement has an unknown `operator`. The term then matches no node. */
function matcherOfRequirements(requirements: readonly NodeSelectorRequirement[] | undefined): LabelMatcher | undefined {
  const known: Requirement[] = [];
  for (const { key, operator, values } of requirements ?? []) {
    const of = operators[operator];
    if (of === undefined) return undefined;
    known.push({ key, operator: of, values: values ?? [] });
  }
  return matcherOf(known);
}

/** A term without any requirement matches no node. */
export function nodeSelectorTerm(term: NodeSelectorTerm): Selects {
  const labels = matcherOfRequirements(term.matchExpressions);
  const fields = matcherOfRequirements(term.matchFields);
  if (!labels || !fields || (labels.empty && fields.empty)) return () => false;
  return ({ metadata }) =>
    labels.matches(metadata?.labels) && (fields.empty || fields.matches({ 'metadata.name': metadata?.name ?? '' }));
}

/** True if the node matches one of the terms. */
export const nodeMatchesSelector = (node: Node, selector: NodeSelector): boolean =>
  selector.nodeSelectorTerms.some((term) => nodeSelectorTerm(term)(node));

/** Parses the pod's nodeSelector and required node affinity once, and returns a function that tests a node. */
export function nodeSelectionOf({ spec }: Pod): Selects {
  const selector = Object.entries(spec?.nodeSelector ?? {});
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = required?.nodeSelectorTerms.map(nodeSelectorTerm);
  return (node) => {
    const labels = node.metadata?.labels;
    for (const [key, value] of selector) if (labels?.[key] !== value) return false;
    return terms === undefined || terms.some((matches) => matches(node));
  };
}

export const nodeMatchesPod = (node: Node, pod: Pod): boolean => nodeSelectionOf(pod)(node);
