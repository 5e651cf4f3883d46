import type { Pod, ResourceRequirements } from '../types/core-v1.ts';
import { mainAndInit } from './containers.ts';
import { hasPodLevelResources } from './pod-quantities.ts';
import { amountOf } from './pod-resources.ts';

export type QosClass = 'Guaranteed' | 'Burstable' | 'BestEffort';
const counted = ['cpu', 'memory'];

interface WithResources {
  readonly resources?: ResourceRequirements;
}

function isGuaranteed({ resources }: WithResources): boolean {
  return counted.every((name) => {
    const limit = resources?.limits?.[name];
    const request = resources?.requests?.[name] ?? limit;
    if (limit === undefined || request === undefined) return false;
    return amountOf(name, limit) > 0 && amountOf(name, limit) === amountOf(name, request);
  });
}

const asksForNothing = ({ resources }: WithResources): boolean =>
  counted.every((name) =>
    [resources?.requests, resources?.limits].every((list) => amountOf(name, list?.[name] ?? '0') === 0),
  );

/** https://kubernetes.io/docs/concepts/workloads/pods/pod-qos/ */
export function qosClassOf(pod: Pod): QosClass {
  // pod-level resources replace those of the containers
  const containers: WithResources[] = pod.spec && hasPodLevelResources(pod.spec) ? [pod.spec] : mainAndInit(pod.spec);
  if (containers.every(asksForNothing)) return 'BestEffort';
  return containers.every(isGuaranteed) ? 'Guaranteed' : 'Burstable';
}
