import type { Service } from '../../api/types/core-v1.ts';
import { replicaSets, replicationControllers, services, statefulSets } from '../../client/resources.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';

const labels = { tier: 'a' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
const selector = { matchLabels: labels };

/** Objects whose selectors are used by the default topology spread constraints. */
export const owners: readonly (readonly [ResourceRef, (namespace: string) => KubeObject])[] = [
  [
    services,
    (namespace) =>
      ({ metadata: { name: 'web', namespace }, spec: { clusterIP: 'None', selector: { app: 'a' } } }) as Service,
  ],
  [replicaSets, (namespace) => ({ metadata: { name: 'own', namespace }, spec: { selector, template } }) as KubeObject],
  [
    statefulSets,
    (namespace) =>
      ({ metadata: { name: 'own', namespace }, spec: { selector, template, serviceName: 'web' } }) as KubeObject,
  ],
  [
    replicationControllers,
    (namespace) => ({ metadata: { name: 'own', namespace }, spec: { selector: labels, template } }) as KubeObject,
  ],
];

export const ownerKinds: readonly (readonly [apiVersion: string, kind: string])[] = [
  ['apps/v1', 'ReplicaSet'],
  ['apps/v1', 'StatefulSet'],
  ['v1', 'ReplicationController'],
];
