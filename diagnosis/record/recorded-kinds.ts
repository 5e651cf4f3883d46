import { sliceKind } from '../model/causes/service-causes.ts';
import type { KindInfo } from '../model/kinds.ts';

/** These kinds are not recorded, because they only duplicate other kinds or change all the time. */
const ignoredKinds = new Set([
  'leases.coordination.k8s.io',
  'endpoints',
  'componentstatuses',
  'events.events.k8s.io',
  'pods.metrics.k8s.io',
  'nodes.metrics.k8s.io',
]);

export const isFollowed = ({ id, verbs }: Pick<KindInfo, 'id' | 'verbs'>): boolean =>
  verbs.includes('watch') && !ignoredKinds.has(id);

/**
 * Returns the selector for listing a kind.
 * It excludes the EndpointSlices that the controller manages, because they only repeat the Service's pods.
 */
export const selectorOf = (kind: string): { readonly labelSelector?: string } =>
  kind === sliceKind
    ? { labelSelector: 'endpointslice.kubernetes.io/managed-by!=endpointslice-controller.k8s.io' }
    : {};
