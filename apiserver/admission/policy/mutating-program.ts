import { memoizedByObject } from '../../../base/memoized.ts';
import { listType } from '../../../api/cel/types.ts';
import { jsonPatchOf, jsonPatchType, objectJson, objectType } from '../../../api/cel/patch-types.ts';
import { EvaluationError } from '../../../api/cel/errors.ts';
import { newBadRequest, newInternalError, StatusError } from '../../../api/meta/status.ts';
import { applyJsonPatch } from '../../../api/patch/json-patch.ts';
import type { MutatingAdmissionPolicy } from '../../../api/types/admissionregistration-v1.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { compileExpression, environmentOf, type Expression } from '../../../api/cel/admission-environment.ts';
import { Budget, budgetMax, OutOfBudget, runExpression } from '../expression-budget.ts';
import type { Subject } from '../evaluation.ts';
import { compileConditions, conditionsHold, type CompiledConditions } from '../match-conditions.ts';
import { checkedObject } from '../checked-object.ts';
import { mergeConfiguration } from './merge-configuration.ts';
import { compileVariables, policyLookup } from './policy-subject.ts';

export interface CompiledMutation {
  readonly kind: 'ApplyConfiguration' | 'JSONPatch';
  readonly expression: Expression;
}

export interface MutatingProgram {
  readonly variables: ReadonlyMap<string, Expression>;
  readonly conditions: CompiledConditions;
  readonly mutations: readonly CompiledMutation[];
}

/** Compiles a policy. The result is cached per policy object, so an updated policy is compiled again. */
export const compileMutatingPolicy = memoizedByObject((policy: MutatingAdmissionPolicy): MutatingProgram => {
  const { spec = {} } = policy;
  const params = spec.paramKind !== undefined;
  const { expressions, types } = compileVariables(spec.variables, params);
  const env = environmentOf({ params, authorizer: true, variables: types });
  const patches = environmentOf({ params, authorizer: true, patches: true, variables: types });
  return {
    variables: expressions,
    conditions: compileConditions(spec.matchConditions, env),
    mutations: (spec.mutations ?? []).map(({ patchType, jsonPatch, applyConfiguration }) =>
      patchType === 'JSONPatch'
        ? {
            kind: 'JSONPatch',
            expression: compileExpression(jsonPatch?.expression ?? '', patches, [listType(jsonPatchType)]),
          }
        : {
            kind: 'ApplyConfiguration',
            expression: compileExpression(applyConfiguration?.expression ?? '', patches, [objectType]),
          },
    ),
  };
});

export const conditionsOf = (
  program: MutatingProgram,
  subject: Subject,
  param: KubeObject | undefined,
): ReturnType<typeof conditionsHold> =>
  conditionsHold(program.conditions, policyLookup(subject, param, program.variables, new Budget(budgetMax)));

/** Applies a JSON patch. If a `test` operation fails, it returns the object unchanged instead of throwing. */
const patched = (object: KubeObject, operations: readonly Record<string, unknown>[]): KubeObject => {
  let result: unknown = object;
  for (const operation of operations) {
    // In Kubernetes' policies, an unset `value` means null, and a test for an explicit null always fails.
    if (operation['op'] === 'test' && operation['value'] === null) return object;
    try {
      result = applyJsonPatch(result, [{ value: null, ...operation }], (why) => newBadRequest(`JSON Patch: ${why}`));
    } catch (error) {
      if (operation['op'] === 'test') return object;
      throw error;
    }
  }
  return result as KubeObject;
};

/**
 * Returns the object after one mutation, in the API version that the policy sees. It has no side effects. Throws 500 if
 * the result of a JSON patch does not fit the kind. As in Kubernetes, `failurePolicy: Ignore` does not apply then.
 */
export const mutateOnce = (
  program: MutatingProgram,
  { kind, expression }: CompiledMutation,
  subject: Subject,
  param: KubeObject | undefined,
): { readonly object: KubeObject } | { readonly error: string } => {
  if (expression.program === undefined) return { error: expression.error };
  const budget = new Budget(budgetMax);
  const lookup = policyLookup(subject, param, program.variables, budget);
  const object = subject.object!;
  try {
    const result = runExpression(expression, lookup, budget);
    if ('error' in result) return result;
    const next =
      kind === 'JSONPatch'
        ? patched(object, jsonPatchOf(result.value))
        : mergeConfiguration(object, objectJson(result.value) as KubeObject, subject.shown);
    return { object: checkedObject(next, object, 'Strict', kind === 'JSONPatch' ? newInternalError : newBadRequest) };
  } catch (error) {
    const isRefusal = error instanceof StatusError && error.code < 500;
    const isExpected = isRefusal || error instanceof OutOfBudget || error instanceof EvaluationError;
    if (!isExpected) throw error;
    return { error: error.message };
  }
};
