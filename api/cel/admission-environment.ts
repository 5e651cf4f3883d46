/** Compiles the CEL expressions of admission policies, and declares the variables that they can use. */
import { compile, refusalText, type Program } from './cel.ts';
import type { Environment } from './environment.ts';
import { kubernetesEnvironment } from './kubernetes-environment.ts';
import { authorizerType, resourceCheckType } from './libraries/authorizer.ts';
import { patchFunctions, patchStructs } from './patch-types.ts';
import { shapeOf, structsOf, type SchemaNode } from './schema-shape.ts';
import { CelType, dynType, parseType, structType } from './types.ts';

const structs: Readonly<Record<string, Readonly<Record<string, CelType>>>> = {
  'kubernetes.GroupVersionKind': {
    group: parseType('string'),
    version: parseType('string'),
    kind: parseType('string'),
  },
  'kubernetes.GroupVersionResource': {
    group: parseType('string'),
    version: parseType('string'),
    resource: parseType('string'),
  },
  'kubernetes.UserInfo': {
    username: parseType('string'),
    uid: parseType('string'),
    groups: parseType('list<string>'),
    extra: parseType('map<string, list<string>>'),
  },
  'kubernetes.AdmissionRequest': {
    kind: structType('kubernetes.GroupVersionKind'),
    resource: structType('kubernetes.GroupVersionResource'),
    subResource: parseType('string'),
    requestKind: structType('kubernetes.GroupVersionKind'),
    requestResource: structType('kubernetes.GroupVersionResource'),
    requestSubResource: parseType('string'),
    name: parseType('string'),
    namespace: parseType('string'),
    operation: parseType('string'),
    userInfo: structType('kubernetes.UserInfo'),
    dryRun: parseType('bool'),
    options: dynType,
  },
};

const text: SchemaNode = { type: 'string' };
const moment: SchemaNode = { type: 'string', format: 'date-time' };
const texts: SchemaNode = { type: 'object', additionalProperties: text };

const namespaceSchema: SchemaNode = {
  type: 'object',
  properties: {
    metadata: {
      type: 'object',
      properties: {
        name: text,
        generateName: text,
        namespace: text,
        labels: texts,
        annotations: texts,
        UID: text,
        creationTimestamp: moment,
        deletionGracePeriodSeconds: { type: 'integer' },
        deletionTimestamp: moment,
        generation: { type: 'integer' },
        resourceVersion: text,
        finalizers: { type: 'array', items: text },
      },
    },
    spec: { type: 'object', properties: { finalizers: { type: 'array', items: text } } },
    status: {
      type: 'object',
      properties: {
        phase: text,
        conditions: {
          type: 'array',
          items: {
            type: 'object',
            properties: { status: text, type: text, lastTransitionTime: moment, message: text, reason: text },
          },
        },
      },
    },
  },
};

export const namespaceShape = shapeOf(namespaceSchema, 'kubernetes.Namespace')!;

/** The variables and functions of all admission expressions. */
const conditionEnvironment = kubernetesEnvironment
  .withStructs((name) => {
    const fields = Object.hasOwn(structs, name) ? structs[name] : undefined;
    if (fields === undefined) return undefined;
    return { type: structType(name), field: (field) => (Object.hasOwn(fields, field) ? fields[field] : undefined) };
  })
  .withStructs(structsOf(namespaceShape))
  .withVariables({
    object: dynType,
    oldObject: dynType,
    request: structType('kubernetes.AdmissionRequest'),
    namespaceObject: namespaceShape.type,
  });

const authorizerVariables = { authorizer: authorizerType, 'authorizer.requestResource': resourceCheckType };

export interface EnvironmentOptions {
  readonly params: boolean;
  readonly authorizer: boolean;
  readonly patches?: boolean;
  /** the types of the policy's `variables` */
  readonly variables?: ReadonlyMap<string, CelType>;
}

const variablesName = 'kubernetes.variables';

/** For each environment with `VariableTypes`, the same environment with their erased types. */
const erasedEnvironments = new WeakMap<Environment, Environment>();

export const environmentOf = (options: EnvironmentOptions): Environment => {
  const { params, authorizer, patches, variables } = options;
  let env = conditionEnvironment;
  if (params) env = env.withVariables({ params: dynType });
  if (authorizer) env = env.withVariables(authorizerVariables);
  if (patches === true) env = env.withLibraries(patchFunctions).withStructs(patchStructs);
  if (variables !== undefined) {
    const type = structType(variablesName);
    env = env
      .withStructs((name) => (name === variablesName ? { type, field: (field) => variables.get(field) } : undefined))
      .withVariables({ variables: type });
  }
  if (variables instanceof VariableTypes) {
    erasedEnvironments.set(env, environmentOf({ ...options, variables: variables.erased }));
  }
  return env;
};

/** The result of compiling an expression. If compilation failed, `program` is undefined and every evaluation fails. */
export interface Expression {
  readonly text: string;
  readonly program: Program | undefined;
  /** the error message with which the policy is rejected; '' if the expression compiles */
  readonly error: string;
}

const compileIn = (expression: string, env: Environment, results: readonly CelType[]): Expression => {
  const compiled = compile(expression, env);
  if ('error' in compiled) return { text: expression, program: undefined, error: refusalText(compiled) };
  const fits = results.some((type) => type.kind === 'dyn' || compiled.type.equals(type));
  if (fits) return { text: expression, program: compiled, error: '' };
  const names = results.map((type) => (type.kind === 'null' ? type.name : type.toString()));
  const wanted = results.length === 1 ? names[0]! : `one of [${names.join(' ')}]`;
  const error = `must evaluate to ${wanted} but got ${compiled.type.toString()}`;
  return { text: expression, program: undefined, error };
};

/** Compiles an expression whose type must be one of `results`, with the exact or else the erased types of variables. */
export const compileExpression = (expression: string, env: Environment, results: readonly CelType[]): Expression => {
  const exact = compileIn(expression, env, results);
  const erased = erasedEnvironments.get(env);
  return exact.error === '' || erased === undefined ? exact : compileIn(expression, erased, results);
};

/** Returns the type that Kubernetes gives to a policy's variable. */
export const erase = (type: CelType): CelType => {
  if (type.kind === 'opaque' || type.kind === 'struct' || type.kind === 'type') return dynType;
  return new CelType(type.kind, type.name, type.parameters.map(erase));
};

/**
 * The exact types of a policy's variables. Kubernetes erases all types but scalars, lists and maps to `dyn`. Neither
 * choice accepts all that the other does: for a quantity `q`, `[variables.q, object.x]` needs the erased type, and
 * `[variables.q, quantity('1')]` the exact one.
 */
export class VariableTypes extends Map<string, CelType> {
  readonly erased = new Map<string, CelType>();

  /** Compiles a variable, which can use the previous ones, and adds its type. */
  declare(name: string, expression: string, params: boolean): Expression {
    const compileWith = (variables: ReadonlyMap<string, CelType>): Expression =>
      compileExpression(expression, environmentOf({ params, authorizer: true, variables }), [dynType]);
    const compiled = compileWith(this);
    this.erased.set(name, erase(compileWith(this.erased).program?.type ?? dynType));
    this.set(name, compiled.program?.type ?? dynType);
    return compiled;
  }
}
