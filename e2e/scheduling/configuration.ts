import type { RecordingExtender } from './extender.ts';
import { zoneLabel } from './random-nodes.ts';

const withoutPreemption = { postFilter: { disabled: [{ name: '*' }] } };

export const profileNames = ['default-scheduler', 'own', 'packing'] as const;

/** A profile that uses most of the settings. */
const ownProfile = {
  schedulerName: profileNames[1],
  plugins: { ...withoutPreemption, multiPoint: { disabled: [{ name: 'TaintToleration' }] } },
  pluginConfig: [
    {
      name: 'NodeResourcesFit',
      args: {
        ignoredResources: ['example.com/gpu'],
        scoringStrategy: {
          type: 'RequestedToCapacityRatio',
          resources: [
            { name: 'cpu', weight: 3 },
            { name: 'memory', weight: 1 },
          ],
          requestedToCapacityRatio: {
            shape: [
              { utilization: 10, score: 0 },
              { utilization: 70, score: 9 },
              { utilization: 100, score: 3 },
            ],
          },
        },
      },
    },
    { name: 'InterPodAffinity', args: { hardPodAffinityWeight: 7, ignorePreferredTermsOfExistingPods: true } },
    {
      name: 'NodeAffinity',
      args: {
        addedAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [{ matchExpressions: [{ key: 'generation', operator: 'NotIn', values: ['0', '1'] }] }],
          },
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 5, preference: { matchExpressions: [{ key: 'disk', operator: 'Exists' }] } },
          ],
        },
      },
    },
    {
      name: 'PodTopologySpread',
      args: {
        defaultingType: 'List',
        defaultConstraints: [{ maxSkew: 1, topologyKey: zoneLabel, whenUnsatisfiable: 'DoNotSchedule' }],
      },
    },
  ],
};

const packingProfile = {
  schedulerName: profileNames[2],
  plugins: {
    ...withoutPreemption,
    score: { disabled: [{ name: 'ImageLocality' }], enabled: [{ name: 'NodeResourcesFit', weight: 5 }] },
  },
  pluginConfig: [
    {
      name: 'NodeResourcesFit',
      args: {
        scoringStrategy: {
          type: 'MostAllocated',
          resources: [
            { name: 'cpu', weight: 2 },
            { name: 'ephemeral-storage', weight: 1 },
            { name: 'example.com/gpu', weight: 4 },
          ],
        },
      },
    },
    {
      name: 'NodeResourcesBalancedAllocation',
      args: { resources: [{ name: 'cpu' }, { name: 'memory' }, { name: 'ephemeral-storage' }] },
    },
  ],
};

/** Returns a KubeSchedulerConfiguration that uses the given extender and disables preemption. */
export const configurationWith = (extender: RecordingExtender, kubeconfig: string): object => ({
  apiVersion: 'kubescheduler.config.k8s.io/v1',
  kind: 'KubeSchedulerConfiguration',
  leaderElection: { leaderElect: false },
  clientConnection: { kubeconfig, qps: 10_000, burst: 10_000 },
  percentageOfNodesToScore: 100,
  profiles: [{ schedulerName: profileNames[0], plugins: withoutPreemption }, ownProfile, packingProfile],
  extenders: [{ urlPrefix: extender.url, filterVerb: 'filter', bindVerb: 'bind', nodeCacheCapable: true }],
});
