import { claimEvaluator } from './claim-evaluator.ts';
import { deviceEvaluator } from './device-evaluator.ts';
import { countEvaluator, type Evaluator } from './evaluator.ts';
import { podEvaluator } from './pod-evaluator.ts';
import { serviceEvaluator } from './service-evaluator.ts';

/** Evaluators for kinds whose quotas cover more than the object count. */
export const specialEvaluators: readonly Evaluator<never>[] = [
  podEvaluator,
  serviceEvaluator,
  claimEvaluator,
  deviceEvaluator,
];

/** Resources that quotas do not cover, because their objects are never stored or are short-lived. */
const ignored: ReadonlySet<string> = new Set(['/bindings', '/events', 'events.k8s.io/events']);

const known = new Map<string, Evaluator>(specialEvaluators.map((own) => [`${own.group}/${own.resource}`, own]));
/** the maximum number of cached evaluators */
const knownMax = 4_096;

/** Returns the evaluator of a resource; undefined if quotas do not cover the resource. */
export function evaluatorOf(group: string, resource: string): Evaluator | undefined {
  const id = `${group}/${resource}`;
  if (ignored.has(id)) return undefined;
  const found = known.get(id) ?? countEvaluator(group, resource);
  if (known.size < knownMax) known.set(id, found);
  return found;
}
