import { deepEqual } from '../../meta/deep-equal.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { isDns1123Subdomain, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../types/admissionregistration-v1.ts';
import {
  failurePolicies,
  matchPolicies,
  reinvocationPolicies,
  validateMatchConditions,
  validateRule,
} from '../../validation/admission-rules.ts';
import { each, oneOfIfSet, unique } from '../../validation/field-checks.ts';
import {
  hasKnownReviewVersion,
  validateClientConfig,
  validateReviewVersions,
} from '../../validation/webhook-client.ts';
import { staticNameWarnings, validateNoStaticName } from './static-names.ts';

type Webhook = ValidatingWebhook | MutatingWebhook;
type Configuration = ValidatingWebhookConfiguration | MutatingWebhookConfiguration;

const noSideEffectClasses = ['None', 'NoneOnDryRun'];
const sideEffectClasses = ['None', 'NoneOnDryRun', 'Some', 'Unknown'];

/**
 * The checks to skip when validating an update. A check is skipped if the old configuration already fails it. The check
 * of match conditions is skipped if they are unchanged.
 */
interface Leniency {
  readonly sideEffects: boolean;
  readonly versions: boolean;
  readonly names: boolean;
  readonly selectors: boolean;
  readonly conditions: boolean;
}

const strict: Leniency = { sideEffects: false, versions: false, names: false, selectors: false, conditions: false };

const fullyQualified = (path: string, name: string | undefined): FieldError[] => {
  if (!name) return [required(path)];
  const problems = isDns1123Subdomain(name);
  if (problems.length > 0) return [invalid(path, name, problems.join(','))];
  if (name.split('.').length >= 3) return [];
  return [invalid(path, name, 'should be a domain with at least three segments separated by dots')];
};

const validateSideEffects = (path: string, sideEffects: string | null | undefined, lenient: boolean): FieldError[] => {
  const allowed = lenient ? sideEffectClasses : noSideEffectClasses;
  if (!sideEffects) return [required(path, `must specify one of ${allowed.join(', ')}`)];
  return allowed.includes(sideEffects) ? [] : [notSupported(path, sideEffects, allowed)];
};

const validateTimeout = (path: string, seconds: number | undefined): FieldError[] =>
  seconds !== undefined && (seconds < 1 || seconds > 30)
    ? [invalid(path, seconds, 'the timeout value must be between 1 and 30 seconds')]
    : [];

const validateWebhook = (webhook: Webhook, path: string, lenient: Leniency): FieldError[] => [
  ...fullyQualified(`${path}.name`, webhook.name),
  ...each(webhook.rules, `${path}.rules`, validateRule),
  ...oneOfIfSet(`${path}.failurePolicy`, webhook.failurePolicy, failurePolicies),
  ...oneOfIfSet(`${path}.matchPolicy`, webhook.matchPolicy, matchPolicies),
  ...validateSideEffects(`${path}.sideEffects`, webhook.sideEffects, lenient.sideEffects),
  ...validateTimeout(`${path}.timeoutSeconds`, webhook.timeoutSeconds),
  ...(lenient.selectors
    ? []
    : [
        ...validateLabelSelector(webhook.namespaceSelector, `${path}.namespaceSelector`),
        ...validateLabelSelector(webhook.objectSelector, `${path}.objectSelector`),
      ]),
  ...('reinvocationPolicy' in webhook
    ? oneOfIfSet(`${path}.reinvocationPolicy`, webhook.reinvocationPolicy, reinvocationPolicies)
    : []),
  ...validateClientConfig(`${path}.clientConfig`, webhook.clientConfig ?? {}),
  ...(lenient.conditions ? [] : validateMatchConditions(webhook.matchConditions, false, `${path}.matchConditions`)),
];

/** Despite its type, `admissionReviewVersions` is null if the webhook lists no versions. */
const versionsOf = ({ admissionReviewVersions }: Webhook): readonly string[] => admissionReviewVersions ?? [];

const validateAll = (configuration: Configuration, lenient: Leniency): FieldError[] => {
  const seen = new Set<string>();
  return [
    ...validateObjectMeta(configuration.metadata, false, nameIsDnsSubdomain),
    ...each<Webhook>(configuration.webhooks, 'webhooks', (webhook, path) => [
      ...validateWebhook(webhook, path, lenient),
      ...validateReviewVersions(`${path}.admissionReviewVersions`, versionsOf(webhook), lenient.versions),
      ...(!lenient.names && webhook.name ? unique(seen, `${path}.name`, webhook.name) : []),
    ]),
  ];
};

const conditionsOf = ({ webhooks }: Configuration): unknown[] =>
  (webhooks ?? []).map(({ matchConditions = [] }) => matchConditions);

const leniencyFor = (configuration: Configuration, old: Configuration): Leniency => {
  const webhooks: readonly Webhook[] = old.webhooks ?? [];
  const names = webhooks.map(({ name }) => name);
  const knowsVersion = (webhook: Webhook): boolean => hasKnownReviewVersion(versionsOf(webhook));
  const badSelector = ({ namespaceSelector, objectSelector }: Webhook): boolean =>
    validateLabelSelector(namespaceSelector, '').length + validateLabelSelector(objectSelector, '').length > 0;
  return {
    sideEffects: !webhooks.every(
      ({ sideEffects }) => sideEffects !== undefined && noSideEffectClasses.includes(sideEffects),
    ),
    versions: !webhooks.every(knowsVersion),
    names: new Set(names).size !== names.length,
    selectors: webhooks.some(badSelector),
    conditions: deepEqual(conditionsOf(configuration), conditionsOf(old)),
  };
};

export const webhookValidation = {
  validate: (configuration: Configuration) => [
    ...validateAll(configuration, strict),
    ...validateNoStaticName(configuration),
  ],
  warnings: staticNameWarnings,
  validateUpdate: (configuration: Configuration, old: Configuration) =>
    validateAll(configuration, leniencyFor(configuration, old)),
};
