import { compile, evaluate, refusalText, type Program } from '../../api/cel/cel.ts';
import { fromJson, toJson } from '../../api/cel/json-values.ts';
import { kubernetesEnvironment } from '../../api/cel/kubernetes-environment.ts';
import { dynType } from '../../api/cel/types.ts';
import { ArrayList, EntryMap, type CelValue } from '../../api/cel/values.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { typedEnvironment, type Variable } from './cel-variables.ts';

/** The type error of `request['user']` and `'user' in request`. Both work, because variables are maps at run time. */
const objectAsMap = /overload for '(_\[\??_\]|@in)' applied to '\((string, )?(optional_type\()?kubernetes\./;

/** Compiles an expression. Throws if it reads a field that its variable lacks, or mixes up types. */
function programOf(expression: string, variable: Variable, result: 'bool' | 'any'): Program {
  const program = compile(expression, kubernetesEnvironment.withVariables({ [variable]: dynType }));
  if ('error' in program) throw new Error(refusalText(program));
  const typed = variable === 'claims' ? program : compile(expression, typedEnvironment(variable));
  if ('error' in typed && typed.error.match(/^ERROR: .*/gm)?.every((line) => objectAsMap.test(line)) !== true) {
    throw new Error(refusalText(typed));
  }
  const { type } = 'error' in typed ? program : typed;
  if (result === 'bool' && type.kind !== 'bool' && type.kind !== 'dyn') {
    throw new Error(`the result must be a bool, not ${type.toString()}`);
  }
  return program;
}

/** Like `fromJson`, but every number becomes a double. */
function withDoubles(json: unknown): CelValue {
  if (typeof json === 'number') return json;
  if (typeof json !== 'object' || json === null) return fromJson(json);
  if (Array.isArray(json)) return new ArrayList(json.map(withDoubles));
  return EntryMap.of(Object.entries(json).map(([key, value]) => [key, withDoubles(value)]));
}

/** A CEL expression with one variable. */
export class CelExpression {
  readonly #program: Program;
  readonly #variable: Variable;

  /** Throws if the expression is invalid. The error names `path`, the expression's field in its file. */
  constructor(expression: string, variable: Variable, result: 'bool' | 'any', path: string) {
    const prefix = `${path}: Invalid value: ${JSON.stringify(expression)}`;
    this.#program = withErrorPrefix(prefix, () => programOf(expression, variable, result));
    this.#variable = variable;
  }

  get text(): string {
    return this.#program.expression;
  }

  /** Returns the value as JSON. Throws if the evaluation fails. */
  valueFor(json: unknown): unknown {
    let outcome = evaluate(this.#program, { [this.#variable]: fromJson(json) });
    // numbers in claims are doubles in Kubernetes, but earlier releases made whole ones ints, so both must work
    if ('error' in outcome && this.#variable === 'claims')
      outcome = evaluate(this.#program, { claims: withDoubles(json) });
    if ('error' in outcome) throw outcome.error;
    return toJson(outcome.value);
  }
}

/** Expressions that must all be true. */
export class CelConditions {
  readonly #expressions: readonly CelExpression[];

  constructor(expressions: readonly CelExpression[]) {
    this.#expressions = expressions;
  }

  /** Evaluates all conditions. Returns 'no' if one is false, even if others throw. */
  all(json: unknown): 'yes' | 'no' | 'failed' {
    let failed = false;
    for (const expression of this.#expressions) {
      try {
        if (expression.valueFor(json) !== true) return 'no';
      } catch {
        failed = true; // the failure policy decides the outcome
      }
    }
    return failed ? 'failed' : 'yes';
  }
}
