import type { ObjectRef } from './drafts.ts';

export type UseRange = 'hour' | 'day';

export interface UseRequest extends ObjectRef {
  readonly range: UseRange;
}

/**
 * The resource usage of a pod, a workload or a node.
 * The values are ordered oldest first, and null where nothing was measured.
 */
export interface UseView {
  /** thousandths of a CPU */
  readonly cpuMillis: readonly (number | null)[];
  readonly memoryBytes: readonly (number | null)[];
  /** false: the cluster keeps no usage history, and the values begin when the page was opened */
  readonly isHistory: boolean;
}
