import { newNotFound } from '../../../api/meta/status.ts';
import type { CelValue } from '../../../api/cel/values.ts';
import { fromJson } from '../../../api/cel/json-values.ts';
import type { Variable } from '../../../api/types/admissionregistration-v1.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { VariableTypes, type Expression } from '../../../api/cel/admission-environment.ts';
import type { Budget } from '../expression-budget.ts';
import type { AdmissionRequest } from '../../objects/admission-plugin.ts';
import { Activation, PolicyVariables, type Subject } from '../evaluation.ts';
import { isNamespaceObject } from '../matching.ts';

/** Compiles `variables`. Each can use the previous ones. */
export const compileVariables = (
  variables: readonly Variable[] | undefined,
  params: boolean,
): { readonly expressions: ReadonlyMap<string, Expression>; readonly types: VariableTypes } => {
  const expressions = new Map<string, Expression>();
  const types = new VariableTypes();
  for (const { name, expression } of variables ?? []) expressions.set(name, types.declare(name, expression, params));
  return { expressions, types };
};

/** Returns the Namespace object of a namespaced request. Throws 404 if that namespace does not exist. */
export const namespaceFor = async (request: AdmissionRequest, store: ObjectStore): Promise<KubeObject | undefined> => {
  if (isNamespaceObject(request.entry) || request.namespace === '') return undefined;
  const found = await store.get('', 'namespaces', '', request.namespace);
  if (found === undefined) throw newNotFound({ group: '', resource: 'namespaces' }, request.namespace);
  return found;
};

/** Returns a function that looks up the CEL variables of a policy's expressions by name. */
export const policyLookup = (
  subject: Subject,
  param: KubeObject | undefined,
  variables: ReadonlyMap<string, Expression>,
  budget: Budget,
): ((name: string) => CelValue | undefined) => {
  const activation = new Activation(subject);
  const params = param === undefined ? null : fromJson(param);
  const plain = (name: string): CelValue | undefined => (name === 'params' ? params : activation.variable(name));
  const composed = new PolicyVariables(variables, plain, budget);
  return (name) => (name === 'variables' ? composed : plain(name));
};
