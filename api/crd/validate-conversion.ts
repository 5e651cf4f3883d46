import { forbidden, invalid, required, type FieldError } from '../meta/field-error.ts';
import type { CustomResourceConversion, WebhookClientConfig } from '../types/apiextensions-v1.ts';
import { oneOf } from '../validation/field-checks.ts';
import { validateClientConfig, validateReviewVersions } from '../validation/webhook-client.ts';

export interface ConversionRules {
  /** true if the CRD must list a ConversionReview version that this server supports */
  readonly needsKnownReview: boolean;
  /** true to validate the CA bundle. It is true if the CRD is established and its old bundle was valid or empty */
  readonly checksCaBundle: boolean;
}

/** Validates `spec.conversion`. Error paths use the field names of Kubernetes' internal type, not those of v1. */
export function validateConversion(
  conversion: CustomResourceConversion | undefined,
  path: string,
  rules: ConversionRules,
): FieldError[] {
  if (conversion === undefined) return [];
  const { strategy, webhook } = conversion;
  const errors = oneOf(`${path}.strategy`, strategy, ['None', 'Webhook']);
  const versions = webhook?.conversionReviewVersions ?? [];
  const versionsPath = `${path}.conversionReviewVersions`;
  if (strategy === 'Webhook') {
    return [
      ...errors,
      ...validateClient(webhook?.clientConfig, `${path}.webhookClientConfig`, rules.checksCaBundle),
      ...(versions.length === 0
        ? [required(versionsPath)]
        : validateReviewVersions(versionsPath, versions, !rules.needsKnownReview)),
    ];
  }
  const why = 'should not be set when strategy is not set to Webhook';
  if (webhook?.clientConfig !== undefined) errors.push(forbidden(`${path}.webhookClientConfig`, why));
  if (versions.length > 0) errors.push(forbidden(versionsPath, why));
  return errors;
}

function validateClient(client: WebhookClientConfig | undefined, path: string, checksCaBundle: boolean): FieldError[] {
  if (client === undefined) return [required(path, 'required when strategy is set to Webhook')];
  const { caBundle } = client;
  const errors = validateClientConfig(path, client);
  if (checksCaBundle && caBundle && !isCaBundle(caBundle)) {
    errors.push(
      invalid(`${path}.caBundle`, caBundle, 'unable to load root certificates: unable to parse bytes as PEM block'),
    );
  }
  return errors;
}

/** True if the decoded bundle contains a PEM certificate. */
export function isCaBundle(base64: string): boolean {
  let text: string;
  try {
    text = atob(base64);
  } catch {
    return false;
  }
  return /-----BEGIN CERTIFICATE-----[\sA-Za-z0-9+/=]+-----END CERTIFICATE-----/.test(text);
}
