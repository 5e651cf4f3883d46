import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition as Condition,
} from '../../../api/types/certificates-v1.ts';
import type { RequestedCertificate } from '../certificate-request.ts';
import { isDecided, kubeletClientProblem, signers } from '../csr-signing/plan.ts';

/** A CSR is approved automatically if its requester may create this subresource of certificatesigningrequests. */
export interface ApprovalPermission {
  readonly subresource: 'selfnodeclient' | 'nodeclient';
  readonly message: string;
}

const self: ApprovalPermission = {
  subresource: 'selfnodeclient',
  message: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
};
const node: ApprovalPermission = {
  subresource: 'nodeclient',
  message: 'Auto approving kubelet client certificate after SubjectAccessReview.',
};

export const isPending = (request: CertificateSigningRequest): boolean =>
  !isDecided(request) && !request.status?.certificate && request.spec.signerName === signers.kubeletClient;

/**
 * Returns the permissions that would allow an approval, in the order in which we check them: `selfnodeclient` for a
 * renewal, then `nodeclient`.
 */
export function approvalPermissionsOf(
  request: CertificateSigningRequest,
  asked: RequestedCertificate,
): ApprovalPermission[] {
  if (!isPending(request) || kubeletClientProblem(asked, request.spec.usages ?? []) !== '') return [];
  return request.spec.username === asked.commonName ? [self, node] : [node];
}

export function withApproval(request: CertificateSigningRequest, message: string): CertificateSigningRequest {
  const approved = { type: 'Approved', status: 'True', reason: 'AutoApproved', message } as Condition;
  return { ...request, status: { ...request.status, conditions: [...(request.status?.conditions ?? []), approved] } };
}
