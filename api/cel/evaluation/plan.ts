import { EvaluationError } from '../errors.ts';
import type { Frame } from './frame.ts';
import { CelOptional, type CelValue } from '../values.ts';

export type Step = (frame: Frame) => CelValue;

/**
 * The compiled form of an AST node. `constant` is its value if that is known before evaluation.
 *
 * A path is a chain of field and index accesses on a variable or a call's result: `self.ports[0].name`. In cel-go,
 * each field or index costs one unit, and the path as a whole costs one more (`endCost`). `endCost` is not charged if
 * the path is part of a longer path, is used as an index, or is a branch of `?:`.
 *
 *     self.a            costs 2: 1 for .a, and 1 as endCost; the variable `self` costs nothing
 *     x ? self.a : 1    costs 2: 1 as the endCost of x, and 1 for .a
 */
export interface Plan {
  readonly step: Step;
  readonly path?: Step;
  readonly endCost?: number;
  readonly constant?: CelValue;
}

export const constantPlan = (constant: CelValue): Plan => ({ step: () => constant, constant });

export const pathPlan = (path: Step, endCost: number): Plan => {
  if (endCost === 0) return { step: path, path, endCost };
  const step: Step = (frame) => {
    frame.spend(endCost);
    return path(frame);
  };
  return { step, path, endCost };
};

/** Returns the node's step without its `endCost`, for use inside a longer path. */
export const partOf = ({ path, step }: Plan): Step => path ?? step;

/** Adds a field or index to a path. An optional one (`.?a`) costs nothing if it finds no value. */
export const extendPath = (
  start: Plan,
  isOptional: boolean,
  select: (target: CelValue, frame: Frame) => CelValue,
): Plan => {
  const before = partOf(start);
  const path: Step = (frame) => {
    const target = before(frame);
    if (!isOptional && !(target instanceof CelOptional)) {
      frame.spend(1);
      return select(target, frame);
    }
    const found = select(target, frame);
    if (found !== CelOptional.none) frame.spend(1);
    return found;
  };
  return pathPlan(path, start.endCost ?? 1);
};

export const attempt = (step: Step, frame: Frame): CelValue | EvaluationError => {
  try {
    return step(frame);
  } catch (error) {
    if (error instanceof EvaluationError) return error;
    throw error;
  }
};

export const noSlot = -1;

/**
 * Optimizes a node in a loop that does not read the loop's variables, such as `self.a == self.b`. It runs only once
 * until `slot`, its innermost variable, changes, but each use is charged. CEL charges one unit for many operations that
 * take linear time, so a loop could otherwise block the server for minutes within the cost limit.
 */
export const invariantPlan = (plan: Plan, slot: number): Plan => {
  const run = partOf(plan);
  const once: Step = (frame) => {
    const slotWrites = slot === noSlot ? 0 : frame.slotWrites[slot]!;
    let known = frame.remembered.get(run);
    if (known?.slotWrites === slotWrites) frame.spend(known.cost);
    else {
      const costBefore = frame.cost;
      known = { outcome: attempt(run, frame), cost: frame.cost - costBefore, slotWrites };
      frame.remembered.set(run, known);
    }
    if (known.outcome instanceof EvaluationError) throw known.outcome;
    return known.outcome;
  };
  return plan.endCost === undefined ? { step: once } : pathPlan(once, plan.endCost);
};
