/** Finds errors that type checking misses: invalid literals, lists of mixed types, bad format strings. */
import type { CallNode, Expr, ListNode, Literal, MapNode } from '../syntax/ast.ts';
import { checkedTimestamp } from '../libraries/arithmetic.ts';
import { nanosPerSecond } from '../values.ts';
import type { Checked } from './checker.ts';
import { EvaluationError, parses } from '../errors.ts';
import { clauseTypeError, replaceClauses } from '../libraries/format-text.ts';
import { messageOf } from '../../../base/message-of.ts';
import { compilePattern } from '../regex.ts';
import type { Issue } from '../syntax/source.ts';
import { parseDuration, parseTimestamp } from '../time-text.ts';
import { isOptional, type CelType } from '../types.ts';

/** Functions whose literal arguments we can check at compile time. */
const literalValidators: Readonly<Record<string, (text: string) => boolean>> = {
  duration: (text) => parseDuration(text) !== undefined,
  timestamp: (text) => parseTimestamp(text) !== undefined,
  matches: (text) => compilePattern(text) !== undefined,
};

const isValid = (name: string, text: string): boolean => {
  try {
    return literalValidators[name]!(text);
  } catch {
    return false;
  }
};

const isValidTimestamp = (seconds: Literal): boolean =>
  typeof seconds !== 'bigint' || parses(() => checkedTimestamp(seconds * nanosPerSecond));

const childrenOf = (expr: Expr): readonly Expr[] => {
  switch (expr.kind) {
    case 'select':
      return [expr.operand];
    case 'call':
      return expr.target === undefined ? expr.args : [expr.target, ...expr.args];
    case 'list':
      return expr.elements.map(({ value }) => value);
    case 'map':
      return expr.entries.flatMap(({ key, value }) => [key, value]);
    case 'struct':
      return expr.fields.map(({ value }) => value);
    case 'comprehension':
      return [expr.range, expr.accuInit, expr.condition, expr.step, expr.result];
    default:
      return [];
  }
};

class Validator {
  readonly #types: ReadonlyMap<Expr, CelType>;
  readonly #issues: Issue[];

  constructor({ types }: Checked, issues: Issue[]) {
    this.#types = types;
    this.#issues = issues;
  }

  /** `isMixed` is true inside the arguments of `format`, where lists and maps may mix element types. */
  visit(expr: Expr, isMixed: boolean): void {
    if (expr.kind === 'call') this.#call(expr);
    else if (expr.kind === 'list' && !isMixed) this.#list(expr);
    else if (expr.kind === 'map' && !isMixed) this.#map(expr);
    const within = isMixed || (expr.kind === 'call' && expr.name === 'format');
    for (const child of childrenOf(expr)) this.visit(child, within);
  }

  #report(expr: Expr, message: string): void {
    this.#issues.push({ offset: expr.offset, message });
  }

  #call(expr: CallNode): void {
    if (expr.name === 'format') return this.#format(expr);
    if (!Object.hasOwn(literalValidators, expr.name)) return;
    const literal = expr.args.at(-1);
    if (literal?.kind !== 'literal') return;
    const { value } = literal;
    const isWrong =
      typeof value === 'string' ? !isValid(expr.name, value) : expr.name === 'timestamp' && !isValidTimestamp(value);
    if (isWrong) this.#report(literal, `invalid ${expr.name} argument`);
  }

  #typeOf(expr: Expr, optional: boolean): CelType {
    const type = this.#types.get(expr)!;
    return optional && isOptional(type) ? type.parameters[0]! : type;
  }

  /** If `type` differs from `expected`, reports an error and returns true. */
  #differs(expr: Expr, expected: CelType, type: CelType): boolean {
    if (expected.equals(type)) return false;
    this.#report(expr, `expected type '${expected.toString()}' but found '${type.toString()}'`);
    return true;
  }

  #list({ elements }: ListNode): void {
    const [first] = elements;
    if (first === undefined) return;
    const expected = this.#typeOf(first.value, first.optional);
    elements.some(({ value, optional }) => this.#differs(value, expected, this.#typeOf(value, optional)));
  }

  #map({ entries }: MapNode): void {
    const [first] = entries;
    if (first === undefined) return;
    const keyType = this.#typeOf(first.key, false);
    const valueType = this.#typeOf(first.value, first.optional);
    for (const { key, value, optional } of entries) {
      this.#differs(key, keyType, this.#typeOf(key, false));
      this.#differs(value, valueType, this.#typeOf(value, optional));
    }
  }

  /** Checks a call of `format` whose format string and argument list are literals. */
  #format(expr: CallNode): void {
    const [list] = expr.args;
    const pattern = expr.target;
    if (pattern?.kind !== 'literal' || typeof pattern.value !== 'string' || list?.kind !== 'list') return;
    const args = list.elements.map(({ value }) => value);
    let used = 0;
    let at: Expr = expr;
    try {
      replaceClauses(pattern.value, args.length, (verb, index) => {
        used++;
        const unfit = this.#unfitFor(verb, args[index]!);
        if (unfit === undefined) return '';
        at = unfit;
        throw new EvaluationError(clauseTypeError(verb, this.#types.get(unfit)!));
      });
      if (used < args.length) {
        const why = `too many arguments supplied to string.format (expected ${used}, got ${args.length})`;
        this.#report(expr, why);
      }
    } catch (error) {
      this.#report(at, messageOf(error));
    }
  }

  /** Returns the argument, or the part of it, that a format clause such as `%s` cannot format. */
  #unfitFor(verb: string, arg: Expr): Expr | undefined {
    if (clauseTypeError(verb, this.#types.get(arg)!) !== undefined) return arg;
    if (verb !== 's' || (arg.kind !== 'list' && arg.kind !== 'map')) return undefined;
    for (const child of childrenOf(arg)) {
      const unfit = this.#unfitFor(verb, child);
      if (unfit !== undefined) return unfit;
    }
    return undefined;
  }
}

export const validate = (expr: Expr, checked: Checked, issues: Issue[]): void =>
  new Validator(checked, issues).visit(expr, false);
