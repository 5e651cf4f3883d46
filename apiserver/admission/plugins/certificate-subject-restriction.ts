import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import { parseSigningRequest } from '../../authorization/signing-request.ts';
import { privilegedGroup } from '../../authorization/union-authorizer.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const signer = 'kubernetes.io/kube-apiserver-client';

/** Refuses CSRs for client certificates in the group system:masters, because that group bypasses authorization. */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  resources: ['certificatesigningrequests.certificates.k8s.io'],
  async validate(request) {
    if (request.operation !== 'CREATE' || request.subresource !== '') return;
    const { spec } = request.object as unknown as CertificateSigningRequest;
    if (spec.signerName !== signer) return;
    const parsed = await parseSigningRequest(spec.request);
    if ('problem' in parsed) throw refusal(request, `failed to parse CSR: ${parsed.problem}`);
    if (!parsed.organizations.includes(privilegedGroup)) return;
    throw refusal(request, `use of ${signer} signer with ${privilegedGroup} group is not allowed`);
  },
};
