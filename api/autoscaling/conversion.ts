/** Converts HorizontalPodAutoscalers between v1 and v2. A v1 object keeps the v2-only fields in annotations. */
import { decodeStruct } from '../codec/strict.ts';
import { structOf } from '../schema/schema.ts';
import type * as V1 from '../types/autoscaling-v1.ts';
import type * as V2 from '../types/autoscaling-v2.ts';
import { specFromV1, specToV1, statusFromV1, statusToV1 } from './v1-metrics.ts';

const prefix = 'autoscaling.alpha.kubernetes.io/';
const keysOf = {
  spec: ['metrics', 'behavior', 'scale-down-tolerance', 'scale-up-tolerance'],
  status: ['current-metrics', 'conditions'],
};
const conversionKeys = [...keysOf.spec, ...keysOf.status];
export const utilizationDefault = 80;

type Metadata = V1.HorizontalPodAutoscaler['metadata'];

/** Gives a v1 object those annotations of `old` that hold fields of its spec or of its status. */
export function keepAnnotatedFields(
  part: keyof typeof keysOf,
  { metadata = {} }: V1.HorizontalPodAutoscaler,
  old: V1.HorizontalPodAutoscaler | undefined,
): void {
  for (const key of keysOf[part]) {
    const value = old?.metadata?.annotations?.[prefix + key];
    if (value === undefined) delete metadata.annotations?.[prefix + key];
    else (metadata.annotations ??= {})[prefix + key] = value;
  }
}

/** Removes the annotations that only conversions write. */
function withoutConversionAnnotations(metadata: Metadata): Metadata {
  if (metadata?.annotations === undefined) return metadata;
  const annotations = Object.entries(metadata.annotations).filter(
    ([key]) => !key.startsWith(prefix) || !conversionKeys.includes(key.slice(prefix.length)),
  );
  const { annotations: _, ...kept } = metadata;
  return annotations.length > 0 ? { ...kept, annotations: Object.fromEntries(annotations) } : kept;
}

const isCpuUtilization = ({ type, resource }: V2.MetricSpec): boolean =>
  type === 'Resource' && resource?.name === 'cpu' && resource.target.averageUtilization !== undefined;

export const cpuShare = (averageUtilization: number): V2.MetricSpec => ({
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
});

/** Converts to the JSON of Kubernetes' internal type, which has Go's field names and omits no field. */
const goRules = (rules: V2.HPAScalingRules | undefined): unknown =>
  rules === undefined
    ? null
    : {
        StabilizationWindowSeconds: rules.stabilizationWindowSeconds ?? null,
        SelectPolicy: rules.selectPolicy ?? null,
        Policies:
          rules.policies?.map(({ type, value, periodSeconds }) => ({
            Type: type,
            Value: value,
            PeriodSeconds: periodSeconds,
          })) ?? null,
        Tolerance: rules.tolerance ?? null,
      };

const decodeAs = (type: string, value: unknown): object =>
  decodeStruct(value, structOf(`io.k8s.api.autoscaling.${type}`)).object;

/** Like Kubernetes, ignores an annotation that is not JSON of the expected type. */
function readAnnotation<T>(text: string | undefined, convert: (json: never) => T): T | undefined {
  try {
    return text === undefined ? undefined : convert(JSON.parse(text) as never);
  } catch {
    return undefined;
  }
}

/** Go ignores the case of JSON keys, so the annotation may have `ScaleUp` or `scaleUp`. */
function withCamelCaseKeys(json: unknown): unknown {
  if (Array.isArray(json)) return json.map(withCamelCaseKeys);
  if (typeof json !== 'object' || json === null) return json;
  return Object.fromEntries(
    Object.entries(json).map(([key, value]) => [key.charAt(0).toLowerCase() + key.slice(1), withCamelCaseKeys(value)]),
  );
}

function behaviorOfGo(json: unknown): V2.HorizontalPodAutoscalerBehavior | undefined {
  const behavior = decodeAs('v2.HorizontalPodAutoscalerBehavior', withCamelCaseKeys(json));
  return Object.keys(behavior).length === 0 ? undefined : behavior;
}

const listOf = (type: string, text: string | undefined): object[] | undefined =>
  readAnnotation(text, (items: unknown[]) => items.map((item) => decodeAs(type, item)));

