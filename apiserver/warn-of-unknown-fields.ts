import { unknownFields, type Shape } from '../api/meta/configuration-fields.ts';
import type { Log } from '../base/log.ts';

const leaves = (...names: string[]): Shape => Object.fromEntries(names.map((name) => [name, true]));
const list = (item: Shape): Shape => ({ '[]': item });

const prefixedClaim = leaves('claim', 'prefix', 'expression');
const cipher = { keys: list(leaves('name', 'secret')) };

/** The known fields of each configuration file, besides `apiVersion` and `kind`, keyed by the file's flag. */
const shapes = {
  'admission-control-config-file': { plugins: list(leaves('name', 'path', 'configuration')) },
  'audit-policy-file': {
    ...leaves('metadata', 'omitStages', 'omitManagedFields'),
    rules: list({
      ...leaves('level', 'omitStages', 'omitManagedFields'),
      ...leaves('users', 'userGroups', 'verbs', 'namespaces', 'nonResourceURLs'),
      resources: list(leaves('group', 'resources', 'resourceNames')),
    }),
  },
  'authentication-config': {
    anonymous: { enabled: true, conditions: list(leaves('path')) },
    jwt: list({
      issuer: leaves(
        'url',
        'discoveryURL',
        'certificateAuthority',
        'audiences',
        'audienceMatchPolicy',
        'egressSelectorType',
      ),
      claimMappings: {
        username: prefixedClaim,
        groups: prefixedClaim,
        uid: leaves('claim', 'expression'),
        extra: list(leaves('key', 'valueExpression')),
      },
      claimValidationRules: list(leaves('claim', 'requiredValue', 'expression', 'message')),
      userValidationRules: list(leaves('expression', 'message')),
    }),
  },
  'authorization-config': {
    authorizers: list({
      ...leaves('type', 'name'),
      webhook: {
        ...leaves('authorizedTTL', 'cacheAuthorizedRequests', 'unauthorizedTTL', 'cacheUnauthorizedRequests'),
        ...leaves('timeout', 'failurePolicy', 'subjectAccessReviewVersion', 'matchConditionSubjectAccessReviewVersion'),
        connectionInfo: leaves('type', 'kubeConfigFile'),
        matchConditions: list(leaves('expression')),
      },
    }),
  },
  'encryption-provider-config': {
    resources: list({
      resources: true,
      providers: list({ aesgcm: cipher, aescbc: cipher, secretbox: cipher, identity: {}, kms: true }),
    }),
  },
} satisfies Record<string, Shape>;

/** Logs each unknown field of a configuration file. Never throws, because earlier releases accepted such fields. */
export function warnOfUnknownFields(
  flag: keyof typeof shapes,
  document: unknown,
  log: Log,
  shownFlag: string = flag,
): void {
  for (const field of unknownFields(document, { apiVersion: true, kind: true, ...shapes[flag] })) {
    log.warn({ flag: shownFlag, field }, 'ignoring an unknown field in the configuration file');
  }
}
