/**
 * Usage tracking for tokens that never expire.
 * API servers record each token's use, and a controller removes unused tokens.
 */

/** the date of the last use */
export const lastUsedLabel = 'kubernetes.io/legacy-token-last-used';
/** the date from which the token is not accepted */
export const invalidSinceLabel = 'kubernetes.io/legacy-token-invalid-since';
/** the ConfigMap in kube-system that holds the date when tracking began */
export const trackingConfigMap = 'kube-apiserver-legacy-service-account-token-tracking';

/** Formats a time as a UTC date, such as `2026-01-31`. */
export const dateOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
