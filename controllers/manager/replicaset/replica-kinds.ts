import type { ReplicaSet } from '../../../api/types/apps-v1.ts';
import type { ReplicationController } from '../../../api/types/core-v1.ts';
import { matcherOfSelector, matcherOfSet, type LabelMatcher } from '../../../api/meta/labels.ts';
import { replicaSets, replicationControllers } from '../../../client/resources.ts';
import type { ResourceRef } from '../../../client/types.ts';

/** The kinds that keep a given number of pods running. They share controller code, but their selector types differ. */
export type ReplicaOwner = ReplicaSet | ReplicationController;

export interface ReplicaKind {
  readonly ref: ResourceRef<ReplicaOwner>;
  readonly queue: string;
  /** the component name in events */
  readonly component: string;
  /** true if the status has `terminatingReplicas` */
  readonly countsTerminating: boolean;
  readonly matcherOf: (owner: ReplicaOwner) => LabelMatcher;
}

export const replicaSetKind: ReplicaKind = {
  ref: replicaSets,
  queue: 'replicaset',
  component: 'replicaset-controller',
  countsTerminating: true,
  matcherOf: (owner) => matcherOfSelector(owner.spec?.selector),
};

export const replicationControllerKind: ReplicaKind = {
  ref: replicationControllers,
  queue: 'replicationmanager',
  component: 'replication-controller',
  countsTerminating: false,
  matcherOf: (owner) => {
    const { selector } = (owner as ReplicationController).spec ?? {};
    // treat an empty selector as matching no pods, or the ReplicationController would adopt the namespace's pods
    return selector === undefined || Object.keys(selector).length === 0
      ? matcherOfSelector(undefined)
      : matcherOfSet(selector);
  },
};
