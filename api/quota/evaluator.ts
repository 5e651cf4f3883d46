import { quantityOf, type Quantity } from '../meta/quantity.ts';
import type { ScopedResourceSelectorRequirement } from '../types/core-v1.ts';
import type { QuantityList } from '../meta/quantity-list.ts';

/** The parts of an admission request that evaluators read. */
export interface QuotaOperation {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  readonly subresource: string;
}

/** Computes the quota usage of the objects of one API resource. It reads no clock: the caller passes `nowMs`. */
export interface Evaluator<T = unknown> {
  readonly group: string;
  readonly resource: string;
  /** true if the write can change the usage */
  handles(write: QuotaOperation, object: T, old: T | undefined): boolean;
  /** filters a quota's resource names, such as `requests.cpu`, down to those that this evaluator counts */
  matching(names: Iterable<string>): string[];
  usage(object: T, nowMs: number): QuantityList;
  /** why a quota that limits `names` refuses the object, such as a missing CPU request; '' if it is accepted */
  problem(names: readonly string[], object: T): string;
  /** true if the object matches a quota scope, such as BestEffort. Always false for most kinds */
  isInScope(scope: ScopedResourceSelectorRequirement, object: T): boolean;
}

export const one: Quantity = quantityOf(1n);

/** `count/pods`, `count/deployments.apps` */
export const countName = (group: string, resource: string): string =>
  `count/${group === '' ? resource : `${resource}.${group}`}`;

/** Older quota names for object counts, such as `secrets` for `count/secrets`. */
const aliases: Readonly<Record<string, string>> = {
  '/configmaps': 'configmaps',
  '/resourcequotas': 'resourcequotas',
  '/replicationcontrollers': 'replicationcontrollers',
  '/secrets': 'secrets',
};

/** Creates an evaluator that counts objects. */
export function countEvaluator(group: string, resource: string): Evaluator {
  const names = [countName(group, resource)];
  const alias = aliases[`${group}/${resource}`];
  if (alias !== undefined) names.push(alias);
  return {
    group,
    resource,
    handles: ({ operation, subresource }) => operation === 'CREATE' && subresource === '',
    matching: (wanted) => [...wanted].filter((name) => names.includes(name)),
    usage: () => new Map(names.map((name) => [name, one])),
    problem: () => '',
    isInScope: () => false,
  };
}

/** True if an object's `value`, such as its priority class name, satisfies the scope selector. */
export function matchesScope(
  { operator, values = [] }: ScopedResourceSelectorRequirement,
  value: string | undefined,
): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      return false;
  }
}
