import { parseQuantity } from '../../api/meta/quantity.ts';
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerBehavior as Behavior,
  MetricSpec,
  MetricStatus,
  MetricTarget,
} from '../../api/types/autoscaling-v2.ts';
import { counted } from '../../base/text/counted.ts';
import type { AnyObject } from '../../diagnosis/model/object.ts';
import type { Fact } from './object-view.ts';

type Value = Partial<MetricTarget>;

/** The fields that we read from any type of metric. */
interface Metric {
  readonly name?: string;
  readonly container?: string;
  readonly metric?: { readonly name: string };
  readonly target?: Value;
  readonly current?: Value;
}

/** The default tolerance: an autoscaler does not scale while the ratio of usage to target is this close to 1. */
const toleranceDefault = '0.1';

const partOf = (metric: MetricSpec | MetricStatus | undefined): Metric =>
  metric?.resource ?? metric?.containerResource ?? metric?.pods ?? metric?.object ?? metric?.external ?? {};

const nameOf = ({ name, container, metric }: Metric): string =>
  container === undefined ? (name ?? metric?.name ?? '') : `${name ?? ''} of ${container}`;

/** Returns the current and the target value that the autoscaler compares, each as a string and a number. */
function comparedOf(target: Value, current: Value): readonly { readonly text: string; readonly amount: number }[] {
  if (target.averageUtilization !== undefined) {
    return [current, target].flatMap(({ averageUtilization: percent }) =>
      percent === undefined ? [] : [{ text: `${percent}%`, amount: percent }],
    );
  }
  const field = target.averageValue === undefined ? 'value' : 'averageValue';
  return [current, target].flatMap(({ [field]: text }) =>
    text === undefined ? [] : [{ text, amount: Number(parseQuantity(text).nano) }],
  );
}

/** Formats the replica calculation for one metric: `4 pods × 150% ÷ 50% = 12`. */
function arithmetic(metric: Metric, current: Metric, replicas: number, behavior?: Behavior): string {
  const [now, wanted] = comparedOf(metric.target ?? {}, current.current ?? {});
  if (now === undefined || wanted === undefined) return 'not measured';
  const ratio = now.amount / wanted.amount;
  const pods = counted(replicas, 'pod');
  const result = Math.ceil(replicas * ratio - 1e-9);
  const rules = ratio > 1 ? behavior?.scaleUp : behavior?.scaleDown;
  const tolerance = Number(parseQuantity(rules?.tolerance ?? toleranceDefault).nano) / 1e9;
  const isClose = 1 - tolerance <= ratio && ratio <= 1 + tolerance && result !== replicas;
  return `${pods} × ${now.text} ÷ ${wanted.text} = ${result}${isClose ? `, which is close enough to ${replicas}` : ''}`;
}

/**
 * Shows how an autoscaler calculates the number of pods. The autoscaler takes the highest result of all its metrics,
 * clamped to `minReplicas` and `maxReplicas`.
 */
export function autoscalerFacts(object: AnyObject): readonly Fact[] {
  const { spec, status, metadata } = object as HorizontalPodAutoscaler;
  const { apiVersion = '', kind = '', name = '' } = spec?.scaleTargetRef ?? {};
  const replicas = status?.currentReplicas ?? 0;
  const { minReplicas = 1, maxReplicas = 0 } = spec ?? {};
  const isBuiltIn = !apiVersion.includes('.') && (kind === 'Deployment' || kind === 'StatefulSet');
  const link = { kind: `${kind.toLowerCase()}s.apps`, namespace: metadata?.namespace ?? '', name };
  return [
    { label: 'Scales', text: name, ...(isBuiltIn && { link }) },
    ...(spec?.metrics ?? []).map((metric, i) => ({
      label: nameOf(partOf(metric)),
      text: arithmetic(partOf(metric), partOf(status?.currentMetrics?.[i]), replicas, spec?.behavior),
    })),
    {
      label: 'Pods',
      text: `${status?.desiredReplicas ?? replicas}, at least ${minReplicas} and at most ${maxReplicas}`,
    },
  ];
}
