/**
 * Compiles a type-checked syntax tree into functions that can run many times. Each step adds its cost in the units of
 * cel-go. A run that exceeds the cost limit ends with CostExceeded.
 */
import { listCost, mapCost, structCost } from '../libraries/costs.ts';
import type { CallNode, ComprehensionNode, Expr, ListNode, MapNode, SelectNode, StructNode } from '../syntax/ast.ts';
import type { Checked } from '../checking/checker.ts';
import { planCall } from './dispatch.ts';
import type { Environment } from '../environment.ts';
import { EvaluationError, noSuchKey, noSuchOverload } from '../errors.ts';
import { Frame } from './frame.ts';
import {
  attempt,
  constantPlan,
  partOf,
  extendPath,
  invariantPlan,
  noSlot,
  pathPlan,
  type Plan,
  type Step,
} from './plan.ts';
import { compilePattern } from '../regex.ts';
import { selectField, selectIndex, testField } from './selection.ts';
import { ArrayList, CelList, CelMap, CelOptional, EntryMap, mapKey, type CelValue } from '../values.ts';

type Scope = ReadonlyMap<string, number>;

/** Conversion functions that are evaluated at compile time if their argument is constant. */
const conversions: ReadonlySet<string> = new Set(
  'bool bytes double duration dyn int string timestamp type uint'.split(' '),
);
const patternFunctions: ReadonlySet<string> = new Set(['matches', 'find', 'findAll']);

const asBool = (value: CelValue): boolean => {
  if (typeof value !== 'boolean') throw noSuchOverload();
  return value;
};

const emptyFrame = (): Frame => new Frame(() => undefined, Number.POSITIVE_INFINITY);

/** Builds a constant map at compile time. If the map is invalid, the error is thrown at run time instead. */
const knownMap = (fill: Step): Plan => {
  try {
    return constantPlan(fill(emptyFrame()));
  } catch {
    return { step: fill };
  }
};

/** `x in ['a', 'b']`: a literal list becomes a set, and the lookup adds nothing to the CEL cost. */
const planMembership = (item: Plan, list: Plan): Plan | undefined => {
  const { constant } = list;
  if (!(constant instanceof CelList)) return undefined;
  if (constant.size === 0) return constantPlan(false);
  const keys = new Set(Array.from(constant.values(), mapKey));
  if (keys.has(undefined)) return undefined;
  return { step: (frame) => keys.has(mapKey(item.step(frame)) ?? '') };
};

class Planner {
  readonly #checked: Checked;
  readonly #env: Environment;
  /** an inner loop has higher slots than the loops around it */
  #slotCount = 0;
  /** the first slot of the innermost loop around the current node */
  #loopSlot = noSlot;
  /** the highest slot that the current node reads */
  #highestRead = noSlot;

  constructor(checked: Checked, env: Environment) {
    this.#checked = checked;
    this.#env = env;
  }

  plan(expr: Expr, scope: Scope): Plan {
    const before = this.#highestRead;
    this.#highestRead = noSlot;
    const plan = this.#node(expr, scope);
    const slot = this.#highestRead;
    this.#highestRead = Math.max(before, slot);
    return slot < this.#loopSlot && plan.constant === undefined ? invariantPlan(plan, slot) : plan;
  }

  #node(expr: Expr, scope: Scope): Plan {
    switch (expr.kind) {
      case 'literal':
        return constantPlan(expr.value);
      case 'ident':
        return this.#name(expr, scope);
      case 'select':
        return this.#select(expr, scope);
      case 'call':
        return this.#call(expr, scope);
      case 'list':
        return this.#list(expr, scope);
      case 'map':
        return this.#map(expr, scope);
      case 'struct':
        return { step: this.#struct(expr, scope) };
      default:
        return { step: this.#comprehension(expr, scope) };
    }
  }

  #name(expr: Expr, scope: Scope): Plan {
    const name = this.#checked.names.get(expr)!;
    if ('typeValue' in name) return constantPlan(name.typeValue);
    const slot = scope.get(name.variable);
    if (slot !== undefined) {
      this.#highestRead = slot;
      return pathPlan((frame) => {
        const value = frame.slots[slot]!;
        if (value instanceof EvaluationError) throw value;
        return value;
      }, 1);
    }
    const plain = name.variable.startsWith('.') ? name.variable.slice(1) : name.variable;
    return pathPlan((frame) => {
      const value = frame.variables(plain);
      if (value === undefined) throw new EvaluationError(`no such attribute(s): ${plain}`);
      return value;
    }, 1);
  }

