import { goQuote } from '../../../api/meta/go-text.ts';
import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import { maySign } from '../../authorization/signer-permission.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

/** To approve or deny a CSR, a user also needs the `approve` permission on its signer. */
export const certificateApproval = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'CertificateApproval',
  resources: ['certificatesigningrequests.certificates.k8s.io'],
  async validate(request) {
    if (request.operation !== 'UPDATE' || request.subresource !== 'approval' || request.user === undefined) return;
    // Use the old object, because the new one could name another signer.
    const { spec } = request.old as unknown as CertificateSigningRequest;
    if (await maySign(authorizer, request.user, 'approve', spec.signerName)) return;
    throw refusal(request, `user not permitted to approve requests with signerName ${goQuote(spec.signerName)}`);
  },
});
