import type { PodCondition, PodStatus } from '../../../api/types/core-v1.ts';

/** Returns the strategic merge patch from the old status to the wanted one. Undefined if they are equal. */
export function statusPatch(before: PodStatus | undefined, wanted: PodStatus): object | undefined {
  const patch = {
    ...wanted,
    conditions: wanted.conditions && [
      ...wanted.conditions.map((condition) => conditionPatch(before?.conditions, condition)),
      ...goneConditions(before?.conditions, wanted.conditions),
    ],
    hostIPs: withDeleteDirectives(before?.hostIPs, wanted.hostIPs),
    podIPs: withDeleteDirectives(before?.podIPs, wanted.podIPs),
  };
  if (isSame(inOrder(before), inOrder(patch))) return undefined;
  // Conditions that `wanted` reuses from `before` belong to other components, which may have changed them since.
  const foreign = wanted.conditions?.filter((each) => before?.conditions?.includes(each)).map(({ type }) => type);
  return { ...patch, conditions: patch.conditions?.filter(({ type }) => !foreign?.includes(type)) };
}

const clearable = ['reason', 'message'] as const;

/** Returns the patch of a condition. A patch merges fields, so an outdated `reason` or `message` is set to null. */
function conditionPatch(before: readonly PodCondition[] | undefined, wanted: PodCondition): { type: string } {
  const old = before?.find(({ type }) => type === wanted.type);
  const gone = clearable.filter((field) => old?.[field] && wanted[field] === undefined);
  return { ...wanted, ...Object.fromEntries(gone.map((field) => [field, null])) };
}

const goneConditions = (before: readonly PodCondition[] = [], wanted: readonly PodCondition[]): { type: string }[] =>
  before
    .filter(({ type }) => !wanted.some((kept) => kept.type === type))
    .map(({ type }) => ({ type, $patch: 'delete' }));

/** Adds delete directives for old addresses, because a patch merges lists. */
function withDeleteDirectives(
  before: readonly { ip: string }[] | undefined,
  wanted: readonly { ip: string }[] | undefined,
): object[] | undefined {
  const gone = (before ?? []).filter(({ ip }) => wanted?.every((kept) => kept.ip !== ip));
  return wanted && [...wanted, ...gone.map(({ ip }) => ({ ip, $patch: 'delete' }))];
}

/** Sorts the conditions by type, because their order does not matter. */
const inOrder = (status: { conditions?: { type: string }[] } | undefined): object | undefined =>
  status && { ...status, conditions: status.conditions?.toSorted((a, b) => (a.type < b.type ? -1 : 1)) };

/** True if `before` already has all values of `wanted`. Both are plain JSON; fields that `wanted` lacks are ignored. */
function isSame(before: unknown, wanted: unknown): boolean {
  if (before === wanted) return true;
  if (Array.isArray(wanted)) {
    return (
      Array.isArray(before) && before.length === wanted.length && wanted.every((item, i) => isSame(before[i], item))
    );
  }
  if (typeof wanted !== 'object' || wanted === null) return false;
  if (typeof before !== 'object' || before === null) return Object.values(wanted).every((value) => value === undefined);
  const known = before as Record<string, unknown>;
  return Object.entries(wanted).every(
    ([key, value]) => value === undefined || isSame(known[key], value) || (isEmpty(value) && known[key] === undefined),
  );
}
const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0;
