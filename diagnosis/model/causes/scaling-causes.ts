import { getOwn } from '../../../api/meta/clone.ts';
import { matcherOfSelector, matcherOfSet } from '../../../api/meta/labels.ts';
import { mainAndSidecars } from '../../../api/pods/containers.ts';
import { hasPodLevelResources } from '../../../api/pods/pod-quantities.ts';
import type { Deployment } from '../../../api/types/apps-v1.ts';
import type { HorizontalPodAutoscaler } from '../../../api/types/autoscaling-v2.ts';
import type { PodDisruptionBudget } from '../../../api/types/policy-v1.ts';
import { briefOf } from '../brief.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, causeByRules, guess, note, suspicion, downgradeToNote, warning, type Cause, type Rule } from './cause.ts';
import { firstCause, kindIds, listOf, missingCause, nameOf, namespaceOf, uidOf } from './cluster-view.ts';
import type { ClusterView } from './cluster-view.ts';
import { nearMiss, workloadsOf } from './service-causes.ts';

const effect = 'cannot scale';
const scalableKinds = ['Deployment', 'StatefulSet', 'ReplicaSet', 'ReplicationController'] as const;

/** Rules that match the `reason: message` of an autoscaler's condition. */
const scalingRules: readonly Rule[] = [
  [
    /^FailedGetScale/,
    'it cannot read its target',
    'Correct the apiVersion, kind and name in scaleTargetRef. DaemonSets and Jobs cannot be scaled.',
    'spec.scaleTargetRef',
  ],
  [
    /^AmbiguousSelector/,
    'another autoscaler controls the same pods',
    'Keep one autoscaler, and move the metrics of the others into it.',
    'spec.scaleTargetRef',
  ],
  [
    /^FailedGet(Container)?ResourceMetric/,
    'it gets no metrics for its pods',
    guess(
      'Wait, because new pods have metrics only after about a minute. `kubectl top pods` shows whether there are metrics.',
    ),
    'spec.metrics',
  ],
  [
    /^FailedGet\w+Metric/,
    'it does not get its custom or external metric',
    guess("Correct the metric's name, or configure the adapter to serve it."),
    'spec.metrics',
  ],
];

const apiServiceKind = 'apiservices.apiregistration.k8s.io';

/** Advises installing a metrics adapter if a custom or external metric is missing and no APIService serves its API. */
function adapterAdvice(reason: string | undefined, cluster: ClusterView): string | undefined {
  const type = /^FailedGet(External|Pods|Object)Metric/.exec(reason ?? '')?.[1];
  const group = `${type === 'External' ? 'external' : 'custom'}.metrics.k8s.io`;
  if (type === undefined || !cluster.knows(apiServiceKind, '')) return undefined;
  if (cluster.links(apiServiceKind, '').some(({ name }) => name.endsWith(group))) return undefined;
  return `No APIService serves ${group}. Install an adapter for the metric.`;
}

function requestCause(
  autoscaler: HorizontalPodAutoscaler,
  target: Deployment | undefined,
  cluster: ClusterView,
): Cause | undefined {
  const { spec } = autoscaler;
  // a LimitRange may give the pods resource requests that their template lacks, so check an existing pod if any
  const selector = target?.spec?.selector;
  const isMap = spec?.scaleTargetRef.kind === 'ReplicationController';
  const matcher = isMap ? matcherOfSet({ ...selector } as Record<string, string>) : matcherOfSelector(selector);
  const [running] = cluster.pods(namespaceOf(autoscaler), matcher);
  const pod = running?.spec ?? target?.spec?.template?.spec;
  return firstCause(spec?.metrics, ({ containerResource: ofOne, resource = ofOne }) => {
    if (resource?.target.type !== 'Utilization' || (!ofOne && hasPodLevelResources(pod))) return undefined;
    const lacking = mainAndSidecars({ spec: pod }).find(
      ({ name, resources }) =>
        name === (ofOne?.container ?? name) &&
        (getOwn(resources?.requests, resource.name) ?? getOwn(resources?.limits, resource.name)) === undefined,
    );
    return (
      lacking &&
      bad(
        `${effect}: the container ${lacking.name} has no ${resource.name} request`,
        'Utilization is a percentage of the request.',
        `Set resources.requests.${resource.name} in each container of ${spec?.scaleTargetRef.name}.`,
        { field: 'spec.metrics' },
      )
    );
  });
}

