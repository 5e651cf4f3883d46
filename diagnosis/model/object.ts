import { compareText } from '../../api/meta/go-text.ts';
import type { ObjectMeta } from '../../api/types/meta-v1.ts';
import { isObject } from '../../base/json-object.ts';

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

/** Any object of the API, with only the fields that all kinds share. */
export interface AnyObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: Readonly<Record<string, unknown>> & { readonly conditions?: readonly Condition[] };
}

/** The parts that identify an object. `kind` is a KindInfo's id. */
export interface ObjectLink {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

function rawConditionsOf({ status }: AnyObject): Record<string, unknown>[] {
  const conditions: unknown = status?.conditions;
  return Array.isArray(conditions) ? conditions.filter(isObject) : [];
}

/** The condition of a custom resource may have any shape, so malformed fields are left out. */
const readCondition = ({ type, status, reason, message, lastTransitionTime }: Record<string, unknown>): Condition => ({
  type: textOf(type) ?? '',
  status: typeof status === 'boolean' ? (status ? 'True' : 'False') : (textOf(status) ?? ''),
  reason: textOf(reason),
  message: textOf(message),
  lastTransitionTime: textOf(lastTransitionTime),
});

export const conditionsOf = (object: AnyObject): Condition[] => rawConditionsOf(object).map(readCondition);

export function conditionOf(object: AnyObject, type: string): Condition | undefined {
  const found = rawConditionsOf(object).find((each) => each['type'] === type);
  return found && readCondition(found);
}

/** Returns the object's API group; '' for the core group. */
export const groupOf = ({ apiVersion = '' }: AnyObject): string =>
  apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')));

/** True if the object is in the namespace, or is that Namespace itself. '' matches all objects. */
export const isInNamespace = (link: ObjectLink, namespace: string): boolean =>
  namespace === '' || link.namespace === namespace || (link.kind === 'namespaces' && link.name === namespace);

/** Sorts objects by kind, namespace and name, so that a result does not depend on the order in which they arrived. */
export const byLink = ({ link: a }: { link: ObjectLink }, { link: b }: { link: ObjectLink }): number =>
  compareText(a.kind, b.kind) || compareText(a.namespace, b.namespace) || compareText(a.name, b.name);
