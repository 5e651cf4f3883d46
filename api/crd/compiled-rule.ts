import type { Expr } from '../cel/syntax/ast.ts';
import { compile, refusalText, type Program } from '../cel/cel.ts';
import type { Environment } from '../cel/environment.ts';
import { kubernetesEnvironment } from '../cel/kubernetes-environment.ts';
import { structsOf, type Shape } from '../cel/schema-shape.ts';
import { optionalType } from '../cel/types.ts';
import { findField } from './field-path.ts';
import { validations, type SchemaProps, type ValidationRule } from './schema-props.ts';

export interface CompiledRule {
  readonly rule: ValidationRule;
  readonly program?: Program;
  /** why the rule is invalid; absent for a valid rule */
  readonly error?: string;
  readonly message?: Program;
  readonly messageError?: string;
  readonly usesOldSelf: boolean;
  /** the field at which the rule's errors are reported, relative to the validated value; '' for the value itself */
  readonly fieldPath: string;
}

/** The name of the CEL type of `self`. */
export const selfTypeName = 'selfType';

const namesOldSelf = (types: ReadonlyMap<Expr, unknown>): boolean =>
  [...types.keys()].some((expr) => expr.kind === 'ident' && expr.name === 'oldSelf');

function environmentOf(shape: Shape, isOptional: boolean): Environment {
  const oldSelf = isOptional ? optionalType(shape.type) : shape.type;
  return kubernetesEnvironment.withStructs(structsOf(shape)).withVariables({ self: shape.type, oldSelf });
}

function compileRule(rule: ValidationRule, schema: SchemaProps, environment: Environment): CompiledRule {
  const found = rule.fieldPath ? findField(rule.fieldPath, schema) : undefined;
  const fieldPath = typeof found === 'object' ? found.path : '';
  const program = compile(rule.rule, environment);
  const failed = (error: string): CompiledRule => ({ rule, error, usesOldSelf: false, fieldPath });
  if ('error' in program) return failed(refusalText(program));
  if (program.type.kind !== 'bool') return failed('cel expression must evaluate to a bool');
  const compiled = { rule, program, usesOldSelf: namesOldSelf(program.checked.types), fieldPath };
  if (!rule.messageExpression?.trim()) return compiled;
  const message = compile(rule.messageExpression, environment);
  if ('error' in message) {
    return { ...compiled, messageError: `messageExpression ${message.stage} failed: ${message.error}` };
  }
  if (message.type.kind !== 'string') {
    return { ...compiled, messageError: 'messageExpression must evaluate to a string' };
  }
  return { ...compiled, message };
}

/** Compiles the rules of a schema in order, and skips empty rules. */
export function compileRules(schema: SchemaProps, shape: Shape): CompiledRule[] {
  const plain = environmentOf(shape, false);
  const optional = environmentOf(shape, true);
  return (schema[validations] ?? [])
    .filter(({ rule }) => rule.trim() !== '')
    .map((rule) => compileRule(rule, schema, rule.optionalOldSelf ? optional : plain));
}
