import { compile } from '../../../api/cel/cel.ts';
import { environmentOf, erase } from '../../../api/cel/admission-environment.ts';
import type { Environment } from '../../../api/cel/environment.ts';
import { shapeOf, structsOf, type SchemaNode } from '../../../api/cel/schema-shape.ts';
import { dynType, type CelType } from '../../../api/cel/types.ts';
import type { ExpressionWarning, ValidatingAdmissionPolicy } from '../../../api/types/admissionregistration-v1.ts';

/** A kind that a policy matches, with its schema. */
export interface MatchedKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly schema: SchemaNode;
}

/** `apps/v1, Kind=Deployment`, `/v1, Kind=Pod` */
const titleOf = ({ group, version, kind }: MatchedKind): string => `${group}/${version}, Kind=${kind}`;

/** Declares the CEL variables with the type that `schema` describes. Without a schema, they stay dynamically typed. */
function withTyped(env: Environment, variables: readonly string[], name: string, schema?: SchemaNode): Environment {
  const shape = schema && shapeOf(schema, name, true);
  if (shape === undefined) return env;
  return env
    .withVariables(Object.fromEntries(variables.map((variable) => [variable, shape.type])))
    .withStructs(structsOf(shape));
}

/** Returns a function that type-checks a policy expression, assuming that `object` is of the `matched` kind. */
function checkerFor(
  policy: ValidatingAdmissionPolicy,
  matched: MatchedKind,
  params: SchemaNode | undefined,
): (expression: string) => string | undefined {
  const variables = new Map<string, CelType>();
  const environment = (): Environment => {
    const hasParams = policy.spec?.paramKind !== undefined;
    const plain = environmentOf({ params: hasParams, authorizer: true, variables: new Map(variables) });
    const typed = withTyped(plain, ['object', 'oldObject'], matched.kind, matched.schema);
    return withTyped(typed, ['params'], `params.${policy.spec?.paramKind?.kind}`, params);
  };
  for (const { name, expression } of policy.spec?.variables ?? []) {
    const compiled = compile(expression, environment());
    variables.set(name, 'error' in compiled ? dynType : erase(compiled.type));
  }
  const env = environment();
  return (expression) => {
    const compiled = compile(expression, env);
    return 'error' in compiled ? `${titleOf(matched)}: ${compiled.error}\n` : undefined;
  };
}

/** Finds expressions that cannot work for a kind that the policy matches, for example because of a misspelt field. */
export function typeWarnings(
  policy: ValidatingAdmissionPolicy,
  kinds: readonly MatchedKind[],
  params: SchemaNode | undefined,
): ExpressionWarning[] {
  const checkers = kinds.map((kind) => checkerFor(policy, kind, params));
  return (policy.spec?.validations ?? []).flatMap((validation, i) =>
    (['expression', 'messageExpression'] as const).flatMap((field) => {
      const expression = validation[field];
      if (!expression) return [];
      const found = checkers.flatMap((check) => check(expression) ?? []);
      return found.length === 0 ? [] : [{ fieldRef: `spec.validations[${i}].${field}`, warning: found.join('\n') }];
    }),
  );
}
