import type {
  MatchResources,
  MutatingWebhook,
  Rule,
  ServiceReference,
  ValidatingWebhook,
} from '../../types/admissionregistration-v1.ts';

function matchDefaults(match: MatchResources | ValidatingWebhook | MutatingWebhook): void {
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
}

export function webhookDefaults(webhook: ValidatingWebhook | MutatingWebhook): void {
  webhook.failurePolicy ??= 'Fail';
  matchDefaults(webhook);
  webhook.timeoutSeconds ??= 10;
}

function ruleDefaults(rule: Rule): void {
  rule.scope ??= '*';
}

export function serviceReferenceDefaults(service: Pick<ServiceReference, 'port'>): void {
  service.port ??= 443;
}

/** The defaulting functions for the types that webhooks and policies share. */
export const registrationDefaults = {
  MatchResources: matchDefaults,
  Rule: ruleDefaults,
  RuleWithOperations: ruleDefaults,
  NamedRuleWithOperations: ruleDefaults,
  ServiceReference: serviceReferenceDefaults,
};
