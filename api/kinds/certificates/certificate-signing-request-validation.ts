import { nameIsPathSegment } from '../../meta/names.ts';
import { base64ToBytes } from '../../meta/base64.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { duplicate, forbidden, invalid, required, type FieldError } from '../../meta/field-error.ts';
import { goQuote } from '../../meta/go-text.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import { pemBlocks } from '../../meta/pem.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition as Condition,
} from '../../types/certificates-v1.ts';
import { each, oneOf, oneOfIfSet, unique } from '../../validation/field-checks.ts';
import { validateSignerName } from '../../validation/signer-name.ts';

const legacySigner = 'kubernetes.io/legacy-unknown';
const expirationSecondsMin = 600;
/** the supported key usages, in the order in which error messages list them */
const usages = [
  'any',
  'cert sign',
  'client auth',
  'code signing',
  'content commitment',
  'crl sign',
  'data encipherment',
  'decipher only',
  'digital signature',
  'email protection',
  'encipher only',
  'ipsec end system',
  'ipsec tunnel',
  'ipsec user',
  'key agreement',
  'key encipherment',
  'microsoft sgc',
  'netscape sgc',
  'ocsp signing',
  's/mime',
  'server auth',
  'signing',
  'timestamping',
];
const approvals = ['Approved', 'Denied'];
const permanentConditions = [...approvals, 'Failed'];

const conditionsOf = (request: CertificateSigningRequest | undefined): readonly Condition[] =>
  request?.status?.conditions ?? [];
const ofType = (request: CertificateSigningRequest, type: string): Condition[] =>
  conditionsOf(request).filter((condition) => condition.type === type);

const repeats = (values: readonly string[]): boolean => new Set(values).size < values.length;

/** An update may have unsupported or duplicate usages if the stored request already has such usages. */
function validateUsages(request: CertificateSigningRequest, old: CertificateSigningRequest | undefined): FieldError[] {
  const at = 'spec.usages';
  const listed = request.spec?.usages ?? [];
  const before = old?.spec?.usages ?? [];
  const errors = listed.length === 0 ? [required(at)] : [];
  if (before.every((usage) => usages.includes(usage))) {
    errors.push(...each(listed, at, (usage, usageAt) => oneOfIfSet(usageAt, usage, usages)));
  }
  if (repeats(before)) return errors;
  const seen = new Set<string>();
  return [...errors, ...each(listed, at, (usage, usageAt) => unique(seen, usageAt, usage))];
}

function validateConditions(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest | undefined,
): FieldError[] {
  const path = 'status.conditions';
  const before = conditionsOf(old).map(({ type }) => type);
  const wasBoth = approvals.every((type) => before.includes(type));
  const hadEmpty = before.includes('');
  const hadRepeats = repeats(before);
  const seen = new Set<string>();
  return each(conditionsOf(request), path, (condition, at) => {
    const { type } = condition;
    const errors = type === '' && !hadEmpty ? [required(`${at}.type`)] : [];
    const statuses = permanentConditions.includes(type) ? ['True'] : ['False', 'True', 'Unknown'];
    errors.push(...oneOf(`${at}.status`, condition.status, statuses));
    const other = approvals.find((approval) => approval !== type) ?? '';
    if (!wasBoth && approvals.includes(type) && seen.has(other)) {
      errors.push(invalid(path, type, 'Approved and Denied conditions are mutually exclusive'));
    }
    if (!hadRepeats && seen.has(type)) errors.push(duplicate(`${at}.type`, type));
    seen.add(type);
    return errors;
  });
}

export function validateRequest(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest | undefined,
): FieldError[] {
  const { signerName, expirationSeconds } = request.spec ?? {};
  const errors = [...validateObjectMeta(request.metadata, false, nameIsPathSegment), ...validateUsages(request, old)];
  if (signerName === legacySigner && old?.spec?.signerName !== legacySigner) {
    const why = 'the legacy signerName is not allowed via this API version';
    errors.push(invalid('spec.signerName', signerName, why));
  } else errors.push(...validateSignerName('spec.signerName', signerName));
  if (expirationSeconds !== undefined && expirationSeconds < expirationSecondsMin) {
    const why = 'may not specify a duration less than 600 seconds (10 minutes)';
    errors.push(invalid('spec.expirationSeconds', expirationSeconds, why));
  }
  return [...errors, ...validateConditions(request, old)];
}

/**
 * Returns an error message if a PEM certificate chain is invalid. Only the PEM format is checked, not the certificates.
 */
function certificateProblem(certificate: string): string | undefined {
  if (certificate === '') return undefined;
  const text = new TextDecoder().decode(base64ToBytes(certificate));
  let blocks = 0;
  for (const { type, body } of pemBlocks(text)) {
    if (!/^\r?\n/.test(body)) continue;
    if (type !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found ${goQuote(type)}`;
    if (body.includes(':')) return 'no PEM block headers are permitted';
    blocks++;
  }
  return blocks === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}

/** Extra changes that a subresource may make: `/status` sets the certificate, `/approval` approves and denies. */
interface Rights {
  readonly certificate: boolean;
  readonly approval: boolean;
}

function conditionErrors(request: CertificateSigningRequest, old: CertificateSigningRequest, rights: Rights) {
  const at = 'status.conditions';
  const errors = permanentConditions
    .filter((type) => ofType(request, type).length < ofType(old, type).length)
    .map((type) => forbidden(at, `updates may not remove a condition of type "${type}"`));
  if (rights.approval) return errors;
  for (const type of approvals) {
    const after = ofType(request, type);
    const before = ofType(old, type);
    if (after.length > before.length) {
      errors.push(forbidden(at, `updates may not add a condition of type "${type}"`));
    } else if (after.length === before.length && !semanticEqual(after, before)) {
      errors.push(forbidden(at, `updates may not modify a condition of type "${type}"`));
    }
  }
  return errors;
}

export function validateRequestUpdate(
  request: CertificateSigningRequest,
  old: CertificateSigningRequest,
  rights: Rights,
): FieldError[] {
  const errors = [...validateRequest(request, old), ...conditionErrors(request, old, rights)];
  const after = request.status?.certificate ?? '';
  const before = old.status?.certificate ?? '';
  if (after !== before && !rights.certificate) {
    errors.push(forbidden('status.certificate', 'updates may not set certificate content'));
  } else if (after !== before && certificateProblem(after) !== undefined && certificateProblem(before) === undefined) {
    errors.push(invalid('status.certificate', '<certificate data>', certificateProblem(after) ?? ''));
  } else if (after !== before && before !== '') {
    errors.push(forbidden('status.certificate', 'updates may not modify existing certificate content'));
  }
  return errors;
}
