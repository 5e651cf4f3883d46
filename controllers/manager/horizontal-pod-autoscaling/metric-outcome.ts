/**
 * Computes the replica count that each metric of an autoscaler proposes, and the metric's status.
 * The messages are those of kube-controller-manager.
 */
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import { matcherOfSelector } from '../../../api/meta/labels.ts';
import { formatQuantity, millisOf, parseQuantity } from '../../../api/meta/quantity.ts';
import type {
  ContainerResourceMetricSource,
  ExternalMetricSource,
  MetricIdentifier,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  MetricValueStatus,
  ObjectMetricSource,
  PodsMetricSource,
  ResourceMetricSource,
} from '../../../api/types/autoscaling-v2.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { FetchedMetric } from './fetched-metric.ts';
import type { Samples } from './pod-groups.ts';
import { proposeForAverage, proposeForShare, proposeForUtilization, proposeForValue, totalOf } from './proposals.ts';
import type { PodsView, Proposal, ResourceTarget } from './proposals.ts';
import { selectorText } from './selector-text.ts';

export interface MetricProposal {
  readonly replicas: number;
  /** names the metric in conditions and events */
  readonly name: string;
  readonly status: MetricStatus;
}

/** Why no replica count could be computed from a metric. */
export interface MetricFailure {
  /** the reason of the event and of the ScalingActive condition */
  readonly reason: string;
  /** the text of the event */
  readonly why: string;
  /** this metric's error, as quoted in the message that summarizes all failed metrics */
  readonly error: string;
}

export type MetricOutcome = MetricProposal | MetricFailure;

const noTarget = (kind: string): string =>
  `invalid ${kind} metric source: neither a value target nor an average value target was set`;
const milliOf = (text: string): bigint => millisOf(parseQuantity(text));

/** Formats a quantity: memory with a binary suffix (`64Mi`), everything else with a decimal one (`250m`). */
const amount = (milli: bigint, resource?: string): string =>
  formatQuantity({ nano: milli * 1_000_000n, format: resource === 'memory' ? 'BinarySI' : 'DecimalSI' });

function samplesOf(fetched: FetchedMetric, before: string): Samples {
  if ('samples' in fetched) return fetched.samples;
  throw new Error(`${before}: ${'error' in fetched ? fetched.error : 'no metrics returned'}`);
}

function totalIn(fetched: FetchedMetric, before: string): bigint {
  if ('values' in fetched) return totalOf(fetched.values);
  throw new Error(`${before}: ${'error' in fetched ? fetched.error : 'no metrics returned'}`);
}

interface ResourceProposal {
  readonly proposal: Proposal;
  readonly name: string;
  readonly current: MetricValueStatus;
}

function forResource(
  view: PodsView,
  fetched: FetchedMetric,
  of: ResourceTarget,
  target: MetricTarget,
): ResourceProposal {
  const { resource, container } = of;
  const { averageValue, averageUtilization } = target;
  const unable = `unable to get metrics for resource ${resource}`;
  if (averageValue !== undefined) {
    const proposal = withErrorPrefix(`failed to get ${resource} usage`, () =>
      proposeForAverage(view, samplesOf(fetched, unable), milliOf(averageValue), resource === 'cpu'),
    );
    return { proposal, name: `${resource} resource`, current: { averageValue: amount(proposal.usage, resource) } };
  }
  if (averageUtilization === undefined) {
    const which = 'neither an average utilization target nor an average value (usage) target was set';
    throw new Error(`invalid resource metric source: ${which}`);
  }
  const proposal = withErrorPrefix(`failed to get ${resource} utilization`, () =>
    proposeForUtilization(view, samplesOf(fetched, unable), of, averageUtilization),
  );
  const name = `${resource}${container === undefined ? '' : ' container'} resource utilization (percentage of request)`;
  const current = { averageUtilization: proposal.utilization, averageValue: amount(proposal.usage, resource) };
  return { proposal, name, current };
}

function ofResource(view: PodsView, { name, target }: ResourceMetricSource, fetched: FetchedMetric): MetricProposal {
  const { proposal, current, name: shown } = forResource(view, fetched, { resource: name }, target);
  return { replicas: proposal.replicas, name: shown, status: { type: 'Resource', resource: { name, current } } };
}

function ofContainer(
  view: PodsView,
  { name, container, target }: ContainerResourceMetricSource,
  fetched: FetchedMetric,
): MetricProposal {
  const { proposal, current, name: shown } = forResource(view, fetched, { resource: name, container }, target);
  const status = { type: 'ContainerResource', containerResource: { name, container, current } };
  return { replicas: proposal.replicas, name: shown, status };
}

function ofPods(view: PodsView, { metric, target }: PodsMetricSource, fetched: FetchedMetric): MetricProposal {
  const samples = samplesOf(fetched, `unable to get metric ${metric.name}`);
  const { replicas, usage } = proposeForAverage(view, samples, milliOf(target.averageValue ?? '0'), false);
  const status = { type: 'Pods', pods: { metric, current: { averageValue: amount(usage) } } };
  return { replicas, name: `pods metric ${metric.name}`, status };
}

