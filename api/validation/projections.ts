/** Validates the `clusterTrustBundle` and `podCertificate` sources of projected volumes. */
import { invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import { nameIsDnsSubdomain } from '../meta/names.ts';
import type { ClusterTrustBundleProjection, PodCertificateProjection } from '../types/core-v1.ts';
import { localNonReservedPath, requiredFilePath } from './field-checks.ts';
import { lifetimeSecondsMaxOf, lifetimeSecondsMin, validateSignerName } from './signer-name.ts';
import { validateUserAnnotations } from './user-annotations.ts';

const keyTypes = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'];

/** The name is `example.com:signer:name` for a signer's bundle, and `name` for any other. */
const bundleNameErrors = (name: string): string[] => nameIsDnsSubdomain(name.slice(name.lastIndexOf(':') + 1), false);

export function validateTrustBundle(bundle: ClusterTrustBundleProjection, path: string): FieldError[] {
  const { name, signerName, labelSelector } = bundle;
  const errors: FieldError[] = [];
  if (name !== undefined && signerName !== undefined) {
    errors.push(invalid(path, bundle, 'only one of name and signerName may be used'));
  } else if (name !== undefined) {
    if (name === '') errors.push(required(`${path}.name`, 'must be a valid object name'));
    for (const why of bundleNameErrors(name)) {
      errors.push(invalid(`${path}.name`, name, `not a valid clustertrustbundlename: ${why}`));
    }
    if (labelSelector) {
      const why = 'labelSelector must be unset if name is specified';
      errors.push(invalid(`${path}.labelSelector`, labelSelector, why));
    }
  } else if (signerName === undefined) {
    errors.push(required(path, 'either name or signerName must be specified'));
  } else {
    if (signerName === '') errors.push(required(`${path}.signerName`, 'must be a valid signer name'));
    errors.push(...validateSignerName(`${path}.signerName`, signerName));
    errors.push(...validateLabelSelector(labelSelector, `${path}.labelSelector`));
  }
  return [...errors, ...requiredFilePath(`${path}.path`, bundle.path)];
}

export function validatePodCertificate(certificate: PodCertificateProjection, path: string): FieldError[] {
  const { signerName = '', keyType = '', maxExpirationSeconds: seconds } = certificate;
  const errors = [
    ...validateSignerName(`${path}.signerName`, signerName),
    ...validateUserAnnotations(certificate.userAnnotations, `${path}.userAnnotations`),
  ];
  if (!keyTypes.includes(keyType)) errors.push(notSupported(`${path}.keyType`, keyType, keyTypes));
  if (seconds !== undefined) {
    const at = `${path}.maxExpirationSeconds`;
    const secondsMax = lifetimeSecondsMaxOf(signerName);
    if (seconds < lifetimeSecondsMin) {
      const why = `if provided, maxExpirationSeconds must be >= ${lifetimeSecondsMin}`;
      errors.push(invalid(at, seconds, why));
    }
    if (seconds > secondsMax)
      errors.push(invalid(at, seconds, `if provided, maxExpirationSeconds must be <= ${secondsMax}`));
  }
  const keys = ['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const;
  for (const key of keys)
    if (certificate[key]) errors.push(...localNonReservedPath(`${path}.${key}`, certificate[key]));
  if (keys.every((key) => !certificate[key])) {
    const why = 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath';
    errors.push(required(path, why));
  }
  return errors;
}
