/**
 * The fields and types of the API server's configuration files. `decodeShape` checks each file against its shape,
 * because a value of the wrong type could otherwise disable a rule.
 */
import { isObject } from '../../base/json-object.ts';
import type { Shape } from '../../base/json-shape.ts';

const list = <const Item extends Shape[string]>(item: Item): { readonly '[]': Item } => ({ '[]': item });
const strings = <const Name extends string>(...names: Name[]): Record<Name, 'string'> =>
  Object.fromEntries(names.map((name) => [name, 'string'])) as Record<Name, 'string'>;

const head = strings('apiVersion', 'kind');
const names = list('string');
const prefixedClaim = strings('claim', 'prefix', 'expression');
const cipher = { keys: list(strings('name', 'secret')) };

export const admissionShape = {
  ...head,
  plugins: list({ ...strings('name', 'path'), configuration: true }),
} as const;

export const manifestsShape = { ...head, staticManifestsDir: 'string' } as const;

export const podSecurityShape = {
  ...head,
  defaults: strings('enforce', 'enforce-version', 'audit', 'audit-version', 'warn', 'warn-version'),
  exemptions: { usernames: names, namespaces: names, runtimeClasses: names },
} as const;

export const auditPolicyShape = {
  ...head,
  metadata: true,
  omitStages: names,
  omitManagedFields: 'boolean',
  rules: list({
    level: 'string',
    omitManagedFields: 'boolean',
    omitStages: names,
    users: names,
    userGroups: names,
    verbs: names,
    namespaces: names,
    nonResourceURLs: names,
    resources: list({ group: 'string', resources: names, resourceNames: names }),
  }),
} as const;

export const authenticationShape = {
  ...head,
  anonymous: { enabled: 'boolean', conditions: list(strings('path')) },
  jwt: list({
    issuer: {
      ...strings('url', 'discoveryURL', 'certificateAuthority', 'audienceMatchPolicy', 'egressSelectorType'),
      audiences: names,
    },
    claimMappings: {
      username: prefixedClaim,
      groups: prefixedClaim,
      uid: strings('claim', 'expression'),
      extra: list(strings('key', 'valueExpression')),
    },
    claimValidationRules: list(strings('claim', 'requiredValue', 'expression', 'message')),
    userValidationRules: list(strings('expression', 'message')),
  }),
} as const;

export const authorizationShape = {
  ...head,
  authorizers: list({
    ...strings('type', 'name'),
    webhook: {
      ...strings('authorizedTTL', 'unauthorizedTTL', 'timeout', 'failurePolicy'),
      ...strings('subjectAccessReviewVersion', 'matchConditionSubjectAccessReviewVersion'),
      cacheAuthorizedRequests: 'boolean',
      cacheUnauthorizedRequests: 'boolean',
      connectionInfo: strings('type', 'kubeConfigFile'),
      matchConditions: list(strings('expression')),
    },
  }),
} as const;

export const egressShape = {
  ...head,
  egressSelections: list({
    name: 'string',
    connection: {
      proxyProtocol: 'string',
      transport: {
        tcp: { url: 'string', tlsConfig: strings('caBundle', 'clientKey', 'clientCert', 'tlsServerName') },
        uds: strings('udsName'),
      },
    },
  }),
} as const;

export const encryptionShape = {
  ...head,
  resources: list({
    resources: names,
    providers: list({ aesgcm: cipher, aescbc: cipher, secretbox: cipher, identity: {}, kms: true }),
  }),
} as const;

/**
 * Returns the paths of the fields that `known` does not allow, such as the typo `jwt[0].isuer`. If a map is given where
 * a list is expected, or the reverse, all its entries count as unknown.
 */
export function unknownFields(value: unknown, known: Shape[string] | undefined, path = ''): string[] {
  if (known === undefined) return [path];
  if (typeof known !== 'object') return [];
  if (Array.isArray(value)) return value.flatMap((item, i) => unknownFields(item, known['[]'], `${path}[${i}]`));
  return Object.entries(isObject(value) ? value : {}).flatMap(([name, field]) =>
    unknownFields(field, Object.hasOwn(known, name) ? known[name] : undefined, path === '' ? name : `${path}.${name}`),
  );
}
