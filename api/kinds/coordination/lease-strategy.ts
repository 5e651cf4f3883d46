import { invalid, notSupported, type FieldError } from '../../meta/field-error.ts';
import { isQualifiedName } from '../../meta/names.ts';

/** The leader is the candidate with the oldest emulated version, so that all replicas understand what it writes. */
export const oldestEmulationVersion = 'OldestEmulationVersion';

/**
 * Checks the name of a strategy: one of Kubernetes, or, with a domain, that of another program which chooses the
 * leader.
 */
export function validateStrategy(strategy: string): FieldError[] {
  // a real server repeats the name of the field
  const path = 'spec.strategy.strategy';
  if (strategy.includes('/')) return isQualifiedName(strategy).map((why) => invalid(path, strategy, why));
  return strategy === oldestEmulationVersion ? [] : [notSupported(path, strategy, [oldestEmulationVersion])];
}