export function autoscalerCause(autoscaler: HorizontalPodAutoscaler, cluster: ClusterView): Cause | undefined {
  const { scaleTargetRef, maxReplicas } = autoscaler.spec ?? {};
  const namespace = namespaceOf(autoscaler);
  const name = scaleTargetRef?.name ?? '';
  const kind = scalableKinds.find((each) => each === scaleTargetRef?.kind && !scaleTargetRef.apiVersion?.includes('.'));
  const missing = kind && missingCause(effect, { kind, namespace, name, field: 'spec.scaleTargetRef' }, cluster);
  if (missing) return missing;
  const target = kind && cluster.get(kindIds[kind], namespace, name);
  const [able, active, limited] = ['AbleToScale', 'ScalingActive', 'ScalingLimited'].map((type) =>
    conditionOf(autoscaler as AnyObject, type),
  );
  if (active?.reason === 'ScalingDisabled')
    return note('is off, because its target is scaled to 0', active.message ?? '', `Scale ${name} up.`);
  const noRequest =
    active?.status === 'False' ? requestCause(autoscaler, target as Deployment | undefined, cluster) : undefined;
  const failed = [able, active].find((condition) => condition?.status === 'False');
  if (failed !== undefined) {
    const cause = noRequest ?? causeByRules(scalingRules, `${effect}: `, `${failed.reason}: ${failed.message}`);
    if (cause?.what.includes('no metrics') && target) return { ...cause, level: 'wait', follows: [uidOf(target)] };
    return cause && { ...cause, advice: adapterAdvice(failed.reason, cluster) ?? cause.advice };
  }
  if (limited?.status !== 'True' || limited.reason !== 'TooManyReplicas') return undefined;
  return note(
    `wants more than its maximum of ${maxReplicas} pods`,
    limited.message ?? '',
    'Raise maxReplicas, or find out why the load is high.',
    { field: 'spec.maxReplicas' },
  );
}

const budgetKind = 'poddisruptionbudgets.policy';

export function budgetCause(budget: PodDisruptionBudget, cluster: ClusterView): Cause | undefined {
  const { spec, status } = budget;
  const namespace = namespaceOf(budget);
  if (!cluster.knows('pods', namespace)) return undefined;
  const selector = matcherOfSelector(spec?.selector);
  const pods = cluster.pods(namespace, selector);
  if (pods.length === 0) {
    if (workloadsOf(selector, namespace, cluster).length > 0) return undefined;
    return suspicion(
      'protects nothing: its selector matches no pod',
      nearMiss(selector, namespace, cluster),
      'Correct the selector.',
      { field: 'spec.selector' },
    );
  }
  const budgets = cluster.cached(budgetKind, `matchers in ${namespace}`, () =>
    listOf<PodDisruptionBudget>(cluster, budgetKind, namespace).map((each) => ({
      name: nameOf(each),
      matcher: matcherOfSelector(each.spec?.selector),
    })),
  );
  const rival = budgets.find(
    ({ name, matcher }) => name < nameOf(budget) && pods.some(({ metadata }) => matcher.matches(metadata?.labels)),
  );
  if (rival !== undefined)
    return suspicion(
      `blocks node drains: the budget ${rival.name} selects the same pods`,
      'A pod with two budgets cannot be evicted.',
      'Keep one budget for these pods.',
      { field: 'spec.selector' },
    );
  if (status?.disruptionsAllowed !== 0 || status.observedGeneration === undefined) return undefined;
  const { currentHealthy = 0, desiredHealthy = 0, expectedPods = 0 } = status;
  const field = spec?.minAvailable === undefined ? 'maxUnavailable' : 'minAvailable';
  const failure = conditionOf(budget as AnyObject, 'DisruptionAllowed');
  const why =
    failure?.reason === 'SyncFailed'
      ? (failure.message ?? '')
      : `It requires ${desiredHealthy} healthy pods, and ${currentHealthy} of ${expectedPods} are healthy.`;
  const unhealthy = pods.filter((pod) => briefOf(pod as AnyObject).level !== 'good').map(uidOf);
  const cause = warning(
    'blocks node drains: it allows no eviction',
    why,
    `${field === 'minAvailable' ? 'Lower' : 'Raise'} ${field}, or run more replicas.`,
    { field: `spec.${field}` },
  );
  if (desiredHealthy < expectedPods && unhealthy.length > 0)
    return { ...cause, advice: 'Look at its pods that are not ready.', follows: unhealthy };
  return downgradeToNote(cause);
}
