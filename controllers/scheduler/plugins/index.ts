import type { FilterPlugin, ScorePlugin } from '../framework.ts';
import { dynamicResourcesFilter, dynamicResourcesScore } from './dynamic-resources.ts';
import { imageLocality } from './image-locality.ts';
import { interPodAffinityFilter, interPodAffinityScore } from './inter-pod-affinity.ts';
import { nodeAffinityFilter, nodeAffinityScore } from './node-affinity.ts';
import { nodeDeclaredFeatures } from './node-declared-features.ts';
import { nodeName } from './node-name.ts';
import { nodePorts } from './node-ports.ts';
import { balancedAllocation } from './node-resources-balanced-allocation.ts';
import { resourcesFitFilter, resourcesFitScore } from './node-resources-fit.ts';
import { nodeUnschedulable } from './node-unschedulable.ts';
import { nodeVolumeLimits } from './node-volume-limits.ts';
import { podTopologySpreadFilter, podTopologySpreadScore } from './pod-topology-spread.ts';
import { taintToleration } from './taint-toleration.ts';
import { volumeBinding, volumeBindingScore } from './volume-binding.ts';
import { volumeRestrictions } from './volume-restrictions.ts';
import { volumeZone } from './volume-zone.ts';

/** Filters run in this order, and only the first filter that rejects a node is reported. */
export const filterPlugins = [
  nodeName,
  nodeUnschedulable,
  taintToleration,
  nodeAffinityFilter(),
  nodePorts,
  resourcesFitFilter(),
  volumeRestrictions,
  nodeVolumeLimits,
  volumeBinding,
  volumeZone,
  podTopologySpreadFilter(),
  interPodAffinityFilter,
  dynamicResourcesFilter(),
  nodeDeclaredFeatures,
] as readonly FilterPlugin[];

export const scorePlugins = [
  taintToleration,
  nodeAffinityScore(),
  resourcesFitScore(),
  volumeBindingScore(),
  podTopologySpreadScore(),
  interPodAffinityScore(),
  dynamicResourcesScore,
  balancedAllocation(),
  imageLocality,
] as readonly ScorePlugin[];
