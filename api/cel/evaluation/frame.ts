import { CostExceeded, type EvaluationError } from '../errors.ts';
import type { CelValue } from '../values.ts';

/** Returns the value of a variable; undefined if it has none. */
export type Variables = (name: string) => CelValue | undefined;

/** The outcome of a step, which holds until a slot changes. */
interface Remembered {
  readonly outcome: CelValue | EvaluationError;
  readonly cost: number;
  readonly slotWrites: number;
}

/** The limit for work that CEL's cost leaves out, such as the iterations of `list.filter(x, false)`. */
const workMax = 5_000_000;

/** The state of one evaluation. */
export class Frame {
  cost = 0;
  /** loop variables and accumulators; a slot may hold an error, which is thrown only when the slot is read */
  readonly slots: (CelValue | EvaluationError)[] = [];
  /** how often each slot has been written */
  readonly slotWrites: number[] = [];
  readonly remembered = new Map<object, Remembered>();
  readonly variables: Variables;
  readonly #limit: number;
  #work = 0;

  constructor(variables: Variables, limit: number) {
    this.variables = variables;
    this.#limit = limit;
  }

  write(slot: number, value: CelValue | EvaluationError): void {
    this.slots[slot] = value;
    this.slotWrites[slot] = (this.slotWrites[slot] ?? 0) + 1;
  }

  spend(cost: number): void {
    this.cost += cost;
    if (this.cost > this.#limit) throw new CostExceeded();
  }

  /** Counts steps apart from `cost`, which must equal that of Kubernetes. */
  work(steps: number): void {
    this.#work += steps;
    if (this.#work > workMax) throw new CostExceeded();
  }
}
