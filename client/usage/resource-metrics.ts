/** Decodes the answers of metrics.k8s.io, which an extension API server may send. */
import { parseQuantity, type Quantity } from '../../api/meta/quantity.ts';
import { decodeShape, type Decoded } from '../../base/json-shape.ts';

const usage = { '*': true } as const;
const metrics = {
  metadata: { name: 'string', namespace: 'string' },
  timestamp: 'string',
  window: 'string',
  usage,
  containers: { '[]': { name: 'string', usage } },
} as const;

/** PodMetrics, which has `containers`, or NodeMetrics, which has `usage`. Read the amounts with `quantityIn`. */
export type ResourceMetrics = Decoded<typeof metrics>;

/** Reads a quantity, which is a string or a number. Throws for any other value. */
export function quantityIn(value: unknown): Quantity {
  if (typeof value === 'string' || typeof value === 'number') return parseQuantity(String(value));
  throw new Error('the value of a metric must be a string or a number');
}

export const decodeMetrics = (answer: unknown): ResourceMetrics => decodeShape(answer, metrics);

export const decodeMetricsList = (answer: unknown): ResourceMetrics[] =>
  decodeShape(answer, { items: { '[]': metrics } }).items ?? [];
