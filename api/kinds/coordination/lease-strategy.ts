import { invalid, notSupported, type FieldError } from '../../meta/field-error.ts';
import { isQualifiedName } from '../../meta/names.ts';

/** Elects the candidate with the oldest emulated version, so that all other candidates can read the leader's writes. */
export const oldestEmulationVersion = 'OldestEmulationVersion';

/**
 * Validates a strategy name.
 * It must be the built-in name, or a name with a domain prefix, which stands for a third-party strategy.
 */
export function validateStrategy(strategy: string): FieldError[] {
  // kube-apiserver's errors have `strategy` twice in the path
  const path = 'spec.strategy.strategy';
  if (strategy.includes('/')) return isQualifiedName(strategy).map((why) => invalid(path, strategy, why));
  return strategy === oldestEmulationVersion ? [] : [notSupported(path, strategy, [oldestEmulationVersion])];
}
