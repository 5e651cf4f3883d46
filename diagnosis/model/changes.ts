import type { Difference } from './differences.ts';
import type { ObjectLink } from './object.ts';

export interface ChangesRequest {
  readonly namespace: string;
  /** the uid of the object whose changes to return; '' for all objects */
  readonly uid: string;
  /** true to include what the cluster did by itself: status updates, and changes to objects that have an owner */
  readonly isWhole: boolean;
  readonly count: number;
}

export interface ChangeView {
  readonly id: number;
  readonly at: string;
  readonly type: 'created' | 'changed' | 'deleted';
  readonly link: ObjectLink;
  readonly differences: readonly Difference[];
  /** the object's health in this version */
  readonly level: 'good' | 'wait' | 'bad';
}

/** The number of changes in one minute, for the bar chart of the last hour. */
export interface Minute {
  readonly at: string;
  readonly intended: number;
  readonly others: number;
}

export interface ChangeList {
  readonly changes: readonly ChangeView[];
  readonly minutes: readonly Minute[];
  readonly hasMore: boolean;
  /** the start of the recorded history */
  readonly since: string;
  /** false while the dashboard's proxy is still loading the changes that happened before it started */
  readonly isComplete: boolean;
}

/** The field managers of the cluster's own components. Their writes are reactions to other changes. */
const ownPrograms = /^(kube-(controller-manager|scheduler)|kubelet|cloud-controller-manager|kuorum-.+)$/;

/**
 * True if a user or an external program made the change. Removed fields, a pod's node and the time of a deletion have
 * no field manager. Such changes count as a user's, except in a pod that has an owner.
 */
export const isIntended = (differences: readonly Difference[], isOwnedPod: boolean): boolean =>
  differences.some(
    ({ path, by }) => !path.startsWith('status') && (by === undefined ? !isOwnedPod : !ownPrograms.test(by)),
  );
