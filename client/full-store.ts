/** True if a problem that a replica reports is the store's alarm for an exceeded quota. */
export const isFullStore = (problem: string): boolean => problem.includes('alarm:NOSPACE');

export const fullStoreText = 'the store has reached its quota, so all writes fail';
export const fullStoreAdvice =
  'Delete large ConfigMaps, Secrets or custom resources; writes resume within a minute. See docs/guides/store-maintenance.md';
