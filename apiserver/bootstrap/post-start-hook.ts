import type { ObjectStore } from '../objects/object-store.ts';

/**
 * A task for the first start, such as the bootstrap of RBAC or namespaces. It runs when the store first answers, until
 * it succeeds once. Several API servers may run it at the same moment, so it must be idempotent.
 */
export interface PostStartHook {
  /** shown as `poststarthook/<name>` under /livez and /readyz */
  readonly name: string;
  /** other kube-apiserver health checks that this hook covers; clients request them by name */
  readonly otherChecks?: readonly string[];
  run(store: ObjectStore, signal: AbortSignal): Promise<void>;
}
