/** Reads an AuthorizationConfiguration (apiserver.config.k8s.io): the authorizers in order. */
import { authorizationShape } from '../../api/meta/configuration-shapes.ts';
import { expectKind } from '../../api/codec/expect-kind.ts';
import { decodeShape, type Decoded } from '../../base/json-shape.ts';
import { goDurationMs } from '../../base/time/go-duration.ts';
import type { WebhookTarget } from '../egress/webhook-client.ts';
import { authorizationModes, type AuthorizationMode, type AuthorizerSetting } from './authorizers.ts';
import { CelConditions, CelExpression } from '../authentication/cel-conditions.ts';
import type { AuthorizationWebhookSettings } from './webhook-authorizer.ts';

const versions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `apiserver.config.k8s.io/${version}`);
const webhookTimeoutMsMax = 30_000;

type Webhook = NonNullable<Decoded<(typeof authorizationShape.authorizers)['[]']>['webhook']>;

function duration(value: string | undefined, path: string, fallback: string | undefined): number {
  const text = value || fallback;
  if (text === undefined) throw new Error(`${path}: Required value`);
  const ms = goDurationMs(text);
  if (ms === undefined || ms < 0) throw new Error(`${path}: Invalid value: "${text}": must be a duration`);
  return ms;
}

function oneOf<T extends string>(value: string | undefined, choices: readonly T[], path: string): T {
  const found = choices.find((choice) => choice === value);
  if (found !== undefined) return found;
  const supported = choices.map((choice) => `"${choice}"`).join(', ');
  if (!value) throw new Error(`${path}: Required value`);
  throw new Error(`${path}: Unsupported value: ${JSON.stringify(value)}: supported values: ${supported}`);
}

function conditionsOf(conditions: readonly { expression?: string }[], path: string): CelConditions | undefined {
  const expressions = conditions.map(({ expression: text }, i) => {
    if (!text) throw new Error(`${path}[${i}].expression: Required value`);
    return new CelExpression(text, 'request', 'bool', `${path}[${i}].expression`);
  });
  return expressions.length === 0 ? undefined : new CelConditions(expressions);
}

function webhookOf(
  name: string,
  fields: Webhook,
  path: string,
  targetIn: (kubeconfig: string) => WebhookTarget,
): AuthorizationWebhookSettings {
  const timeoutMs = duration(fields.timeout, `${path}.timeout`, undefined);
  if (timeoutMs === 0 || timeoutMs > webhookTimeoutMsMax) {
    throw new Error(`${path}.timeout: Invalid value: "${fields.timeout}": must be > 0s and <= 30s`);
  }
  const { type, kubeConfigFile: file } = fields.connectionInfo ?? {};
  oneOf(type, ['KubeConfigFile'], `${path}.connectionInfo.type`);
  if (!file) throw new Error(`${path}.connectionInfo.kubeConfigFile: Required value`);
  const conditions = conditionsOf(fields.matchConditions ?? [], `${path}.matchConditions`);
  if (conditions !== undefined) {
    oneOf(fields.matchConditionSubjectAccessReviewVersion, ['v1'], `${path}.matchConditionSubjectAccessReviewVersion`);
  }
  const { cacheAuthorizedRequests = true, cacheUnauthorizedRequests = true } = fields;
  return {
    name,
    target: targetIn(file),
    version: oneOf(fields.subjectAccessReviewVersion, ['v1', 'v1beta1'], `${path}.subjectAccessReviewVersion`),
    authorizedTtlMs: cacheAuthorizedRequests ? duration(fields.authorizedTTL, `${path}.authorizedTTL`, '5m') : 0,
    unauthorizedTtlMs: cacheUnauthorizedRequests
      ? duration(fields.unauthorizedTTL, `${path}.unauthorizedTTL`, '30s')
      : 0,
    timeoutMs,
    failurePolicy: oneOf(fields.failurePolicy, ['NoOpinion', 'Deny'], `${path}.failurePolicy`),
    ...(conditions && { conditions }),
  };
}

const isMode = (type: string): type is AuthorizationMode => authorizationModes.some((mode) => mode === type);

/** Throws Kubernetes' error message if the document is invalid. `targetIn` reads a webhook's kubeconfig. */
export function readAuthorizationConfiguration(
  document: unknown,
  targetIn: (kubeconfig: string) => WebhookTarget,
  warn?: (field: string, why: string) => void,
): AuthorizerSetting[] {
  const { apiVersion = '', kind = '', authorizers: all = [] } = decodeShape(document, authorizationShape);
  expectKind({ apiVersion, kind }, 'AuthorizationConfiguration', versions);
  if (all.length === 0) throw new Error('authorizers: Required value: at least one authorization mode must be defined');
  const names = new Set<string>();
  const types = new Set<string>();
  return all.map(({ type = '', name = '', webhook }, i) => {
    const path = `authorizers[${i}]`;
    if (type === '') throw new Error(`${path}.type: Required value`);
    if (name === '') throw new Error(`${path}.name: Required value`);
    if (names.has(name)) throw new Error(`${path}.name: Duplicate value: "${name}"`);
    names.add(name);
    if (type === 'Webhook') return { type, name, webhook: webhookOf(name, webhook ?? {}, `${path}.webhook`, targetIn) };
    if (!isMode(type)) throw new Error(`${path}.type: Unsupported value: "${type}"`);
    if (types.has(type)) throw new Error(`${path}.type: Duplicate value: "${type}"`);
    types.add(type);
    if (webhook !== undefined) warn?.(`${path}.webhook`, `the type is ${type}, not Webhook`);
    return { type, name };
  });
}
