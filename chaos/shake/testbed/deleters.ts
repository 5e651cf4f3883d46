import type { KubeObject } from '../../../client/types.ts';
import type { Step } from '../steps.ts';
import type { Change } from './history.ts';

/** True for the change that deletes an object, or marks it as deleted. */
export const isDeletion = ({ before, after }: Pick<Change, 'before' | 'after'>): boolean =>
  before !== undefined &&
  before.metadata?.deletionTimestamp === undefined &&
  (after === undefined || after.metadata?.deletionTimestamp !== undefined);

export interface SeenChange extends Pick<Change, 'revision' | 'before' | 'after'> {
  readonly isOperators: boolean;
  /** the scenario step during which the change happened */
  readonly step: Step | undefined;
}

const deletes = (step: Step, { kind, metadata }: KubeObject): boolean =>
  step.action === 'delete' && step.objects.some((one) => one.kind === kind && one.metadata.name === metadata?.name);

/** Maps each deletion's revision to who deleted the object. This is inferred, because the store does not record it. */
export function deletersOf(changes: readonly SeenChange[]): Map<number, string> {
  const deletedUids = new Set<string | undefined>();
  const deleterOf = ({ before, isOperators, step }: SeenChange): string => {
    if (isOperators) return 'the operator';
    if (step !== undefined && deletes(step, before!)) return `the step ${step.name}`;
    const owners = before!.metadata?.ownerReferences ?? [];
    const isGarbage = owners.length > 0 && owners.every(({ uid }) => deletedUids.has(uid));
    return isGarbage ? 'the garbage collector' : "the cluster's controllers";
  };
  const deleters = new Map<number, string>();
  for (const change of changes.filter(isDeletion)) {
    deleters.set(change.revision, deleterOf(change));
    deletedUids.add(change.before!.metadata?.uid);
  }
  return deleters;
}
