import type { Pod } from '../types/core-v1.ts';

/** True if the pod has reached a phase that it never leaves. */
export const isPodFinished = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';

/** True if the pod has not finished and is not being deleted. Such a pod counts as one of its controller's replicas. */
export const isPodActive = (pod: Pod): boolean => !isPodFinished(pod) && pod.metadata?.deletionTimestamp === undefined;
