import { cpuShare, utilizationDefault } from '../../autoscaling/conversion.ts';
import { age, nameOf, none, unknown, unset } from '../../columns/cell-text.ts';
import type { Cell } from '../../columns/columns.ts';
import { specOf } from '../../meta/spec-of.ts';
import type {
  HorizontalPodAutoscaler,
  HPAScalingRules,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  MetricValueStatus,
} from '../../types/autoscaling-v2.ts';
import { kind } from '../kind.ts';
import {
  validateAutoscaler,
  validateAutoscalerStatus,
  validateAutoscalerUpdate,
} from './horizontal-pod-autoscaler-validation.ts';

const byPercent = { type: 'Percent', value: 100, periodSeconds: 15 };
const defaultScaleUp = (): HPAScalingRules => ({
  stabilizationWindowSeconds: 0,
  selectPolicy: 'Max',
  policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }, { ...byPercent }],
});
/** The default scale-down rules. They leave the stabilization window unset: the controller takes it from a flag. */
const defaultScaleDown = (): HPAScalingRules => ({ selectPolicy: 'Max', policies: [{ ...byPercent }] });

function autoscalerDefaults(object: HorizontalPodAutoscaler): void {
  const spec = specOf(object);
  spec.minReplicas ??= 1;
  if (!spec.metrics?.length) spec.metrics = [cpuShare(utilizationDefault)];
  if (!spec.behavior) return;
  const { scaleUp, scaleDown } = spec.behavior;
  spec.behavior = { scaleUp: { ...defaultScaleUp(), ...scaleUp }, scaleDown: { ...defaultScaleDown(), ...scaleDown } };
}

const metricsShownMax = 2;

interface MetricSides {
  readonly label: string;
  readonly target?: MetricTarget;
  readonly current?: MetricValueStatus;
}

/** Returns a metric's target and current value, whatever its source type (Resource, Pods, and so on). */
function sidesOf(spec: MetricSpec, status: MetricStatus | undefined): MetricSides {
  switch (spec.type) {
    case 'Resource':
      return { label: spec.resource?.name ?? '', target: spec.resource?.target, current: status?.resource?.current };
    case 'ContainerResource':
      return {
        label: spec.containerResource?.name ?? '',
        target: spec.containerResource?.target,
        current: status?.containerResource?.current,
      };
    case 'Pods':
      return { label: '', target: spec.pods?.target, current: status?.pods?.current };
    case 'Object':
      return { label: '', target: spec.object?.target, current: status?.object?.current };
    case 'External':
      return { label: '', target: spec.external?.target, current: status?.external?.current };
    default:
      return { label: '' };
  }
}

function metricText(spec: MetricSpec, status: MetricStatus | undefined): string {
  const { label, target, current } = sidesOf(spec, status);
  const prefix = label === '' ? '' : `${label}: `;
  if (target?.averageUtilization !== undefined) {
    const now = current?.averageUtilization;
    return `${prefix}${now === undefined ? unknown : `${now}%`}/${target.averageUtilization}%`;
  }
  if (target?.averageValue !== undefined) {
    const suffix = spec.type === 'Object' || spec.type === 'External' ? ' (avg)' : '';
    return `${prefix}${current?.averageValue ?? unknown}/${target.averageValue}${suffix}`;
  }
  return `${prefix}${current?.value ?? unknown}/${target?.value ?? '<auto>'}`;
}

function targets(object: HorizontalPodAutoscaler): string {
  const metrics = object.spec?.metrics ?? [];
  if (metrics.length === 0) return none;
  const texts = metrics.map((spec, index) => metricText(spec, object.status?.currentMetrics?.[index]));
  const shown = texts.slice(0, metricsShownMax).join(', ');
  return texts.length > metricsShownMax ? `${shown} + ${texts.length - metricsShownMax} more...` : shown;
}

export const autoscalerCells = (object: HorizontalPodAutoscaler, nowMs: number): Cell[] => [
  nameOf(object),
  `${object.spec?.scaleTargetRef?.kind ?? ''}/${object.spec?.scaleTargetRef?.name ?? ''}`,
  targets(object),
  object.spec?.minReplicas === undefined ? unset : String(object.spec?.minReplicas),
  object.spec?.maxReplicas ?? 0,
  object.status?.currentReplicas ?? 0,
  age(object, nowMs),
];

export const horizontalPodAutoscaler = kind<HorizontalPodAutoscaler>({
  group: 'autoscaling',
  version: 'v2',
  plural: 'horizontalpodautoscalers',
  generationOf: ['spec'],
  generationFeature: 'HPAGeneration',
  validate: validateAutoscaler,
  validateUpdate: validateAutoscalerUpdate,
  validateStatusUpdate: validateAutoscalerStatus,
  defaults: autoscalerDefaults,
  prepareForCreate(object) {
    // kube-apiserver writes null if there are no metrics
    object.status = { desiredReplicas: 0, currentMetrics: null as unknown as MetricStatus[] };
  },
  columns: { cells: autoscalerCells },
});
