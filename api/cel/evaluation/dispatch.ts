import type { Overload } from '../environment.ts';
import { EvaluationError } from '../errors.ts';
import { sorting } from '../libraries/costs.ts';
import type { Frame } from './frame.ts';
import type { Step } from './plan.ts';
import type { CelType } from '../types.ts';
import { CelList, CelMap, CelObject, CelOptional, runtimeType, type CelValue } from '../values.ts';

/** True if the value matches the type. `isDeep` also checks a list's first element. */
const matches = (value: CelValue, type: CelType, isDeep: boolean): boolean => {
  switch (type.kind) {
    case 'dyn':
    case 'param':
      return true;
    case 'list':
      return (
        value instanceof CelList && (!isDeep || value.size === 0 || matches(value.get(0), type.parameters[0]!, true))
      );
    case 'map':
      return value instanceof CelMap;
    case 'struct':
      return value instanceof CelObject || value instanceof CelMap;
    case 'opaque':
      if (type.name === 'optional_type') return value instanceof CelOptional;
      return runtimeType(value).name === type.name;
    default:
      return runtimeType(value).kind === type.kind;
  }
};

const noOverload = (name: string, args: readonly CelValue[]): EvaluationError => {
  const types = args.map((arg) => runtimeType(arg).name).join(', ');
  return new EvaluationError(`no such overload: ${name}(${types})`);
};

/** Evaluates the arguments. If one of them fails, the call is still charged one cost unit. */
const argumentsOf = (operands: readonly Step[], frame: Frame): CelValue[] => {
  try {
    return operands.map((operand) => operand(frame));
  } catch (error) {
    if (error instanceof EvaluationError) frame.spend(1);
    throw error;
  }
};

const sorts: ReadonlySet<string> = new Set(['sort', '@sortByAssociatedKeys']);

/**
 * cel-go finds the cost of these functions by overload, whereas Kubernetes finds that of its own by name. So a call
 * costs one unit if `dyn` arguments leave several overloads possible.
 */
const pricedByOverload = sorts.union(new Set('@in _+_ _<_ _<=_ _>_ _>=_ bytes string'.split(' ')));

/**
 * Compiles a function call into a step, which runs the first of `overloads` that matches the arguments' runtime types.
 * It charges the cost before the call, unless the cost depends on the result. So an operation that would exceed the
 * cost limit, such as comparing two long lists, never starts.
 */
export const planCall = (name: string, overloads: readonly Overload[], operands: readonly Step[]): Step => {
  const isAmbiguous = overloads.length > 1;
  const costsOne = isAmbiguous && pricedByOverload.has(name);
  return (frame) => {
    const args = argumentsOf(operands, frame);
    const overload = overloads.find((one) => one.args.every((type, index) => matches(args[index]!, type, isAmbiguous)));
    if (overload === undefined) throw noOverload(name, args);
    const { cost, run } = overload;
    if (costsOne && cost !== undefined) {
      frame.spend(1);
      frame.work((sorts.has(name) ? sorting : cost)(args, null));
      return run(...args);
    }
    const needsResult = cost !== undefined && cost.length > 1;
    if (!needsResult) frame.spend(cost === undefined ? 1 : cost(args, null));
    const result = run(...args);
    if (needsResult) frame.spend(cost(args, result));
    return result;
  };
};
