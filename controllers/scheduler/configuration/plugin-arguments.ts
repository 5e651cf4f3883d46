import { decodePatched } from '../../../api/codec/body.ts';
import { errorText } from '../../../api/meta/field-error.ts';
import type { Pod, TopologySpreadConstraint } from '../../../api/types/core-v1.ts';
import { validateAffinity } from '../../../api/validation/scheduling.ts';
import type { FilterPlugin, ScorePlugin } from '../framework.ts';
import { bindingMsDefault } from '../devices/binding-conditions.ts';
import { balancedAllocation } from '../plugins/node-resources-balanced-allocation.ts';
import { dynamicResourcesFilter, dynamicResourcesScore } from '../plugins/dynamic-resources.ts';
import { imageLocality } from '../plugins/image-locality.ts';
import { interPodAffinityFilter, interPodAffinityScore } from '../plugins/inter-pod-affinity.ts';
import { nodeAffinityFilter, nodeAffinityScore } from '../plugins/node-affinity.ts';
import { nodeDeclaredFeatures } from '../plugins/node-declared-features.ts';
import { nodeName } from '../plugins/node-name.ts';
import { nodePorts } from '../plugins/node-ports.ts';
import { resourcesFitFilter, resourcesFitScore } from '../plugins/node-resources-fit.ts';
import { nodeUnschedulable } from '../plugins/node-unschedulable.ts';
import { nodeVolumeLimits } from '../plugins/node-volume-limits.ts';
import { podTopologySpreadFilter, podTopologySpreadScore } from '../plugins/pod-topology-spread.ts';
import { cpuAndMemory } from '../plugins/resource-scores.ts';
import type { ScoringStrategy, ShapePoint, WeightedResource } from '../plugins/resource-scores.ts';
import { taintToleration } from '../plugins/taint-toleration.ts';
import { volumeBinding, volumeBindingScore } from '../plugins/volume-binding.ts';
import { volumeRestrictions } from '../plugins/volume-restrictions.ts';
import { volumeZone } from '../plugins/volume-zone.ts';
import { defaultPreemption, type PreemptionBounds } from '../profile.ts';
import type { Section } from './section.ts';

/** A plugin after its arguments from `pluginConfig` have been applied. */
export interface ConfiguredPlugin {
  readonly filter?: FilterPlugin;
  readonly score?: ScorePlugin;
  readonly preemption?: PreemptionBounds;
  readonly volumesBoundMs?: number;
  readonly devicesBoundMs?: number;
}
/** `ignored` lists the resources that an extender manages and marks as `ignoredByScheduler`. */
type Configure = (args: Section, ignored: readonly string[]) => ConfiguredPlugin;

/** Casts plugins to `ConfiguredPlugin`. The cast is needed because each plugin has its own state type. */
const configured = ({ filter, score }: { filter?: unknown; score?: unknown }): ConfiguredPlugin =>
  ({ ...(filter !== undefined && { filter }), ...(score !== undefined && { score }) }) as ConfiguredPlugin;
const plain =
  (plugins: { filter?: unknown; score?: unknown }): Configure =>
  () =>
    configured(plugins);

const percentMax = 100;
const shapeScoreMax = 10;

function shapeOf(args: Section): ShapePoint[] {
  const points = args.sections('shape').map((point) => {
    const utilization = point.integer('utilization', 0, 0, percentMax);
    const score = point.integer('score', 0, 0, shapeScoreMax);
    point.end();
    return { utilization, score };
  });
  if (points.some(({ utilization }, i) => i > 0 && utilization <= (points[i - 1]?.utilization ?? 0)))
    args.fail('shape', 'utilization values must be sorted in increasing order');
  return points;
}

function resourcesOf(args: Section, weightMax = 100): readonly WeightedResource[] {
  const resources = args.sections('resources').map((each) => {
    const name = each.text('name', '');
    // 0 means the default
    const weight = each.integer('weight', 1, 0, weightMax) || 1;
    each.end();
    return { name, weight };
  });
  return resources.length === 0 ? cpuAndMemory : resources;
}

function nodeResourcesFit(args: Section, ignored: readonly string[]): ConfiguredPlugin {
  const resources = new Set([...args.texts('ignoredResources'), ...ignored]);
  const groups = args.texts('ignoredResourceGroups');
  const isIgnored = (name: string): boolean => resources.has(name) || groups.includes(name.split('/')[0] ?? '');
  const own = args.section('scoringStrategy');
  const types = ['LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio'] as const;
  const type = own.oneOf('type', types, 'LeastAllocated');
  const weights = resourcesOf(own);
  const ratio = own.section('requestedToCapacityRatio');
  const shape = shapeOf(ratio);
  ratio.end();
  own.end();
  if ((type === 'RequestedToCapacityRatio') !== shape.length > 0)
    own.fail(
      'requestedToCapacityRatio',
      'must have a shape if the type is RequestedToCapacityRatio, and otherwise none',
    );
  const strategy: ScoringStrategy = type === 'RequestedToCapacityRatio' ? { type, shape } : { type };
  return configured({ filter: resourcesFitFilter(isIgnored), score: resourcesFitScore(strategy, weights) });
}

