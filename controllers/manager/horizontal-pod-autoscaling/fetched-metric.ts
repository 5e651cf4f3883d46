import type { MetricSpec } from '../../../api/types/autoscaling-v2.ts';
import type { Samples } from './pod-groups.ts';

/** The answer of a metrics API for one metric of an autoscaler. Amounts are thousandths of the metric's unit. */
export type FetchedMetric =
  | { readonly samples: Samples }
  /** the values of a metric of type Object or External */
  | { readonly values: readonly bigint[] }
  /** the error message, worded as in Kubernetes' client */
  | { readonly error: string };

export type FetchedMetrics = ReadonlyMap<MetricSpec, FetchedMetric>;
