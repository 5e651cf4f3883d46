import { hostPortsOf } from '../../../api/pods/host-ports.ts';
import { assumedRequests, heldRequests } from '../../../api/pods/pod-resources.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { keyOf } from '../../../client/types.ts';
import { affinityTermsOf } from '../affinity-terms.ts';
import type { PodInfo } from '../framework.ts';
import type { PodTraits } from '../pod-query.ts';

function traitsOf({ metadata }: Pod): PodTraits {
  const { namespace = '', labels = {} } = metadata ?? {};
  const isLeaving = metadata?.deletionTimestamp !== undefined;
  return { id: JSON.stringify([namespace, isLeaving, labels]), namespace, labels, isLeaving };
}

export const podInfoOf = (pod: Pod): PodInfo => ({
  pod,
  key: keyOf(pod),
  requests: heldRequests(pod),
  assumedRequests: heldRequests(pod, assumedRequests),
  hostPorts: hostPortsOf(pod),
  traits: traitsOf(pod),
  terms: affinityTermsOf(pod),
});
