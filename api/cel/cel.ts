/**
 * CEL for Kubernetes, as used in CRD validation rules, admission policies and match conditions.
 *
 *     const compiled = compile('self.replicas <= self.max', kubernetesEnvironment.withVariables({ self: … }));
 *     if ('error' in compiled) …            "ERROR: <input>:1:1: undeclared reference to 'x' …"
 *     const outcome = evaluate(compiled, { self: valueOf(shape, json) });
 *     if ('error' in outcome) …             "no such key: max"
 *
 * We have our own implementation, because JavaScript libraries lack parts of the language that Kubernetes uses. They
 * also lack cel-go's type checking, cost accounting and error messages.
 */
import { forgetListedKeys } from './json-values.ts';
import { check, type Checked } from './checking/checker.ts';
import type { Environment } from './environment.ts';
import { CostExceeded, EvaluationError } from './errors.ts';
import { Frame, type Variables } from './evaluation/frame.ts';
import { planProgram } from './evaluation/interpreter.ts';
import { validate } from './checking/validators.ts';
import { parse } from './syntax/parser.ts';
import type { Step } from './evaluation/plan.ts';
import { noOffset, Source, type Issue } from './syntax/source.ts';
import type { Expr } from './syntax/ast.ts';
import type { CelType } from './types.ts';
import type { CelValue } from './values.ts';

/** The cost limit of one expression, in cel-go's units. It equals about a tenth of a second of evaluation. */
export const perCallCostMax = 1_000_000;

export interface Program {
  readonly expression: string;
  /** the type of the result */
  readonly type: CelType;
  readonly step: Step;
  readonly expr: Expr;
  readonly checked: Checked;
}

/**
 * Why an expression cannot run: a compile error (`ERROR: <input>:1:1: …`), or an invalid literal that is found later,
 * when the program is built.
 */
export interface Refusal {
  readonly error: string;
  readonly stage: 'compilation' | 'instantiation';
}

export type Compiled = Program | Refusal;

export type Outcome = ({ readonly value: CelValue } | { readonly error: Error }) & { readonly cost: number };

/** Parses and type-checks an expression, and builds a program that can be evaluated. */
export const compile = (expression: string, environment: Environment): Compiled => {
  const source = new Source(expression);
  const issues: Issue[] = [];
  try {
    const expr = parse(source, issues, environment.hasBindings);
    const checked = expr && check(expr, environment, issues);
    if (expr !== undefined && checked !== undefined) validate(expr, checked, issues);
    if (expr === undefined || checked === undefined || issues.length > 0) {
      return { error: source.displayAll(issues), stage: 'compilation' };
    }
    return { expression, type: checked.type, step: planProgram(expr, checked, environment), expr, checked };
  } catch (error) {
    if (error instanceof EvaluationError) return { error: error.message, stage: 'instantiation' };
    if (!(error instanceof RangeError)) throw error;
    // the stack overflowed, or the syntax tree or its types are larger than the type checker allows
    return { error: source.display({ offset: noOffset, message: 'expression is too complex' }), stage: 'compilation' };
  }
};

/** Formats a compile error as Kubernetes does. Not for a `messageExpression`, whose errors have another format. */
export const refusalText = ({ error, stage }: Refusal): string =>
  `${stage === 'compilation' ? 'compilation' : 'program instantiation'} failed: ${error}`;

const lookupIn =
  (variables: Readonly<Record<string, CelValue>>): Variables =>
  (name) =>
    Object.hasOwn(variables, name) ? variables[name] : undefined;

/** Runs a program. `variables` is an object, or a function that looks up each variable on demand. */
export const evaluate = (
  program: Program,
  variables: Readonly<Record<string, CelValue>> | Variables,
  costMax: number = perCallCostMax,
): Outcome => {
  forgetListedKeys();
  const frame = new Frame(typeof variables === 'function' ? variables : lookupIn(variables), costMax);
  try {
    return { value: program.step(frame), cost: frame.cost };
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof CostExceeded) return { error, cost: frame.cost };
    // the stack overflowed because of deeply nested values
    if (error instanceof RangeError) return { error: new EvaluationError(error.message), cost: frame.cost };
    throw error;
  }
};
