/**
 * A runtime error in an expression, such as `no such key: x`. The operators `&&` and `||` ignore it if their other
 * operand decides the result.
 */
export class EvaluationError extends Error {
  override readonly name = 'EvaluationError';
}

/** The cost limit is exceeded. This always ends the evaluation, even inside `&&` and `||`. */
export class CostExceeded extends Error {
  override readonly name = 'CostExceeded';
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

export const noSuchOverload = (): EvaluationError => new EvaluationError('no such overload');
export const noSuchKey = (key: unknown): EvaluationError => new EvaluationError(`no such key: ${String(key)}`);

/** True unless `parse` throws. */
export const parses = (parse: () => unknown): boolean => {
  try {
    parse();
    return true;
  } catch {
    return false;
  }
};
