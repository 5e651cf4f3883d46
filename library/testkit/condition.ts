import { inspect, types } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { differences } from './differences.ts';
import type { Condition, KubernetesObject } from './types.ts';

interface StatusCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly observedGeneration?: number;
}

interface Conditioned {
  readonly metadata?: { readonly generation?: number };
  readonly status?: { readonly conditions?: readonly StatusCondition[]; readonly observedGeneration?: number };
}

const equalsIgnoringCase = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

function conditionText({ type, status, reason, message }: StatusCondition): string {
  const cause = [reason, message].filter((text) => text !== undefined && text !== '').join(': ');
  return `${type} is ${status}${cause === '' ? '' : ` (${cause})`}`;
}

/**
 * Checks a condition such as `Ready` or `Ready=False` as `kubectl wait --for=condition=…` does, and returns why it does
 * not hold; undefined if it holds. A condition from an earlier generation does not count.
 */
function missesCondition(object: Conditioned, wanted: string): string | undefined {
  const [type = '', status = 'True'] = wanted.split(/=(.*)/s);
  const conditions = object.status?.conditions ?? [];
  const found = conditions.find((condition) => equalsIgnoringCase(condition.type, type));
  if (found === undefined) {
    const others = conditions.map(({ type }) => type).join(', ');
    return `it has no condition ${type}${others === '' ? '' : `, only ${others}`}`;
  }
  if (!equalsIgnoringCase(found.status, status)) return conditionText(found);
  const generation = object.metadata?.generation ?? 0;
  const observed = found.observedGeneration ?? object.status?.observedGeneration ?? generation;
  if (observed >= generation) return undefined;
  return `${conditionText(found)} for generation ${observed}, but the object is at generation ${generation}`;
}

async function missesFunction(object: unknown, check: (object: never) => unknown): Promise<string | undefined> {
  try {
    if (await check(object as never)) return undefined;
  } catch (error) {
    return messageOf(error);
  }
  return `this is not true: ${check.toString()}`;
}

/** Throws for a condition that no object can meet, so that the wait fails at once and says why. */
export function checkCondition(condition: unknown): void {
  if (condition === undefined || condition === null) {
    throw new TypeError("waitFor() needs a condition such as 'Ready', or {} to wait until the object exists");
  }
  if (typeof condition !== 'object') return;
  JSON.stringify(condition, (field, value: unknown) => {
    if (typeof value !== 'function' && !types.isRegExp(value)) return value;
    const where = field === '' ? 'the condition' : `"${field}"`;
    throw new TypeError(
      `waitFor() compares only plain values, but ${where} is ${inspect(value)}. Pass a function as the whole condition`,
    );
  });
}

/** Returns why the object does not meet the condition; undefined if it does. */
export async function missing(object: unknown, condition: Condition<never>): Promise<string | undefined> {
  if (typeof condition === 'string') return missesCondition(object as Conditioned, condition);
  if (typeof condition === 'function') return missesFunction(object, condition as (object: never) => unknown);
  const lines = differences(object, condition, '', (object as KubernetesObject).kind === 'Secret');
  return lines.length === 0 ? undefined : lines.join('\n');
}
