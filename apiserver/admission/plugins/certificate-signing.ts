import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { forbidden } from '../../../api/meta/field-error.ts';
import { goQuote } from '../../../api/meta/go-text.ts';
import { newInvalid } from '../../../api/meta/status.ts';
import type { CertificateSigningRequest, PodCertificateRequest } from '../../../api/types/certificates-v1.ts';
import { maySign } from '../../authorization/signer-permission.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import { isFor, refusal } from '../admission.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../objects/admission-plugin.ts';

/**
 * To write a CSR's certificate or conditions through `/status`, a user needs the `sign` permission on the CSR's signer.
 */
export const certificateSigning = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'CertificateSigning',
  resources: ['certificatesigningrequests.certificates.k8s.io', 'podcertificaterequests.certificates.k8s.io'],
  async validate(request) {
    if (request.operation !== 'UPDATE' || request.subresource !== 'status' || request.user === undefined) return;
    if (isFor(request, 'certificates.k8s.io', 'podcertificaterequests'))
      return checkPodCertificate(authorizer, request);
    const now = (request.object as unknown as CertificateSigningRequest).status;
    const { spec, status: before } = request.old as unknown as CertificateSigningRequest;
    const sameCertificate = (now?.certificate ?? '') === (before?.certificate ?? '');
    if (sameCertificate && semanticEqual(now?.conditions, before?.conditions)) return;
    if (await maySign(authorizer, request.user, 'sign', spec.signerName)) return;
    throw refusal(request, `user not permitted to sign requests with signerName ${goQuote(spec.signerName)}`);
  },
});

/** Checks the `sign` permission for a PodCertificateRequest. Like kube-apiserver, it refuses with a field error. */
async function checkPodCertificate(authorizer: Authorizer, request: AdmissionRequest): Promise<void> {
  const { status: now } = request.object as unknown as PodCertificateRequest;
  const { spec, status: before } = request.old as unknown as PodCertificateRequest;
  if (request.user === undefined || semanticEqual(now, before)) return;
  if (await maySign(authorizer, request.user, 'sign', spec.signerName)) return;
  const { name: user } = request.user;
  const why = `User ${goQuote(user)} is not permitted to "sign" for signer ${goQuote(spec.signerName)}`;
  const gvk = { group: 'certificates.k8s.io', kind: 'PodCertificateRequest' };
  throw newInvalid(gvk, request.name, [forbidden('spec.signerName', why)]);
}
