/** Computes a CRD's status: its accepted names, and whether it is served. It has no side effects. */
import { isConditionTrue, conditionOf, setCondition } from '../meta/conditions.ts';
import { deepEqual, semanticEqual } from '../meta/deep-equal.ts';
import { aggregateMessages } from '../meta/field-error.ts';
import { goQuote } from '../meta/go-text.ts';
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionCondition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionStatus,
} from '../types/apiextensions-v1.ts';
import { isCaBundle } from './validate-conversion.ts';

/** This finalizer keeps a deleted definition until its custom objects are gone. */
export const cleanupFinalizer = 'customresourcecleanup.apiextensions.k8s.io';

type Condition = CustomResourceDefinitionCondition;

/** Returns the CRD status with this condition set. The transition time changes only if `condition.status` does. */
export function withCondition(
  status: CustomResourceDefinitionStatus | undefined,
  condition: Condition,
  now: string,
): CustomResourceDefinitionStatus {
  const { type, status: state, reason = '', message = '' } = condition;
  return { ...status, conditions: setCondition(status?.conditions, { message, reason, status: state, type }, now) };
}

/** Collects the accepted names of the other CRDs in the API group. */
function namesInUse(others: readonly CustomResourceDefinition[]): { resources: Set<string>; kinds: Set<string> } {
  const resources = new Set<string>();
  const kinds = new Set<string>();
  for (const { status } of others) {
    const names = status?.acceptedNames;
    if (names === undefined) continue;
    for (const name of [names.plural, names.singular ?? '', ...(names.shortNames ?? [])]) resources.add(name);
    for (const kind of [names.kind, names.listKind ?? '']) kinds.add(kind);
  }
  resources.delete('');
  kinds.delete('');
  return { resources, kinds };
}

interface Naming {
  readonly names: CustomResourceDefinitionNames;
  readonly conflict: { readonly reason: string; readonly message: string } | undefined;
}

/** Accepts each requested name, unless another CRD in the API group already uses it. */
function settleNames(definition: CustomResourceDefinition, others: readonly CustomResourceDefinition[]): Naming {
  const { resources, kinds } = namesInUse(others);
  const wanted = definition.spec.names;
  const accepted: CustomResourceDefinitionNames = {
    ...(definition.status?.acceptedNames ?? { kind: '', plural: '' }),
  };
  let conflict: Naming['conflict'];
  const taken = (name: string, own: string, used: ReadonlySet<string>): boolean => name !== own && used.has(name);
  const message = (name: string): string => `${goQuote(name)} is already in use`;
  const settle = (field: 'plural' | 'singular' | 'kind' | 'listKind', reason: string, used: Set<string>): void => {
    const name = wanted[field] ?? '';
    if (taken(name, accepted[field] ?? '', used)) conflict = { reason, message: message(name) };
    else accepted[field] = name;
  };
  settle('plural', 'PluralConflict', resources);
  settle('singular', 'SingularConflict', resources);
  const own = accepted.shortNames ?? [];
  const clashes = (wanted.shortNames ?? []).filter((name) => !own.includes(name) && resources.has(name));
  if (clashes.length > 0) {
    conflict = { reason: 'ShortNamesConflict', message: aggregateMessages(clashes.map(message)) };
  } else if (wanted.shortNames === undefined) delete accepted.shortNames;
  else accepted.shortNames = wanted.shortNames;
  settle('kind', 'KindConflict', kinds);
  settle('listKind', 'ListKindConflict', kinds);
  if (wanted.categories === undefined) delete accepted.categories;
  else accepted.categories = wanted.categories;
  return { names: accepted, conflict };
}

const sameCondition = (one: Condition | undefined, other: Condition): boolean =>
  one?.status === other.status && one.reason === other.reason && one.message === other.message;

/** True if all requested names are already accepted. */
export const areNamesAccepted = ({ spec, status }: CustomResourceDefinition): boolean =>
  semanticEqual(spec.names, status?.acceptedNames);

/** Checks the names against `others`, the API group's other CRDs. Returns the new status; undefined if unchanged. */
export function withNames(
  definition: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
  now: string,
): CustomResourceDefinitionStatus | undefined {
  if (areNamesAccepted(definition)) return undefined;
  const { names, conflict } = settleNames(definition, others);
  const accepted: Condition =
    conflict === undefined
      ? { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }
      : { type: 'NamesAccepted', status: 'False', ...conflict };
  if (
    deepEqual(names, definition.status?.acceptedNames) &&
    sameCondition(conditionOf(definition, 'NamesAccepted'), accepted)
  ) {
    return undefined;
  }
  const status = withCondition({ ...definition.status, acceptedNames: names }, accepted, now);
  const established = conditionOf(definition, 'Established');
  if (established?.status === 'True') return status;
  const waiting: Condition =
    conflict === undefined
      ? {
          type: 'Established',
          status: 'False',
          reason: 'Installing',
          message: 'the initial names have been accepted',
        }
      : (established ?? {
          type: 'Established',
          status: 'False',
          reason: 'NotAccepted',
          message: 'not all names are accepted',
        });
  return withCondition(status, waiting, now);
}

/**
 * Returns the status with the condition Established; undefined if that condition would not change, or if the names are
 * not accepted.
 */
export function withEstablished(
  definition: CustomResourceDefinition,
  now: string,
): CustomResourceDefinitionStatus | undefined {
  if (!isConditionTrue(definition, 'NamesAccepted') || isConditionTrue(definition, 'Established')) return undefined;
  const caBundle = definition.spec.conversion?.webhook?.clientConfig?.caBundle;
  const verdict =
    caBundle && !isCaBundle(caBundle)
      ? { status: 'False', reason: 'InvalidCABundle', message: 'The conversion webhook CABundle is invalid' }
      : { status: 'True', reason: 'InitialNamesAccepted', message: 'the initial names have been accepted' };
  const established: Condition = { type: 'Established', ...verdict };
  if (sameCondition(conditionOf(definition, 'Established'), established)) return undefined;
  return withCondition(definition.status, established, now);
}
