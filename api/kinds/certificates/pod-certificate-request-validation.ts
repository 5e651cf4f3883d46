import { semanticEqual } from '../../meta/deep-equal.ts';
import { invalid, omitValue, notSupported, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { PodCertificateRequest, PodCertificateRequestSpec as Spec } from '../../types/certificates-v1beta1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { dnsSubdomain, each } from '../../validation/field-checks.ts';
import { lifetimeSecondsMaxOf, lifetimeSecondsMin, validateSignerName } from '../../validation/signer-name.ts';
import { validateUserAnnotations } from '../../validation/user-annotations.ts';

const noKey = 'exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set';
const uidBytesMax = 128;

/** The public key is either in `stubPKCS10Request` or, in v1beta1 only, in `pkixPublicKey` with `proofOfPossession`. */
export const hasStub = ({ stubPKCS10Request: stub, pkixPublicKey: key, proofOfPossession: proof }: Spec): boolean =>
  Boolean(stub) && !key && !proof;
export const hasOlderKey = ({ stubPKCS10Request: stub, pkixPublicKey: key, proofOfPossession: proof }: Spec): boolean =>
  !stub && Boolean(key && proof);

const outcomes = ['Issued', 'Denied', 'Failed'] as const;
type Outcome = (typeof outcomes)[number];
const isOutcome = (type: string): type is Outcome => outcomes.includes(type as Outcome);

/** `Pending` until a signer has issued, denied or failed the request. */
export const stateOf = ({ status }: PodCertificateRequest): Outcome | 'Pending' =>
  status?.conditions?.map(({ type }) => type).findLast(isOutcome) ?? 'Pending';
export const isIssued = (request: PodCertificateRequest): boolean => stateOf(request) === 'Issued';

function validateUid(path: string, uid = ''): FieldError[] {
  if (uid === '') return [invalid(path, uid, 'must not be empty')];
  return byteLength(uid) > uidBytesMax ? [tooLong(path, uidBytesMax)] : [];
}

function validateLifetime({ signerName, maxExpirationSeconds: seconds }: Spec): FieldError[] {
  const path = 'spec.maxExpirationSeconds';
  if (seconds === undefined) return [required(path, 'must be set')];
  const maxSeconds = lifetimeSecondsMaxOf(signerName);
  if (seconds >= lifetimeSecondsMin && seconds <= maxSeconds) return [];
  return [invalid(path, seconds, `must be in the range [${lifetimeSecondsMin}, ${maxSeconds}]`)];
}

export function validateRequest({ metadata, spec }: PodCertificateRequest): FieldError[] {
  const namedOwner = (owner: 'pod' | 'serviceAccount' | 'node'): FieldError[] => {
    const name = spec?.[`${owner}Name`] ?? '';
    return [...dnsSubdomain(`spec.${owner}Name`, name), ...validateUid(`spec.${owner}UID`, spec?.[`${owner}UID`])];
  };
  return [
    ...validateObjectMeta(metadata, true, nameIsDnsSubdomain),
    ...validateSignerName('spec.signerName', spec?.signerName),
    ...validateUserAnnotations(spec?.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations'),
    ...namedOwner('pod'),
    ...namedOwner('serviceAccount'),
    ...namedOwner('node'),
    ...validateLifetime(spec ?? ({} as Spec)),
    ...(spec && (hasStub(spec) || hasOlderKey(spec)) ? [] : [invalid('spec', omitValue, noKey)]),
  ];
}

function validateOutcome({ status }: PodCertificateRequest): FieldError[] {
  let known = 0;
  // kube-apiserver writes these paths with a dot before the index: `status.conditions.[0]`
  const errors = each(status?.conditions, 'status.conditions.', ({ type, status: holds }, at) => {
    if (!isOutcome(type)) return [notSupported(`${at}.type`, type, outcomes)];
    known++;
    const twice = 'There may be at most one condition with type "Issued", "Denied", or "Failed"';
    return [
      ...(known > 1 ? [invalid(`${at}.type`, type, twice)] : []),
      ...(holds === 'True' ? [] : [notSupported(`${at}.status`, holds, ['True'])]),
    ];
  });
  return [...errors, ...validateConditions(status?.conditions, 'status.conditions')];
}

/** A request gets exactly one outcome, which is final. The certificates are checked separately, by `issuedErrors`. */
export function validateStatusUpdate(request: PodCertificateRequest, old: PodCertificateRequest): FieldError[] {
  const errors = validateOutcome(request);
  if (errors.length > 0) return errors;
  const refuse = (why: string): FieldError[] => [invalid('status', omitValue, why)];
  const isSame = semanticEqual(request.status ?? {}, old.status ?? {});
  if (stateOf(old) !== 'Pending') {
    return isSame ? [] : refuse('immutable after PodCertificateRequest is issued, denied, or failed');
  }
  const state = stateOf(request);
  if (state === 'Pending') {
    return isSame ? [] : refuse('status is immutable unless transitioning to "Issued", "Denied", or "Failed"');
  }
  const { conditions: _, ...rest } = request.status ?? {};
  if (state === 'Issued' || Object.values(rest).every((value) => !value)) return [];
  return refuse('non-condition status fields must be empty when denying or failing the PodCertificateRequest');
}