  #select(expr: SelectNode, scope: Scope): Plan {
    if (this.#checked.names.has(expr)) return this.#name(expr, scope);
    const operand = this.plan(expr.operand, scope);
    const { field } = expr;
    if (!expr.testOnly) return extendPath(operand, false, (target) => selectField(target, field));
    const before = partOf(operand);
    return pathPlan((frame) => {
      const target = before(frame);
      frame.spend(1);
      return testField(target, field);
    }, 0);
  }

  #call(expr: CallNode, scope: Scope): Plan {
    const special = this.#operator(expr, scope);
    if (special !== undefined) return special;
    const overloads = this.#checked.overloads.get(expr)!;
    const [{ member, name }] = overloads as [(typeof overloads)[0]];
    const operands = (member ? [expr.target!, ...expr.args] : expr.args).map((operand) => this.plan(operand, scope));
    const steps = operands.map(({ step }) => step);
    if (name === 'or' || name === 'orValue') return { step: alternative(steps[0]!, steps[1]!, name === 'orValue') };
    if (name === '@in' && overloads.length === 1) {
      const known = planMembership(operands[0]!, operands[1]!);
      if (known !== undefined) return known;
    }
    const pattern = patternFunctions.has(name) ? operands[1]?.constant : undefined;
    if (typeof pattern === 'string') compilePattern(pattern);
    const step = planCall(name, overloads, steps);
    const isKnown = conversions.has(name) && operands.length === 1 && operands[0]!.constant !== undefined;
    return isKnown ? constantPlan(step(emptyFrame())) : { step };
  }

  /** Compiles short-circuit operators, and those that read a field or index. Returns undefined for other calls. */
  #operator({ name, args }: CallNode, scope: Scope): Plan | undefined {
    const plan = (index: number): Plan => this.plan(args[index]!, scope);
    switch (name) {
      case '_&&_':
        return { step: logical(plan(0).step, plan(1).step, false) };
      case '_||_':
        return { step: logical(plan(0).step, plan(1).step, true) };
      case '_?_:_': {
        const condition = plan(0).step;
        const yes = partOf(plan(1));
        const no = partOf(plan(2));
        return pathPlan((frame) => (asBool(condition(frame)) ? yes(frame) : no(frame)), 0);
      }
      case '@not_strictly_false': {
        const inner = plan(0).step;
        return {
          step: (frame) => {
            frame.spend(1);
            return attempt(inner, frame) !== false;
          },
        };
      }
      case '_[_]':
      case '_?._':
      case '_[?_]': {
        const index = partOf(plan(1));
        const isOptionalStep = name !== '_[_]';
        const select = isOptionalStep ? optionalIndex : selectIndex;
        return extendPath(plan(0), isOptionalStep, (target, frame) => select(target, index(frame)));
      }
      default:
        return undefined;
    }
  }

  #list({ elements }: ListNode, scope: Scope): Plan {
    const parts = elements.map(({ value, optional }) => ({ plan: this.plan(value, scope), optional }));
    if (parts.every(({ plan, optional }) => plan.constant !== undefined && !optional)) {
      const values = parts.map(({ plan }) => plan.constant!);
      // All runs share this list. The extra element in its backing array keeps `+` from extending it in place.
      return constantPlan(new ArrayList([...values, null], values.length));
    }
    const steps = parts.map(({ plan, optional }) => ({ step: plan.step, optional }));
    const step: Step = (frame) => {
      const values: CelValue[] = [];
      for (const part of steps) {
        const value = part.optional ? unwrap(part.step(frame)) : part.step(frame);
        if (value !== undefined) values.push(value);
      }
      frame.spend(listCost);
      return new ArrayList(values);
    };
    return { step };
  }

  #map({ entries }: MapNode, scope: Scope): Plan {
    const parts = entries.map(({ key, value, optional }) => ({
      key: this.plan(key, scope),
      value: this.plan(value, scope),
      optional,
    }));
    const fill = (frame: Frame): EntryMap => {
      let map = EntryMap.empty;
      for (const part of parts) {
        const key = part.key.step(frame);
        if (typeof key === 'number' || mapKey(key) === undefined) throw new EvaluationError('unsupported key type');
        const value = part.optional ? unwrap(part.value.step(frame)) : part.value.step(frame);
        if (map.find(key) !== undefined) throw new EvaluationError(`Failed with repeated key`);
        if (value !== undefined) map = map.with(key, value);
      }
      return map;
    };
    const isKnown = parts.every(({ key, value }) => key.constant !== undefined && value.constant !== undefined);
    if (isKnown) return knownMap(fill);
    const step: Step = (frame) => {
      const map = fill(frame);
      frame.spend(mapCost);
      return map;
    };
    return { step };
  }

  #struct({ typeName, fields }: StructNode, scope: Scope): Step {
    const construct = this.#env.struct(typeName)?.construct;
    const steps = fields.map(({ name, value, optional }) => ({ name, optional, step: this.plan(value, scope).step }));
    return (frame) => {
      const values = new Map<string, CelValue>();
      for (const { name, step, optional } of steps) {
        const value = optional ? unwrap(step(frame)) : step(frame);
        if (value !== undefined) values.set(name, value);
      }
      frame.spend(structCost);
      if (construct === undefined) throw new EvaluationError(`unknown type '${typeName}'`);
      return construct(values);
    };
  }

  #comprehension(expr: ComprehensionNode, scope: Scope): Step {
    const accu = this.#slotCount++;
    const first = this.#slotCount++;
    const second = this.#slotCount++;
    const accuScope = new Map([...scope, [expr.accuVar, accu] as const]);
    const loopScope = new Map(accuScope).set(expr.iterVar, first);
    if (expr.iterVar2 !== undefined) loopScope.set(expr.iterVar2, second);
    const range = this.plan(expr.range, scope).step;
    const init = this.plan(expr.accuInit, scope).step;
    const outerLoopSlot = this.#loopSlot;
    this.#loopSlot = accu;
    const condition = this.plan(expr.condition, loopScope).step;
    const step = this.plan(expr.step, loopScope).step;
    this.#loopSlot = outerLoopSlot;
    const result = this.plan(expr.result, accuScope).step;
    const pairs = expr.iterVar2 !== undefined;
    return (frame) => {
      const source = range(frame);
      frame.write(accu, attempt(init, frame));
      for (const [key, value] of elementsOf(source, pairs)) {
        frame.work(1);
        frame.write(first, key);
        frame.write(second, value);
        if (condition(frame) === false) break;
        frame.write(accu, attempt(step, frame));
      }
      return result(frame);
    };
  }
}