/** Formats an external metric with its selector, as Go's `%+v` does. */
const withSelector = ({ name, selector }: MetricIdentifier): string =>
  `external metric ${name}(${selectorText(selector)})`;

function ofObject(
  view: PodsView,
  source: ObjectMetricSource,
  fetched: FetchedMetric,
  namespace: string,
): MetricProposal {
  const { describedObject, metric, target } = source;
  const { kind, name } = describedObject;
  const unable = `unable to get metric ${metric.name} on ${kind} ${namespace}/${name}`;
  const statusWith = (current: MetricValueStatus): MetricStatus => ({
    type: 'Object',
    object: { describedObject, metric, current },
  });
  if (target.type === 'Value' && target.value !== undefined) {
    const { replicas, usage } = proposeForValue(view, totalIn(fetched, unable), milliOf(target.value));
    return { replicas, name: `${kind} metric ${metric.name}`, status: statusWith({ value: amount(usage) }) };
  }
  const { averageValue } = target;
  if (target.type !== 'AverageValue' || averageValue === undefined) throw new Error(noTarget('object'));
  const { replicas, usage } = proposeForShare(view, totalIn(fetched, unable), milliOf(averageValue));
  return { replicas, name: withSelector(metric), status: statusWith({ averageValue: amount(usage) }) };
}

function ofExternal(
  view: PodsView,
  { metric, target }: ExternalMetricSource,
  fetched: FetchedMetric,
  namespace: string,
): MetricProposal {
  const unable = `unable to get external metric ${namespace}/${metric.name}/${selectorText(metric.selector)}`;
  const { averageValue, value } = target;
  const statusWith = (current: MetricValueStatus): MetricStatus => ({
    type: 'External',
    external: { metric, current },
  });
  if (averageValue !== undefined) {
    const { replicas, usage } = proposeForShare(view, totalIn(fetched, unable), milliOf(averageValue));
    return { replicas, name: withSelector(metric), status: statusWith({ averageValue: amount(usage) }) };
  }
  if (value === undefined) throw new Error(noTarget('external'));
  const { replicas, usage } = proposeForValue(view, totalIn(fetched, unable), milliOf(value));
  return { replicas, name: withSelector(metric), status: statusWith({ value: amount(usage) }) };
}

interface Source {
  readonly reason: string;
  /** names the metric in the error `failed to get … metric value` */
  readonly what: string;
  /** if set, that error continues with `failed to get <step>`, as in Kubernetes */
  readonly step?: string;
  readonly selector?: MetricIdentifier['selector'];
  calculate(): MetricProposal;
}

function sourceOf(view: PodsView, spec: MetricSpec, fetched: FetchedMetric, namespace: string): Source | undefined {
  const { type, resource, containerResource, pods, object, external } = spec;
  if (type === 'Resource' && resource) {
    const what = `${resource.name} resource`;
    return { reason: 'FailedGetResourceMetric', what, calculate: () => ofResource(view, resource, fetched) };
  }
  if (type === 'ContainerResource' && containerResource) {
    const what = `${containerResource.container} container`;
    const calculate = (): MetricProposal => ofContainer(view, containerResource, fetched);
    return { reason: 'FailedGetContainerResourceMetric', what, calculate };
  }
  if (type === 'Pods' && pods) {
    const { selector } = pods.metric;
    return { reason: 'FailedGetPodsMetric', what: 'pods', selector, calculate: () => ofPods(view, pods, fetched) };
  }
  if (type === 'Object' && object) {
    const { selector } = object.metric;
    const calculate = (): MetricProposal => ofObject(view, object, fetched, namespace);
    const step = object.target.type === 'AverageValue' ? `${object.metric.name} object metric` : undefined;
    return { reason: 'FailedGetObjectMetric', what: 'object', step, selector, calculate };
  }
  if (type !== 'External' || !external) return undefined;
  const what = `${external.metric.name} external`;
  const calculate = (): MetricProposal => ofExternal(view, external, fetched, namespace);
  const step = external.target.averageValue ? `${what} metric` : `external metric ${external.metric.name}`;
  return { reason: 'FailedGetExternalMetric', what, step, selector: external.metric.selector, calculate };
}

/** Returns the proposal of one metric, or why there is none. */
export function metricOutcome(
  view: PodsView,
  spec: MetricSpec,
  fetched: FetchedMetric,
  namespace: string,
): MetricOutcome {
  const source = sourceOf(view, spec, fetched, namespace);
  if (source === undefined) {
    const why = `unknown metric source type ${JSON.stringify(spec.type)}`;
    return { reason: 'InvalidMetricSourceType', why, error: why };
  }
  try {
    matcherOfSelector(source.selector); // throws for an invalid selector
    return source.calculate();
  } catch (error) {
    const why = messageOf(error);
    const cause = source.step ? `failed to get ${source.step}: ${why}` : why;
    return { reason: source.reason, why, error: `failed to get ${source.what} metric value: ${cause}` };
  }
}
