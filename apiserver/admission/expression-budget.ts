/** Runs CEL expressions for admission control within a cost budget. */
import type { Expression } from '../../api/cel/admission-environment.ts';
import { evaluate } from '../../api/cel/cel.ts';
import type { CelValue } from '../../api/cel/values.ts';

/** The total cost limit for all expressions of a policy on one request. */
export const budgetMax = 10_000_000;
export const matchConditionsBudgetMax = 2_500_000;

const outOfBudget = 'validation failed due to running out of cost budget, no further validation rules will be run';

/** The budget is used up, so the remaining expressions do not run. */
export class OutOfBudget extends Error {
  override readonly name = 'OutOfBudget';
  constructor() {
    super(outOfBudget);
  }
}

export class Budget {
  #left: number;

  constructor(max: number) {
    this.#left = max;
  }

  spend(cost: number): void {
    this.#left -= cost;
    if (this.#left < 0) throw new OutOfBudget();
  }
}

export type Result = { readonly value: CelValue } | { readonly error: string };

/** Runs an expression and subtracts its cost from the budget. */
export const runExpression = (
  expression: Expression,
  variables: (name: string) => CelValue | undefined,
  budget: Budget,
): Result => {
  if (expression.program === undefined) return { error: `compilation error: ${expression.error}` };
  const outcome = evaluate(expression.program, variables);
  budget.spend(outcome.cost);
  if ('error' in outcome)
    return { error: `expression '${expression.text}' resulted in error: ${outcome.error.message}` };
  return { value: outcome.value };
};
