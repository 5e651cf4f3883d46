import { CostExceeded, type EvaluationError } from '../errors.ts';
import type { CelValue } from '../values.ts';

/** Returns the value of a variable; undefined if it has none. */
export type Variables = (name: string) => CelValue | undefined;

/** The state of one evaluation. */
export class Frame {
  cost = 0;
  /** loop variables and accumulators; a slot may hold an error, which is thrown only when the slot is read */
  readonly slots: (CelValue | EvaluationError)[] = [];
  readonly variables: Variables;
  readonly #limit: number;

  constructor(variables: Variables, limit: number) {
    this.variables = variables;
    this.#limit = limit;
  }

  spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.#limit) throw new CostExceeded();
  }
}
