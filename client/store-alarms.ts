/** True if a problem that a replica reports is the store's alarm for an exceeded quota. */
export const isFullStore = (problem: string): boolean => problem.includes('alarm:NOSPACE');

export const fullStoreText = 'the store has reached its quota, so all writes fail';
export const fullStoreAdvice =
  'Delete large ConfigMaps, Secrets or custom resources; writes resume within a minute. See docs/guides/store-maintenance.md';

/** True for the alarm that the members' data differs. Replicas add the name that it refers to, as in `(replica-3)`. */
export const isCorruptStore = (problem: string): boolean => problem.includes('alarm:CORRUPT');

export const corruptStoreText = 'the replicas have different data, so all writes fail';

export function corruptStoreAdvice(problem: string): string {
  const replica = /\((replica-\d+)\)/.exec(problem)?.[1];
  return replica === undefined
    ? 'See "Find differing replicas" in docs/guides/store-maintenance.md'
    : `Replace the one that differs with \`kuorum replace ${replica}\``;
}
