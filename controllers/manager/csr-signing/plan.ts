import { conditionOf, isConditionTrue } from '../../../api/meta/conditions.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition as Condition,
} from '../../../api/types/certificates-v1.ts';
import type { RequestedCertificate } from '../certificate-request.ts';

export const signers = {
  client: 'kubernetes.io/kube-apiserver-client',
  kubeletClient: 'kubernetes.io/kube-apiserver-client-kubelet',
  kubeletServing: 'kubernetes.io/kubelet-serving',
  legacy: 'kubernetes.io/legacy-unknown',
} as const;

const nodeGroup = 'system:nodes';
const nodePrefix = 'system:node:';
/** the shortest certificate lifetime; clock skew would make shorter ones useless */
const secondsMin = 600;

const has = (request: CertificateSigningRequest, type: string): boolean => conditionOf(request, type) !== undefined;
const isApproved = (request: CertificateSigningRequest): boolean => has(request, 'Approved') && !has(request, 'Denied');
export const isDecided = (request: CertificateSigningRequest): boolean =>
  has(request, 'Approved') || has(request, 'Denied');

/** True if the request is approved, names one of our signers, and is neither signed nor failed. */
export const needsSigning = (request: CertificateSigningRequest): boolean =>
  isApproved(request) &&
  !isConditionTrue(request, 'Failed') &&
  !request.status?.certificate &&
  Object.values<string>(signers).includes(request.spec.signerName);

const same = (usages: readonly string[], wanted: readonly string[]): boolean => {
  const set = new Set(usages);
  return set.size === wanted.length && wanted.every((usage) => set.has(usage));
};

/** Checks the key usages. Key encipherment is optional, because only RSA keys need it. */
const usageProblem = (usages: readonly string[], auth: 'client auth' | 'server auth'): string => {
  const all = ['digital signature', 'key encipherment', auth].sort();
  const isMatch = same(usages, all) || same(usages, ['digital signature', auth]);
  return isMatch ? '' : `usages did not match [${all.join(' ')}]`;
};

const isNodesOnly = ({ organizations }: RequestedCertificate): boolean =>
  organizations.length === 1 && organizations[0] === nodeGroup;

/** Returns the reason why this is not a valid request for a kubelet's client certificate; '' if it is. */
export function kubeletClientProblem(asked: RequestedCertificate, usages: readonly string[]): string {
  if (!isNodesOnly(asked)) return 'subject organization is not system:nodes';
  if (asked.dnsNames.length > 0) return 'DNS subjectAltNames are not allowed';
  if (asked.emails.length > 0) return 'Email subjectAltNames are not allowed';
  if (asked.ipAddresses.length > 0) return 'IP subjectAltNames are not allowed';
  if (asked.uris.length > 0) return 'URI subjectAltNames are not allowed';
  if (!asked.commonName.startsWith(nodePrefix)) return 'subject common name does not begin with system:node:';
  return usageProblem(usages, 'client auth');
}

function kubeletServingProblem(asked: RequestedCertificate, usages: readonly string[]): string {
  if (!isNodesOnly(asked)) return 'subject organization is not system:nodes';
  if (asked.dnsNames.length + asked.ipAddresses.length === 0) return 'DNS or IP subjectAltName is required';
  if (asked.emails.length > 0) return 'Email subjectAltNames are not allowed';
  if (asked.uris.length > 0) return 'URI subjectAltNames are not allowed';
  const usage = usageProblem(usages, 'server auth');
  if (usage !== '') return usage;
  return asked.commonName.startsWith(nodePrefix) ? '' : 'subject common name does not begin with system:node:';
}

function clientProblem(usages: readonly string[]): string {
  const allowed = ['digital signature', 'key encipherment', 'client auth'];
  const other = usages.find((usage) => !allowed.includes(usage));
  if (other !== undefined) return `invalid usage for client certificate: ${other}`;
  return usages.includes('client auth') ? '' : 'missing required usage for client certificate: client auth';
}

/** Returns the reason why the signer refuses the request; '' if it signs. */
export function signerProblem(signerName: string, asked: RequestedCertificate, usages: readonly string[]): string {
  switch (signerName) {
    case signers.kubeletClient:
      return kubeletClientProblem(asked, usages);
    case signers.kubeletServing:
      return kubeletServingProblem(asked, usages);
    case signers.client:
      return clientProblem(usages);
    default:
      return '';
  }
}

/** The certificate's lifetime: the requested one, but at least ten minutes and at most `maxSeconds`. */
export function certificateSeconds(asked: number | undefined, maxSeconds: number): number {
  if (asked === undefined) return maxSeconds;
  return Math.min(Math.max(asked, secondsMin), maxSeconds);
}

/** Returns the request with a condition that explains the failure. */
export function withFailure(
  request: CertificateSigningRequest,
  message: string,
  now: string,
): CertificateSigningRequest {
  const failed: Condition = {
    type: 'Failed',
    status: 'True',
    reason: 'SignerValidationFailure',
    message,
    lastUpdateTime: now,
  };
  return { ...request, status: { ...request.status, conditions: [...(request.status?.conditions ?? []), failed] } };
}
