import type { Difference } from '../../diagnosis/model/differences.ts';

export interface ObjectRef {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export type DraftAction =
  /** `original` is the text that the editor began with */
  | { readonly type: 'edit'; readonly yaml: string; readonly original?: string }
  | { readonly type: 'scale'; readonly replicas: number }
  /** a rolling restart of the pods */
  | { readonly type: 'restart' }
  /** a rollback to the previous revision */
  | { readonly type: 'rollback' };

/**
 * Asks the proxy to change an object: `of` is the object, and `wish` is the change. With `isDryRun`, the API server
 * only checks the change and stores nothing.
 */
export interface DraftRequest {
  readonly of: ObjectRef;
  readonly wish: DraftAction;
  readonly isDryRun: boolean;
}

export interface Draft {
  /** the effect of the change, including defaults and admission */
  readonly differences: readonly Difference[];
}

const scaled = new Set(['deployments.apps', 'statefulsets.apps', 'replicasets.apps']);
const rolled = new Set(['deployments.apps', 'statefulsets.apps', 'daemonsets.apps']);

/** Returns the actions that the page offers for objects of this kind. */
export const draftActionsFor = (kind: string): readonly DraftAction['type'][] => [
  ...(scaled.has(kind) ? (['scale'] as const) : []),
  ...(rolled.has(kind) ? (['restart'] as const) : []),
  ...(kind === 'deployments.apps' ? (['rollback'] as const) : []),
  'edit',
];