/**
 * `&&` and `||`. If either operand decides the result (false for `&&`, true for `||`), errors of the other are ignored.
 */
const logical =
  (left: Step, right: Step, deciding: boolean): Step =>
  (frame) => {
    frame.work(1);
    const first = attempt(left, frame);
    if (first === deciding) return deciding;
    const second = attempt(right, frame);
    if (second === deciding) return deciding;
    if (first instanceof EvaluationError) throw first;
    if (second instanceof EvaluationError) throw second;
    asBool(first);
    asBool(second);
    return !deciding;
  };

/** `a.or(b)` and `a.orValue(b)` evaluate b only if a is empty. */
const alternative =
  (target: Step, other: Step, unwraps: boolean): Step =>
  (frame) => {
    const first = target(frame);
    if (!(first instanceof CelOptional)) throw noSuchOverload();
    if (first.value === undefined) return other(frame);
    return unwraps ? first.value : first;
  };

const optionalIndex = (target: CelValue, key: CelValue): CelValue =>
  selectIndex(target instanceof CelOptional ? target : CelOptional.of(target), key);

const unwrap = (value: CelValue): CelValue | undefined => {
  if (!(value instanceof CelOptional)) throw noSuchOverload();
  return value.value;
};

/**
 * Yields a list's elements or a map's keys.
 * With `pairs`, yields each index with its element, or each key with its value.
 */
function* elementsOf(source: CelValue, pairs: boolean): Generator<readonly [CelValue, CelValue]> {
  if (source instanceof CelList) {
    const { size } = source;
    for (let index = 0; index < size; index++) {
      const element = source.get(index);
      yield pairs ? [BigInt(index), element] : [element, null];
    }
    return;
  }
  if (!(source instanceof CelMap)) throw noSuchOverload();
  for (const key of source.keys()) {
    if (!pairs) {
      yield [key, null];
      continue;
    }
    const value = source.find(key);
    if (value === undefined) throw noSuchKey(key);
    yield [key, value];
  }
}

export const planProgram = (expr: Expr, checked: Checked, env: Environment): Step =>
  new Planner(checked, env).plan(expr, new Map()).step;
