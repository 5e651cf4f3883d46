/** Validates scheduling constraints: affinity, tolerations, taints and topology spread. */
import { duplicate, forbidden, invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { validateLabelSelector, validateValueCount } from '../meta/labels.ts';
import { isLabelValue } from '../meta/names.ts';
import type {
  Affinity,
  NodeSelector,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PodAffinity,
  PodAffinityTerm,
  Taint,
  Toleration,
  TopologySpreadConstraint,
} from '../types/core-v1.ts';
import type { LabelSelector } from '../types/meta-v1.ts';
import { dnsLabel, dnsSubdomain, each, named, oneOf, oneOfIfSet, qualifiedName } from './field-checks.ts';

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

function validateRequirement(requirement: NodeSelectorRequirement, path: string, strictValues: boolean): FieldError[] {
  const { operator } = requirement;
  const values = requirement.values ?? [];
  const errors = validateValueCount(requirement, path);
  if ((operator === 'Gt' || operator === 'Lt') && values.length !== 1) {
    errors.push(required(`${path}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'"));
  }
  if (!['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'].includes(operator)) {
    errors.push(invalid(`${path}.operator`, operator, 'not a valid selector operator'));
  }
  errors.push(...qualifiedName(`${path}.key`, requirement.key));
  if (strictValues)
    errors.push(...each(values, `${path}.values`, (value, at) => named(at, value, isLabelValue(value))));
  return errors;
}

function validateFieldRequirement(requirement: NodeSelectorRequirement, path: string): FieldError[] {
  const values = requirement.values ?? [];
  const errors: FieldError[] = [];
  if (requirement.operator !== 'In' && requirement.operator !== 'NotIn') {
    errors.push(invalid(`${path}.operator`, requirement.operator, 'not a valid selector operator'));
  } else if (values.length !== 1) {
    const why = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector";
    errors.push(required(`${path}.values`, why));
  }
  if (requirement.key !== 'metadata.name') {
    return [...errors, invalid(`${path}.key`, requirement.key, 'not a valid field selector key')];
  }
  return [...errors, ...each(values, `${path}.values`, (v, at) => dnsSubdomain(at, v))];
}

const validateTerm = (term: NodeSelectorTerm, path: string, strictValues: boolean): FieldError[] => [
  ...each(term.matchExpressions, `${path}.matchExpressions`, (r, at) => validateRequirement(r, at, strictValues)),
  ...each(term.matchFields, `${path}.matchFields`, validateFieldRequirement),
];

export function validateNodeSelector(selector: NodeSelector, path: string): FieldError[] {
  const at = `${path}.nodeSelectorTerms`;
  if (!selector.nodeSelectorTerms?.length) return [required(at, 'must have at least one node selector term')];
  return each(selector.nodeSelectorTerms, at, (term, termAt) => validateTerm(term, termAt, true));
}

const validateWeight = (weight: number, path: string): FieldError[] =>
  weight <= 0 || weight > 100 ? [invalid(`${path}.weight`, weight, 'must be in the range 1-100')] : [];

function validateLabelKeys(
  keys: string[] | undefined,
  selector: LabelSelector | undefined,
  path: string,
): FieldError[] {
  if (!keys?.length) return [];
  if (selector === undefined) return [forbidden(path, 'must not be specified when labelSelector is not set')];
  return each(keys, path, (key, at) => qualifiedName(at, key));
}

/**
 * Refuses a key of `matchLabelKeys` that the selector has twice.
 * Once is allowed, because the server may have merged the key into the selector.
 */
function validateMergedKeys(keys: readonly string[], selector: LabelSelector | undefined, path: string): FieldError[] {
  const seen = new Set(Object.keys(selector?.matchLabels ?? {}));
  const lastIndexes = new Map(keys.map((key, i) => [key, i]));
  const errors: FieldError[] = [];
  for (const { key } of selector?.matchExpressions ?? []) {
    if (seen.has(key) && lastIndexes.has(key)) {
      const at = `${path}[${lastIndexes.get(key)}]`;
      errors.push(invalid(at, key, 'exists in both matchLabelKeys and labelSelector'));
    }
    seen.add(key);
  }
  return errors;
}

function validatePodTerm(term: PodAffinityTerm, path: string): FieldError[] {
  const { labelSelector, matchLabelKeys, mismatchLabelKeys } = term;
  const errors = [
    ...validateLabelSelector(labelSelector, `${path}.labelSelector`),
    ...validateLabelSelector(term.namespaceSelector, `${path}.namespaceSelector`),
    ...(term.namespaces ?? []).flatMap((name) => dnsLabel(`${path}.namespace`, name)),
    ...validateLabelKeys(matchLabelKeys, labelSelector, `${path}.matchLabelKeys`),
    ...validateLabelKeys(mismatchLabelKeys, labelSelector, `${path}.mismatchLabelKeys`),
    ...validateMergedKeys(matchLabelKeys ?? [], labelSelector, path),
  ];
  const mismatched = new Set(mismatchLabelKeys);
  for (const [i, key] of (matchLabelKeys ?? []).entries()) {
    if (!mismatched.has(key)) continue;
    errors.push(invalid(`${path}.matchLabelKeys[${i}]`, key, 'exists in both matchLabelKeys and mismatchLabelKeys'));
  }
  if (!term.topologyKey) errors.push(required(`${path}.topologyKey`, 'can not be empty'));
  return [...errors, ...qualifiedName(`${path}.topologyKey`, term.topologyKey ?? '')];
}

const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';
const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';

function validatePodTerms(affinity: PodAffinity | undefined, path: string): FieldError[] {
  return [
    ...each(affinity?.[requiredField], `${path}.${requiredField}`, validatePodTerm),
    ...each(affinity?.[preferredField], `${path}.${preferredField}`, (term, at) => [
      ...validateWeight(term.weight, at),
      ...validatePodTerm(term.podAffinityTerm, `${at}.podAffinityTerm`),
    ]),
  ];
}

export function validateAffinity(affinity: Affinity | undefined, path: string): FieldError[] {
  const node = affinity?.nodeAffinity;
  const at = `${path}.nodeAffinity`;
  return [
    ...(node?.[requiredField] ? validateNodeSelector(node[requiredField], `${at}.${requiredField}`) : []),
    ...each(node?.[preferredField], `${at}.${preferredField}`, (term, termAt) => [
      ...validateWeight(term.weight, termAt),
      ...validateTerm(term.preference, `${termAt}.preference`, false),
    ]),
    ...validatePodTerms(affinity?.podAffinity, `${path}.podAffinity`),
    ...validatePodTerms(affinity?.podAntiAffinity, `${path}.podAntiAffinity`),
  ];
}

export function validateTolerations(tolerations: Toleration[] | undefined, path: string): FieldError[] {
  return each(tolerations, path, (toleration, at) => {
    const { key = '', operator = '', value = '', effect = '' } = toleration;
    const errors = key ? qualifiedName(`${at}.key`, key) : [];
    if (!key && operator !== 'Exists') {
      const why = 'operator must be Exists when `key` is empty, which means "match all values and all keys"';
      errors.push(invalid(`${at}.operator`, operator, why));
    }
    if (toleration.tolerationSeconds !== undefined && effect !== 'NoExecute') {
      errors.push(invalid(`${at}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set"));
    }
    if (operator === '' || operator === 'Equal') {
      const messages = isLabelValue(value);
      if (messages.length > 0) errors.push(invalid(`${at}.operator`, value, messages.join(';')));
    } else if (operator !== 'Exists') errors.push(notSupported(`${at}.operator`, operator, ['Equal', 'Exists']));
    else if (value) errors.push(invalid(`${at}.operator`, value, "value must be empty when `operator` is 'Exists'"));
    return effect ? [...errors, ...oneOfIfSet(`${at}.effect`, effect, effects)] : errors;
  });
}

export function validateTaints(taints: Taint[] | undefined, path: string): FieldError[] {
  const seen = new Set<string>();
  return each(taints, path, (taint, at) => {
    const errors = qualifiedName(`${at}.key`, taint.key);
    const messages = isLabelValue(taint.value ?? '');
    if (messages.length > 0) errors.push(invalid(`${at}.value`, taint.value, messages.join(';')));
    errors.push(...oneOf(`${at}.effect`, taint.effect, effects));
    const id = `${taint.effect}/${taint.key}`;
    if (seen.has(id)) {
      errors.push({ ...duplicate(at, taint), detail: 'taints must be unique by key and effect pair' });
    }
    seen.add(id);
    return errors;
  });
}

export function validateTopologySpread(
  constraints: TopologySpreadConstraint[] | undefined,
  path: string,
): FieldError[] {
  const idOf = (of: TopologySpreadConstraint): string => JSON.stringify([of.topologyKey, of.whenUnsatisfiable]);
  const lastIndexes = new Map(constraints?.map((constraint, i) => [idOf(constraint), i]));
  return each(constraints, path, (constraint, at, index) => {
    const { maxSkew, topologyKey, whenUnsatisfiable, minDomains } = constraint;
    const errors: FieldError[] = [];
    if (maxSkew <= 0) errors.push(invalid(`${at}.maxSkew`, maxSkew, 'must be greater than zero'));
    if (!topologyKey) errors.push(required(`${at}.topologyKey`, 'can not be empty'));
    errors.push(...oneOfIfSet(`${at}.whenUnsatisfiable`, whenUnsatisfiable ?? '', ['DoNotSchedule', 'ScheduleAnyway']));
    if (lastIndexes.get(idOf(constraint)) !== index) {
      errors.push(duplicate(`${at}.{topologyKey, whenUnsatisfiable}`, `{${topologyKey}, ${whenUnsatisfiable}}`));
    }
    if (minDomains !== undefined) {
      if (minDomains <= 0) errors.push(invalid(`${at}.minDomains`, minDomains, 'must be greater than zero'));
      if (whenUnsatisfiable !== 'DoNotSchedule') {
        const why = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${whenUnsatisfiable}`;
        errors.push(invalid(`${at}.minDomains`, minDomains, why));
      }
    }
    return [
      ...errors,
      ...oneOfIfSet(`${at}.nodeAffinityPolicy`, constraint.nodeAffinityPolicy, ['Honor', 'Ignore']),
      ...oneOfIfSet(`${at}.nodeTaintsPolicy`, constraint.nodeTaintsPolicy, ['Honor', 'Ignore']),
      ...validateLabelKeys(constraint.matchLabelKeys, constraint.labelSelector, `${at}.matchLabelKeys`),
      ...validateMergedKeys(constraint.matchLabelKeys ?? [], constraint.labelSelector, at),
      ...validateLabelSelector(constraint.labelSelector, `${at}.labelSelector`),
    ];
  });
}