function nodeAffinity(args: Section): ConfiguredPlugin {
  const fail = (why: string): never => args.fail('addedAffinity', why.replaceAll('spec.affinity.nodeAffinity.', ''));
  const pod = { spec: { affinity: { nodeAffinity: args.raw('addedAffinity') } } };
  const { spec } = decodePatched(pod, { group: '', version: 'v1', kind: 'Pod' }, 'Strict', fail).object as Pod;
  // unlike a pod, a profile may use any weight
  const error = validateAffinity(spec?.affinity, 'spec.affinity').find(({ field }) => !field.endsWith('.weight'));
  if (error) fail(errorText(error));
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const preferred = spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution;
  return configured({ filter: nodeAffinityFilter(required), score: nodeAffinityScore(preferred) });
}

function podTopologySpread(args: Section): ConfiguredPlugin {
  const type = args.oneOf('defaultingType', ['System', 'List'] as const, 'System');
  const constraints = args.sections('defaultConstraints').map((each): TopologySpreadConstraint => {
    const constraint = {
      maxSkew: each.integer('maxSkew', 0, 1),
      topologyKey: each.text('topologyKey', ''),
      whenUnsatisfiable: each.oneOf('whenUnsatisfiable', ['DoNotSchedule', 'ScheduleAnyway', ''] as const, ''),
      minDomains: each.integer('minDomains', 1),
      nodeAffinityPolicy: each.oneOf('nodeAffinityPolicy', ['Honor', 'Ignore'] as const, 'Honor'),
      nodeTaintsPolicy: each.oneOf('nodeTaintsPolicy', ['Honor', 'Ignore'] as const, 'Ignore'),
    };
    if (constraint.maxSkew === 0) each.fail('maxSkew', 'must be greater than 0');
    if (constraint.topologyKey === '') each.fail('topologyKey', 'can not be empty');
    if (constraint.whenUnsatisfiable === '') each.fail('whenUnsatisfiable', 'can not be empty');
    each.end();
    return constraint;
  });
  if (type === 'System' && constraints.length > 0)
    args.fail('defaultingType', 'must be List if there are defaultConstraints');
  const defaults = type === 'List' ? constraints : undefined;
  return configured({ filter: podTopologySpreadFilter(defaults), score: podTopologySpreadScore(defaults) });
}

function interPodAffinity(args: Section): ConfiguredPlugin {
  const requiredWeight = args.integer('hardPodAffinityWeight', 1, 0, percentMax);
  const ignoresOthers = args.boolean('ignorePreferredTermsOfExistingPods', false);
  return configured({
    filter: interPodAffinityFilter,
    score: interPodAffinityScore({ requiredWeight, ignoresOthers }),
  });
}

function preemption(args: Section): ConfiguredPlugin {
  const { candidatesMin, candidatesShare } = defaultPreemption;
  const percent = args.integer('minCandidateNodesPercentage', candidatesShare * percentMax, 0, percentMax);
  const least = args.integer('minCandidateNodesAbsolute', candidatesMin);
  if (percent + least === 0)
    args.fail('minCandidateNodesPercentage', 'cannot be zero if minCandidateNodesAbsolute is also zero');
  return { preemption: { candidatesMin: least, candidatesShare: percent / percentMax } };
}

const secondMs = 1000;
const bindTimeoutSeconds = 600;

function volumes(args: Section): ConfiguredPlugin {
  const shape = shapeOf(args);
  return {
    ...configured({ filter: volumeBinding, score: volumeBindingScore(shape.length > 0 ? shape : undefined) }),
    volumesBoundMs: args.integer('bindTimeoutSeconds', bindTimeoutSeconds) * secondMs,
  };
}

function devices(args: Section): ConfiguredPlugin {
  // `filterTimeout` is accepted but ignored, because we limit the search for devices by attempts, not by time
  args.durationMs('filterTimeout', 0);
  const devicesBoundMs = args.durationMs('bindingTimeout', bindingMsDefault);
  if (devicesBoundMs < secondMs) args.fail('bindingTimeout', 'must be at least 1 second');
  return {
    ...configured({ filter: dynamicResourcesFilter(devicesBoundMs), score: dynamicResourcesScore }),
    devicesBoundMs,
  };
}

/**
 * Kubernetes' plugins in their default order. Plugins that map to undefined have no settings, and cannot be turned off.
 */
export const knownPlugins: Readonly<Record<string, Configure | undefined>> = {
  SchedulingGates: undefined,
  PrioritySort: undefined,
  NodeName: plain({ filter: nodeName }),
  NodeUnschedulable: plain({ filter: nodeUnschedulable }),
  TaintToleration: plain({ filter: taintToleration, score: taintToleration }),
  NodeAffinity: nodeAffinity,
  NodePorts: plain({ filter: nodePorts }),
  NodeResourcesFit: nodeResourcesFit,
  VolumeRestrictions: plain({ filter: volumeRestrictions }),
  NodeVolumeLimits: plain({ filter: nodeVolumeLimits }),
  VolumeBinding: volumes,
  VolumeZone: plain({ filter: volumeZone }),
  PodTopologySpread: podTopologySpread,
  InterPodAffinity: interPodAffinity,
  DynamicResources: devices,
  DefaultPreemption: preemption,
  NodeResourcesBalancedAllocation: (args) =>
    configured({ score: balancedAllocation(resourcesOf(args, 1).map(({ name }) => name)) }),
  ImageLocality: plain({ score: imageLocality }),
  DefaultBinder: undefined,
  NodeDeclaredFeatures: plain({ filter: nodeDeclaredFeatures }),
  GangScheduling: plain({}),
};
