import { compile, evaluate, refusalText, type Program } from '../../api/cel/cel.ts';
import { fromJson, toJson } from '../../api/cel/json-values.ts';
import { kubernetesEnvironment } from '../../api/cel/kubernetes-environment.ts';
import { dynType } from '../../api/cel/types.ts';

/** A CEL expression with one variable. The constructor throws if the expression does not compile. */
export class CelExpression {
  readonly #program: Program;
  readonly #variable: string;

  constructor(expression: string, variable: string) {
    const compiled = compile(expression, kubernetesEnvironment.withVariables({ [variable]: dynType }));
    if ('error' in compiled) throw new Error(refusalText(compiled));
    this.#program = compiled;
    this.#variable = variable;
  }

  get text(): string {
    return this.#program.expression;
  }

  /** Returns the value as JSON. Throws if the evaluation fails. */
  valueFor(json: unknown): unknown {
    const outcome = evaluate(this.#program, { [this.#variable]: fromJson(json) });
    if ('error' in outcome) throw outcome.error;
    return toJson(outcome.value);
  }
}

/** Expressions that must all be true. */
export class CelConditions {
  readonly #expressions: readonly CelExpression[];

  constructor(expressions: readonly string[], variable: string) {
    this.#expressions = expressions.map((text) => new CelExpression(text, variable));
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
