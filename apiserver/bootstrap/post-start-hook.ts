import type { ObjectStore } from '../objects/object-store.ts';

/**
 * A startup task, such as creating the default roles or namespaces. It starts when the store first answers, and is
 * retried until it succeeds. Several API servers may run it at the same moment, so it must be idempotent.
 */
export interface PostStartHook {
  /** shown as `poststarthook/<name>` under /livez and /readyz */
  readonly name: string;
  /** more check names that report this hook's status, because clients ask for kube-apiserver's checks by name */
  readonly otherChecks?: readonly string[];
  run(store: ObjectStore, signal: AbortSignal): Promise<void>;
  /** True if one of the hook's objects is deleted or outdated. The hook then runs again. Reads only caches. */
  isUndone?(store: ObjectStore): boolean;
}
