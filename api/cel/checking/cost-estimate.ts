/**
 * Estimates the highest cost of an expression from the limits that schemas set for lists, maps and strings. The
 * estimates must equal those of cel-go, because they determine which validation rules a CRD may have.
 *
 *     self.names.all(name, name != '')     names: maxItems 20, each maxLength 5
 *     cost: 2 (self.names) + 20 × (2 (loop condition) + 1 (accumulator) + 1 (name) + 0 to 1 (!=)) + 1 (result)
 */
import { listCost, mapCost, structCost } from '../libraries/costs.ts';
import type { CallNode, ComprehensionNode, Expr, ListNode, MapNode, SelectNode } from '../syntax/ast.ts';
import { estimateCall, type Operand } from './call-estimates.ts';
import type { Checked } from './checker.ts';
import { anySize, uint64Limit, exactly, nothing, one, productOf, sumOf, unionOf, type Range } from '../range.ts';
import type { Shape } from '../schema-shape.ts';
import { isOptional, stringType, type CelType } from '../types.ts';

/** A value's location in the schema; undefined if the schema does not describe the value. */
type SchemaLocation = { readonly shape: Shape | undefined } | undefined;

/** The size ranges of the keys and values in a list literal or map literal. */
interface Entries {
  readonly kind: 'list' | 'map';
  readonly key: Range;
  readonly value: Range;
}

interface Local {
  readonly place: SchemaLocation;
  readonly size: Range | undefined;
  readonly entries?: Entries | undefined;
}

type Step = 'index' | 'key' | 'value';

const keyShape: Shape = { kind: 'string', type: stringType, nullable: false, sizeMax: 0, sizeMin: 0 };

const scalars: ReadonlySet<string> = new Set(['bool', 'double', 'duration', 'int', 'timestamp', 'uint']);
const isScalar = (type: CelType): boolean =>
  scalars.has(type.kind) || (isOptional(type) && isScalar(type.parameters[0]!));

const literalSize = (expr: Expr): Range | undefined => {
  if (expr.kind === 'list') return exactly(expr.elements.length);
  if (expr.kind === 'map') return exactly(expr.entries.length);
  if (expr.kind !== 'literal') return undefined;
  const { value } = expr;
  return exactly(typeof value === 'string' ? Array.from(value).length : value instanceof Uint8Array ? value.length : 1);
};

const childOf = (shape: Shape | undefined, step: Step): Shape | undefined => {
  if (shape?.kind === 'list') return step === 'value' ? shape.element : undefined;
  if (shape?.kind !== 'map' || step === 'index') return undefined;
  return step === 'key' ? keyShape : shape.value;
};

const fieldOf = (shape: Shape | undefined, field: string): Shape | undefined =>
  shape?.kind === 'object' ? shape.fields.get(field)?.shape : undefined;

/**
 * True for loops without iterations, which only bind a value to a variable: `cel.bind` and the macros on optional
 * values.
 */
const isBinding = ({ range, condition }: ComprehensionNode): boolean =>
  range.kind === 'list' && range.elements.length === 0 && condition.kind === 'literal' && condition.value === false;

class Estimator {
  readonly #checked: Checked;
  readonly #root: Shape;
  readonly #places = new Map<Expr, SchemaLocation>();
  readonly #sizes = new Map<Expr, Range>();
  readonly #entries = new Map<Expr, Entries>();
  readonly #locals = new Map<string, Local[]>();

  constructor(checked: Checked, root: Shape) {
    this.#checked = checked;
    this.#root = root;
  }

  cost(expr: Expr): Range {
    switch (expr.kind) {
      case 'literal':
        return nothing;
      case 'ident':
        return this.#name(expr, this.#local(expr.name));
      case 'select':
        return this.#select(expr);
      case 'call':
        return this.#call(expr);
      case 'list':
        return this.#list(expr);
      case 'map':
        return this.#map(expr);
      case 'struct':
        return sumOf(exactly(structCost), ...expr.fields.map(({ value }) => this.cost(value)));
      default:
        return isBinding(expr) ? this.#binding(expr) : this.#comprehension(expr);
    }
  }

