import { dateOf, invalidSinceLabel, lastUsedLabel } from '../../../api/meta/legacy-tokens.ts';
import type { Secret, ServiceAccount } from '../../../api/types/core-v1.ts';

const dayMs = 24 * 3_600_000;

const isDate = (text: string | undefined): text is string =>
  text !== undefined && /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

/**
 * True once the API servers have tracked token usage for at least `periodMs`. `since` is the date on which tracking
 * began.
 */
export const isTrackedLongEnough = (since: string | undefined, periodMs: number, nowMs: number): boolean =>
  isDate(since) && nowMs >= Date.parse(since) + dayMs + periodMs;

export interface TokenUse {
  /** the Secret's service account, if that exists */
  readonly account: ServiceAccount | undefined;
  readonly isMounted: boolean;
  readonly periodMs: number;
  readonly nowMs: number;
}

/**
 * Decides what happens to a token Secret that Kubernetes before 1.24 generated. It is invalidated after `periodMs`
 * without use, and deleted after another such period. A Secret counts as generated if its service account lists it.
 */
export function planTokenCleanup(secret: Secret, use: TokenUse): 'keep' | 'invalidate' | 'delete' {
  const { creationTimestamp, deletionTimestamp, labels, name } = secret.metadata ?? {};
  const oldestMs = use.nowMs - use.periodMs;
  if (secret.type !== 'kubernetes.io/service-account-token' || deletionTimestamp) return 'keep';
  if (Date.parse(creationTimestamp ?? '') >= oldestMs) return 'keep';
  const lastUsed = labels?.[lastUsedLabel];
  if (lastUsed !== undefined && (!isDate(lastUsed) || lastUsed >= dateOf(oldestMs))) return 'keep';
  const isAutomatic = use.account?.secrets?.some((listed) => listed.name === name) ?? false;
  if (!isAutomatic || use.isMounted) return 'keep';
  const invalidSince = labels?.[invalidSinceLabel];
  if (!isDate(invalidSince)) return 'invalidate';
  return invalidSince >= dateOf(oldestMs) ? 'keep' : 'delete';
}
