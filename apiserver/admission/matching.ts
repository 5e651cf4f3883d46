/** Matches requests against the rules, selectors and match policies of webhooks and admission policies. */
import { matcherOfSelector } from '../../api/meta/labels.ts';
import { newNotFound } from '../../api/meta/status.ts';
import type {
  MatchResources,
  NamedRuleWithOperations,
  RuleWithOperations,
} from '../../api/types/admissionregistration-v1.ts';
import type { LabelSelector } from '../../api/types/meta-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { hasOrWildcard } from '../authorization/rbac-rules.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { entries } from '../registry/registry.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';

export const isNamespaceObject = ({ info }: ResourceEntry): boolean =>
  info.group === '' && info.resource === 'namespaces';

/** Returns the namespace of a request. For a Namespace object, this is the object's own name. */
export const namespaceOf = (request: AdmissionRequest): string =>
  isNamespaceObject(request.entry) ? request.name : request.namespace;

const inScope = (scope: string | undefined, entry: ResourceEntry): boolean => {
  if (scope === undefined || scope === '*') return true;
  return (scope === 'Namespaced') === entry.info.namespaced;
};

const resourceMatches = (resources: readonly string[] | undefined, resource: string, subresource: string): boolean =>
  resources?.some((item) => {
    const [name, sub = ''] = item.split(/\/(.*)/s);
    return (name === '*' || name === resource) && (sub === '*' || sub === subresource);
  }) ?? false;

/** True if the rule matches the operation and resource. */
const ruleMatches = (rule: RuleWithOperations, request: AdmissionRequest, entry: ResourceEntry): boolean =>
  inScope(rule.scope, entry) &&
  hasOrWildcard(rule.operations, request.operation) &&
  hasOrWildcard(rule.apiGroups, entry.info.group) &&
  hasOrWildcard(rule.apiVersions, entry.info.version) &&
  resourceMatches(rule.resources, entry.info.resource, request.subresource);

const nameMatches = ({ resourceNames }: NamedRuleWithOperations, { name }: AdmissionRequest): boolean =>
  resourceNames === undefined || resourceNames.length === 0 || resourceNames.includes(name);

/** Returns other versions of the request's resource that also have its subresource. */
const equivalentsOf = ({ entry, subresource }: AdmissionRequest): readonly ResourceEntry[] =>
  (entry.siblings?.() ?? entries).filter(
    (other) =>
      other !== entry &&
      other.storage === entry.storage &&
      (subresource === '' || other.info.subresources.some(({ name }) => name === subresource)),
  );

/**
 * Returns the request's resource if a rule matches it. Otherwise, with `matchPolicy: Equivalent`, returns another
 * API version of it that a rule matches; earlier rules win. Returns undefined if no rule matches.
 */
export const matchRules = (
  rules: readonly NamedRuleWithOperations[],
  matchPolicy: string | undefined,
  request: AdmissionRequest,
): ResourceEntry | undefined => {
  const matches = (rule: NamedRuleWithOperations, entry: ResourceEntry): boolean =>
    ruleMatches(rule, request, entry) && nameMatches(rule, request);
  if (rules.some((rule) => matches(rule, request.entry))) return request.entry;
  if (matchPolicy !== 'Equivalent') return undefined;
  const others = equivalentsOf(request);
  return rules.flatMap((rule) => others.filter((other) => matches(rule, other)))[0];
};

const isEmptySelector = (selector: LabelSelector | undefined): boolean =>
  selector === undefined || matcherOfSelector(selector).empty;

const namespaceLabels = async (request: AdmissionRequest, store: ObjectStore): Promise<Record<string, string>> => {
  if (isNamespaceObject(request.entry) && request.subresource === '' && request.operation !== 'DELETE') {
    return request.object?.metadata?.labels ?? {};
  }
  const name = namespaceOf(request);
  const namespace = await store.get('', 'namespaces', '', name);
  if (namespace === undefined) throw newNotFound({ group: '', resource: 'namespaces' }, name);
  return namespace.metadata?.labels ?? {};
};

/** Matches the namespace selector. Cluster-scoped resources except Namespaces always match. May throw NotFound. */
const namespaceMatches = async (
  selector: LabelSelector | undefined,
  request: AdmissionRequest,
  store: ObjectStore,
): Promise<boolean> => {
  if ((request.namespace === '' && !isNamespaceObject(request.entry)) || isEmptySelector(selector)) return true;
  return matcherOfSelector(selector).matches(await namespaceLabels(request, store));
};

/** True if the new or the old object matches. */
const objectMatches = (selector: LabelSelector | undefined, { operation, object, old }: AdmissionRequest): boolean => {
  if (isEmptySelector(selector)) return true;
  // The object of a CONNECT request, such as PodExecOptions, has no metadata, so even `NotIn` does not select it.
  if (operation === 'CONNECT') return false;
  const matcher = matcherOfSelector(selector);
  const matches = (one: KubeObject | undefined): boolean =>
    one !== undefined && matcher.matches(one.metadata?.labels ?? {});
  return matches(object) || matches(old);
};

type Selectors = Pick<MatchResources, 'namespaceSelector' | 'objectSelector'>;

export const selectorsMatch = async (
  { namespaceSelector, objectSelector }: Selectors,
  request: AdmissionRequest,
  store: ObjectStore,
): Promise<boolean> =>
  objectMatches(objectSelector, request) && (await namespaceMatches(namespaceSelector, request, store));

/** Applies a policy's `matchConstraints` or a binding's `matchResources`; undefined if they exclude the request. */
export const matchResources = async (
  match: MatchResources,
  request: AdmissionRequest,
  store: ObjectStore,
): Promise<ResourceEntry | undefined> => {
  const excluded = match.excludeResourceRules ?? [];
  if (matchRules(excluded, match.matchPolicy, request) !== undefined) return undefined;
  const rules = match.resourceRules ?? [];
  const entry = rules.length === 0 ? request.entry : matchRules(rules, match.matchPolicy, request);
  if (entry === undefined) return undefined;
  return (await selectorsMatch(match, request, store)) ? entry : undefined;
};
