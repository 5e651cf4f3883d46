import { mistypedFields, type Shape } from '../base/json-shape.ts';
import { unknownFields } from '../api/meta/configuration-fields.ts';
import type { Log } from '../base/log.ts';

const fields = (shape: Shape[string], names: string[]): Shape => Object.fromEntries(names.map((name) => [name, shape]));
const list = (item: Shape[string]): Shape => ({ '[]': item });
const strings = (...names: string[]): Shape => fields('string', names);
const lists = (...names: string[]): Shape => fields(list('string'), names);

const prefixedClaim = strings('claim', 'prefix', 'expression');
const cipher = { keys: list(strings('name', 'secret')) };

/** The known fields of each configuration file, besides `apiVersion` and `kind`, keyed by the file's flag. */
const shapes = {
  'admission-control-config-file': { plugins: list({ ...strings('name', 'path'), configuration: true }) },
  'audit-policy-file': {
    metadata: true,
    omitStages: list('string'),
    omitManagedFields: 'boolean',
    rules: list({
      level: 'string',
      omitManagedFields: 'boolean',
      ...lists('omitStages', 'users', 'userGroups', 'verbs', 'namespaces', 'nonResourceURLs'),
      resources: list({ group: 'string', ...lists('resources', 'resourceNames') }),
    }),
  },
  'authentication-config': {
    anonymous: { enabled: 'boolean', conditions: list(strings('path')) },
    jwt: list({
      issuer: {
        ...strings('url', 'discoveryURL', 'certificateAuthority', 'audienceMatchPolicy', 'egressSelectorType'),
        audiences: list('string'),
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
  },
  'authorization-config': {
    authorizers: list({
      ...strings('type', 'name'),
      webhook: {
        ...strings('authorizedTTL', 'unauthorizedTTL'),
        ...fields('boolean', ['cacheAuthorizedRequests', 'cacheUnauthorizedRequests']),
        ...strings(
          'timeout',
          'failurePolicy',
          'subjectAccessReviewVersion',
          'matchConditionSubjectAccessReviewVersion',
        ),
        connectionInfo: strings('type', 'kubeConfigFile'),
        matchConditions: list(strings('expression')),
      },
    }),
  },
  'encryption-provider-config': {
    resources: list({
      resources: list('string'),
      providers: list({ aesgcm: cipher, aescbc: cipher, secretbox: cipher, identity: {}, kms: true }),
    }),
  },
} satisfies Record<string, Shape>;

/** Logs unknown fields and values of the wrong type. Never throws, because earlier releases accepted such fields. */
export function warnOfUnknownFields(
  flag: keyof typeof shapes,
  document: unknown,
  log: Log,
  shownFlag: string = flag,
): void {
  for (const field of unknownFields(document, { apiVersion: true, kind: true, ...shapes[flag] })) {
    log.warn({ flag: shownFlag, field }, 'ignoring an unknown field in the configuration file');
  }
  for (const mistyped of mistypedFields(document, shapes[flag])) {
    log.warn(
      { flag: shownFlag, ...mistyped },
      'a field in the configuration file has the wrong type, and may not work',
    );
  }
}