  #local(name: string): Local | undefined {
    return this.#locals.get(name)?.at(-1);
  }

  #within(locals: Readonly<Record<string, Local>>, run: () => Range): Range {
    for (const [name, local] of Object.entries(locals)) {
      this.#locals.set(name, [...(this.#locals.get(name) ?? []), local]);
    }
    const cost = run();
    for (const name of Object.keys(locals)) this.#locals.get(name)!.pop();
    return cost;
  }

  #typeOf(expr: Expr): CelType {
    return this.#checked.types.get(expr)!;
  }

  #placeOf(expr: Expr): SchemaLocation {
    const local = expr.kind === 'ident' ? this.#local(expr.name) : undefined;
    return local === undefined ? this.#places.get(expr) : local.place;
  }

  /**
   * Returns the schema location of a field or item of `place`. For a value that the expression creates, `place` is
   * undefined and the result is the schema's root. This copies a quirk of cel-go, which assumes that the first step of
   * every path is a variable's name, and skips that step.
   */
  #childLocation(place: SchemaLocation, stepDown: (shape: Shape | undefined) => Shape | undefined): SchemaLocation {
    return { shape: place === undefined ? this.#root : stepDown(place.shape) };
  }

  #sizeOf(expr: Expr): Range | undefined {
    const known = this.#sizes.get(expr) ?? literalSize(expr);
    if (known !== undefined) return known;
    const shape = this.#placeOf(expr)?.shape;
    if (shape !== undefined) {
      const size = { min: 0, max: shape.sizeMax };
      this.#sizes.set(expr, size);
      return size;
    }
    if (isScalar(this.#typeOf(expr))) return one;
    return expr.kind === 'ident' ? this.#local(expr.name)?.size : undefined;
  }

  #entriesOf(expr: Expr): Entries | undefined {
    return this.#entries.get(expr) ?? (expr.kind === 'ident' ? this.#local(expr.name)?.entries : undefined);
  }

  #note(expr: Expr, size: Range | undefined, entries?: Entries): void {
    if (size !== undefined) this.#sizes.set(expr, size);
    if (entries !== undefined) this.#entries.set(expr, entries);
  }

  #unionOfSizes(exprs: readonly Expr[]): Range {
    const sizes = exprs.map((expr) => this.#sizeOf(expr) ?? anySize);
    return sizes.length === 0 ? nothing : sizes.reduce(unionOf);
  }

  #name(expr: Expr, local: Local | undefined): Range {
    this.#places.set(expr, local === undefined ? { shape: this.#root } : local.place);
    return one;
  }

  #select(expr: SelectNode): Range {
    if (this.#checked.names.has(expr)) return this.#name(expr, undefined);
    const operand = this.cost(expr.operand);
    if (expr.testOnly) return operand;
    this.#places.set(
      expr,
      this.#childLocation(this.#placeOf(expr.operand), (shape) => fieldOf(shape, expr.field)),
    );
    const { kind } = this.#typeOf(expr.operand);
    return kind === 'map' || kind === 'struct' ? sumOf(operand, one) : operand;
  }

  #list(expr: ListNode): Range {
    const values = expr.elements.map(({ value }) => value);
    const costs = values.map((value) => this.cost(value));
    this.#entries.set(expr, { kind: 'list', key: one, value: this.#unionOfSizes(values) });
    return sumOf(exactly(listCost), ...costs);
  }

  #map(expr: MapNode): Range {
    const costs = expr.entries.map(({ key, value }) => sumOf(this.cost(key), this.cost(value)));
    const key = this.#unionOfSizes(expr.entries.map((entry) => entry.key));
    const value = this.#unionOfSizes(expr.entries.map((entry) => entry.value));
    this.#entries.set(expr, { kind: 'map', key, value });
    return sumOf(exactly(mapCost), ...costs);
  }

  #operand(expr: Expr): Operand {
    const place = this.#placeOf(expr);
    const element = place === undefined ? undefined : childOf(place.shape, 'value');
    return {
      expr,
      type: this.#typeOf(expr),
      size: this.#sizeOf(expr) ?? anySize,
      elementSize: element === undefined ? anySize : { min: 0, max: element.sizeMax },
    };
  }

  #call(expr: CallNode): Range {
    const costs = expr.args.map((arg) => this.cost(arg));
    switch (expr.name) {
      case 'dyn':
        this.#note(expr, this.#sizeOf(expr.args[0]!), this.#entriesOf(expr.args[0]!));
        return sumOf(one, ...costs);
      case '_&&_':
      case '_||_':
        return { min: costs[0]!.min, max: sumOf(...costs).max };
      case '_?_:_': {
        const [, yes, no] = expr.args as [Expr, Expr, Expr];
        this.#note(expr, this.#unionOfSizes([yes, no]), this.#unionOfEntries(yes, no));
        return sumOf(costs[0]!, unionOf(costs[1]!, costs[2]!));
      }
      default:
        return sumOf(...costs, this.#function(expr));
    }
  }

  #unionOfEntries(left: Expr, right: Expr): Entries | undefined {
    const a = this.#entriesOf(left);
    const b = this.#entriesOf(right);
    return a && b && { kind: a.kind, key: unionOf(a.key, b.key), value: unionOf(a.value, b.value) };
  }

  /** Returns the cost of a call, not counting the cost of its arguments. The range covers all possible overloads. */
  #function(expr: CallNode): Range {
    const { name } = expr;
    const isMember = this.#checked.overloads.get(expr)?.[0]?.member ?? false;
    const args = expr.args.map((arg) => this.#operand(arg));
    const targetCost = isMember ? this.cost(expr.target!) : nothing;
    const target = isMember ? this.#operand(expr.target!) : undefined;
    let cost: Range = { min: uint64Limit, max: 0 };
    let size: Range | undefined;
    for (const overload of this.#checked.overloads.get(expr) ?? []) {
      const estimate = estimateCall({ overload, target, args });
      cost = unionOf(cost, estimate.cost);
      if (estimate.size !== undefined) size = size === undefined ? estimate.size : unionOf(size, estimate.size);
      if (name === '_+_') this.#note(expr, undefined, this.#unionOfEntries(expr.args[0]!, expr.args[1]!));
      if (name === '_[_]' && !isOptional(overload.args[0]!)) {
        size = this.#entriesOf(expr.args[0]!)?.value;
        const within = this.#placeOf(expr.args[0]!);
        this.#places.set(
          expr,
          this.#childLocation(within, (shape) => childOf(shape, 'value')),
        );
      }
      size ??= this.#sizeOf(expr);
    }
    this.#note(expr, size);
    return sumOf(targetCost, cost.min > cost.max ? one : cost);
  }

  #loopVariable(range: Expr, step: Step): Local {
    const entries = this.#entriesOf(range);
    return {
      place: this.#childLocation(this.#placeOf(range), (shape) => childOf(shape, step)),
      size: step === 'value' ? entries?.value : entries?.key,
    };
  }

  #comprehension(expr: ComprehensionNode): Range {
    const { range, accuInit, iterVar, iterVar2 } = expr;
    const before = sumOf(this.cost(range), this.cost(accuInit));
    const accu = { place: this.#placeOf(accuInit), size: this.#sizeOf(accuInit), entries: this.#entriesOf(accuInit) };
    const isList = (this.#entriesOf(range)?.kind ?? this.#typeOf(range).kind) === 'list';
    const loop: Record<string, Local> =
      iterVar2 === undefined
        ? { [iterVar]: this.#loopVariable(range, isList ? 'value' : 'key') }
        : {
            [iterVar]: this.#loopVariable(range, isList ? 'index' : 'key'),
            [iterVar2]: this.#loopVariable(range, 'value'),
          };
    let each = nothing;
    const result = this.#within({ [expr.accuVar]: accu }, () => {
      each = this.#within(loop, () => sumOf(this.cost(expr.condition), this.cost(expr.step)));
      return this.cost(expr.result);
    });
    const times = this.#sizeOf(range) ?? anySize;
    if (accuInit.kind === 'literal') this.#note(expr, this.#sizeOf(accuInit));
    else if (accuInit.kind === 'list' || accuInit.kind === 'map') this.#note(expr, times, this.#entriesOf(expr.step));
    return sumOf(before, result, productOf(times, each));
  }

  #binding(expr: ComprehensionNode): Range {
    const { range, accuVar, accuInit, result } = expr;
    const before = sumOf(this.cost(range), this.cost(accuInit));
    const bound = { place: this.#placeOf(accuInit), size: this.#sizeOf(accuInit), entries: this.#entriesOf(accuInit) };
    const after = this.#within({ [accuVar]: bound }, () => this.cost(result));
    this.#note(expr, this.#sizeOf(result), this.#entriesOf(result));
    return sumOf(before, after);
  }
}

/** `root` is the shape of `self`. */
export const estimateCost = (expr: Expr, checked: Checked, root: Shape): number =>
  new Estimator(checked, root).cost(expr).max;
