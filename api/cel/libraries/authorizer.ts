import { isDns1123Label, isDns1123Subdomain } from '../../meta/names.ts';
import type { Library } from '../environment.ts';
import { EvaluationError } from '../errors.ts';
import { opaqueType, type CelType } from '../types.ts';
import { CelOpaque, type CelValue } from '../values.ts';

const prefix = 'kubernetes.authorization';
export const authorizerType = opaqueType(`${prefix}.Authorizer`);
export const resourceCheckType = opaqueType(`${prefix}.ResourceCheck`);
const pathCheckType = opaqueType(`${prefix}.PathCheck`);
const groupCheckType = opaqueType(`${prefix}.GroupCheck`);
const decisionType = opaqueType(`${prefix}.Decision`);

/** The access that an expression checks. */
export type Check =
  | { readonly path: string; readonly verb: string; readonly serviceAccount: ServiceAccountName | undefined }
  | (ResourceAttributes & { readonly verb: string; readonly serviceAccount: ServiceAccountName | undefined });

export interface ServiceAccountName {
  readonly namespace: string;
  readonly name: string;
}

export interface ResourceAttributes {
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

export interface CheckResult {
  readonly allowed: boolean;
  readonly reason: string;
  /** '' if there was no error */
  readonly error: string;
}

/**
 * Answers a check synchronously. If the answer is not known yet, it aborts the evaluation by throwing an error other
 * than EvaluationError. The expression is then evaluated again later.
 */
export type Authorize = (check: Check) => CheckResult;

/** What a call chain such as `group().resource()` has set so far. */
interface Chain {
  readonly authorize: Authorize;
  readonly attributes: ResourceAttributes;
  readonly serviceAccount?: ServiceAccountName;
  readonly path?: string;
  readonly result?: CheckResult;
}

/** A value of any of this library's five types. */
class AuthorizationValue extends CelOpaque {
  readonly type: CelType;
  readonly chain: Chain;

  constructor(type: CelType, chain: Chain) {
    super();
    this.type = type;
    this.chain = chain;
  }

  equals(other: CelOpaque): boolean {
    return other === this;
  }
}

const nothing: ResourceAttributes = { group: '', resource: '', subresource: '', namespace: '', name: '' };

/** The variable `authorizer`. */
export const authorizerValue = (authorize: Authorize): CelOpaque =>
  new AuthorizationValue(authorizerType, { authorize, attributes: nothing });

/** The variable `authorizer.requestResource`. */
export const resourceCheckValue = (authorize: Authorize, attributes: ResourceAttributes): CelOpaque =>
  new AuthorizationValue(resourceCheckType, { authorize, attributes });

const chainOf = (value: CelValue): Chain => (value as AuthorizationValue).chain;

const next = (value: CelValue, type: CelType, fields: Partial<Chain>): AuthorizationValue =>
  new AuthorizationValue(type, { ...chainOf(value), ...fields });

const required = (what: string, text: CelValue): string => {
  if ((text as string).trim() === '') throw new EvaluationError(`${what} must not be empty`);
  return text as string;
};

const withAttribute =
  (field: keyof ResourceAttributes) =>
  (check: CelValue, text: CelValue): CelValue =>
    next(check, resourceCheckType, { attributes: { ...chainOf(check).attributes, [field]: text as string } });

const serviceAccount = (authorizer: CelValue, namespace: string, name: string): CelValue => {
  if (isDns1123Subdomain(name).length > 0) throw new EvaluationError('Invalid service account name');
  if (isDns1123Label(namespace).length > 0) throw new EvaluationError('Invalid service account namespace');
  return next(authorizer, authorizerType, { serviceAccount: { namespace, name } });
};

const decide = (value: CelValue, verb: string): CelValue => {
  const { authorize, serviceAccount: account, attributes, path } = chainOf(value);
  const about = path === undefined ? attributes : { path };
  return next(value, decisionType, { result: authorize({ ...about, verb, serviceAccount: account }) });
};

const resultOf = (decision: CelValue): CheckResult => chainOf(decision).result!;
const checkCost = (): number => 350_000;
const selectorCost = ([, text]: readonly CelValue[]): number => 10 + Math.ceil((text as string).length * 25.1);

const check = resourceCheckType.name;

/** `authorizer.group('apps').resource('deployments').namespace('x').check('create').allowed()` */
export const authorizer: Library = {
  types: [authorizerType, resourceCheckType, pathCheckType, groupCheckType, decisionType],
  functions: [
    [
      `${authorizerType.name}.path(string): ${pathCheckType.name}`,
      (value, path) => next(value, pathCheckType, { path: required('path', path) }),
    ],
    [
      `${authorizerType.name}.group(string): ${groupCheckType.name}`,
      (value, group) => next(value, groupCheckType, { attributes: { ...nothing, group: group as string } }),
    ],
    [
      `${authorizerType.name}.serviceAccount(string, string): ${authorizerType.name}`,
      (value, namespace, name) => serviceAccount(value, namespace as string, name as string),
    ],
    [
      `${groupCheckType.name}.resource(string): ${check}`,
      (value, resource) => withAttribute('resource')(value, required('resource', resource)),
    ],
    [`${check}.subresource(string): ${check}`, withAttribute('subresource')],
    [`${check}.namespace(string): ${check}`, withAttribute('namespace')],
    [`${check}.name(string): ${check}`, withAttribute('name')],
    [`${check}.fieldSelector(string): ${check}`, withAttribute('fieldSelector'), selectorCost],
    [`${check}.labelSelector(string): ${check}`, withAttribute('labelSelector'), selectorCost],
    [`${check}.check(string): ${decisionType.name}`, (value, verb) => decide(value, verb as string), checkCost],
    [
      `${pathCheckType.name}.check(string): ${decisionType.name}`,
      (value, verb) => decide(value, verb as string),
      checkCost,
    ],
    [`${decisionType.name}.errored(): bool`, (value) => resultOf(value).error !== ''],
    [`${decisionType.name}.error(): string`, (value) => resultOf(value).error],
    [`${decisionType.name}.allowed(): bool`, (value) => resultOf(value).allowed],
    [`${decisionType.name}.reason(): string`, (value) => resultOf(value).reason],
  ],
};