const condition = (it: V2.HorizontalPodAutoscalerCondition): object => ({
  type: it.type,
  status: it.status,
  lastTransitionTime: it.lastTransitionTime ?? null,
  ...(it.reason && { reason: it.reason }),
  ...(it.message && { message: it.message }),
  ...(it.observedGeneration !== undefined && { observedGeneration: it.observedGeneration }),
});

function annotationsOf({ spec, status }: V2.HorizontalPodAutoscaler): Record<string, string> {
  const annotations: Record<string, string> = {};
  const add = (key: string, value: unknown): void => void (annotations[prefix + key] = JSON.stringify(value));
  const others = (spec?.metrics ?? []).filter((metric) => !isCpuUtilization(metric));
  if (others.length > 0) add('metrics', others.map(specToV1));
  if (status?.currentMetrics?.length) add('current-metrics', status.currentMetrics.map(statusToV1));
  if (spec?.behavior) {
    const { scaleUp, scaleDown } = spec.behavior;
    add('behavior', { ScaleUp: goRules(scaleUp), ScaleDown: goRules(scaleDown) });
  }
  if (status?.conditions?.length) add('conditions', status.conditions.map(condition));
  return annotations;
}

export function autoscalerToV1(object: V2.HorizontalPodAutoscaler): V1.HorizontalPodAutoscaler {
  const { spec, status } = object;
  const metadata = withoutConversionAnnotations(object.metadata);
  const annotations = { ...metadata?.annotations, ...annotationsOf(object) };
  const share = spec?.metrics?.find(isCpuUtilization)?.resource?.target.averageUtilization;
  const cpu = status?.currentMetrics?.find(({ type, resource }) => type === 'Resource' && resource?.name === 'cpu');
  const used = cpu?.resource?.current.averageUtilization;
  const { metrics: _, behavior: __, ...kept } = spec ?? ({} as V2.HorizontalPodAutoscalerSpec);
  const { conditions: ___, currentMetrics: ____, ...counts } = status ?? ({} as V2.HorizontalPodAutoscalerStatus);
  return {
    kind: 'HorizontalPodAutoscaler',
    apiVersion: 'autoscaling/v1',
    metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) },
    spec: { ...kept, ...(share !== undefined && { targetCPUUtilizationPercentage: share }) },
    status: {
      ...counts,
      currentReplicas: counts.currentReplicas ?? 0,
      ...(used !== undefined && { currentCPUUtilizationPercentage: used }),
    },
  };
}

export function autoscalerFromV1(object: V1.HorizontalPodAutoscaler): V2.HorizontalPodAutoscaler {
  const annotations = object.metadata?.annotations ?? {};
  const of = (key: string): string | undefined => annotations[prefix + key];
  const { targetCPUUtilizationPercentage: share, ...kept } = object.spec ?? ({} as V1.HorizontalPodAutoscalerSpec);
  const {
    currentCPUUtilizationPercentage: used,
    currentReplicas,
    ...counts
  } = object.status ?? ({} as V1.HorizontalPodAutoscalerStatus);
  const metrics = [
    ...((listOf('v1.MetricSpec', of('metrics')) ?? []) as V1.MetricSpec[]).map(specFromV1),
    ...(share === undefined ? [] : [cpuShare(share)]),
  ];
  const behavior = readAnnotation(of('behavior'), behaviorOfGo);
  const known = (listOf('v1.MetricStatus', of('current-metrics')) as V1.MetricStatus[] | undefined)?.map(statusFromV1);
  const measured: V2.MetricStatus[] | undefined =
    used === undefined
      ? undefined
      : [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: used } } }];
  const currentMetrics = known ?? measured;
  const conditions = listOf('v2.HorizontalPodAutoscalerCondition', of('conditions')) as
    | V2.HorizontalPodAutoscalerCondition[]
    | undefined;
  return {
    kind: 'HorizontalPodAutoscaler',
    apiVersion: 'autoscaling/v2',
    metadata: withoutConversionAnnotations(object.metadata) ?? {},
    spec: {
      ...kept,
      metrics: metrics.length > 0 ? metrics : [cpuShare(utilizationDefault)],
      ...(behavior && { behavior }),
    },
    status: {
      ...counts,
      ...(currentReplicas && { currentReplicas }),
      // kube-apiserver never omits this field: it is null if there are no metrics
      currentMetrics: currentMetrics ?? (null as unknown as V2.MetricStatus[]),
      ...(conditions && { conditions }),
    },
  };
}
