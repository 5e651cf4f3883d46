import { notSupported, type FieldError } from '../../meta/field-error.ts';
import { qualifiedName } from '../../validation/field-checks.ts';

/** Elects the candidate with the oldest emulated version, so that all other candidates can read the leader's writes. */
export const oldestEmulationVersion = 'OldestEmulationVersion';

/**
 * Validates a strategy name.
 * It must be the built-in name, or a name with a domain prefix, which stands for a third-party strategy.
 */
export function validateStrategy(strategy: string): FieldError[] {
  // kube-apiserver's errors have `strategy` twice in the path
  const path = 'spec.strategy.strategy';
  if (strategy.includes('/')) return qualifiedName(path, strategy);
  return strategy === oldestEmulationVersion ? [] : [notSupported(path, strategy, [oldestEmulationVersion])];
}
