import { invalid, notSupported, type FieldError } from '../../meta/field-error.ts';
import { isQualifiedName } from '../../meta/names.ts';

/**
 * This strategy elects the candidate with the oldest emulated version, so that all candidates can read its writes.
 */
export const oldestEmulationVersion = 'OldestEmulationVersion';

/**
 * Validates a strategy name.
 * It is either built into Kubernetes, or domain-prefixed for a third-party program that picks the leader.
 */
export function validateStrategy(strategy: string): FieldError[] {
  // kube-apiserver's errors have `strategy` twice in the path
  const path = 'spec.strategy.strategy';
  if (strategy.includes('/')) return isQualifiedName(strategy).map((why) => invalid(path, strategy, why));
  return strategy === oldestEmulationVersion ? [] : [notSupported(path, strategy, [oldestEmulationVersion])];
}
