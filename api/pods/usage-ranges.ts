/** The ranges of usage history that nodes serve: an hour at high resolution, and a day. */
export const usageRanges = {
  hour: { periodMs: 15_000, slots: 240 },
  day: { periodMs: 300_000, slots: 288 },
} as const;
export type UsageRange = keyof typeof usageRanges;

export interface UsageSelection {
  readonly range: UsageRange;
  /** the namespace of the pods to include; default: all namespaces. '' selects only the node's own usage */
  readonly namespace?: string;
  /** only pods whose names begin with this */
  readonly podPrefix?: string;
}

/** Reads the query of `/usageHistory?range=hour&namespace=shop&podPrefix=web-`. Undefined for an unknown range. */
export function usageSelection(query: URLSearchParams): UsageSelection | undefined {
  const range = query.get('range') ?? 'hour';
  if (!Object.hasOwn(usageRanges, range)) return undefined;
  const namespace = query.get('namespace') ?? undefined;
  const podPrefix = query.get('podPrefix') ?? undefined;
  return { range: range as UsageRange, namespace, podPrefix };
}
