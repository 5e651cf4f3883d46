import type { SubjectAccessReview } from '../../../api/types/authorization-v1.ts';
import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import { certificateSigningRequests, resourcePath } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { isPending, approvalPermissionsOf, withApproval, type ApprovalPermission } from './plan.ts';

const reviews = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
/** Repeat a denied review, because the requester may get the permission later, and no watch reports that. */
const reviewAgain = { requeueAfterMs: 15_000 };

/** Approves a kubelet's CSR for a client certificate if a SubjectAccessReview allows the requester to get one. */
export function csrApprovingController(context: ControllerContext): Controller {
  const { client } = context;
  const may = async ({ spec }: CertificateSigningRequest, { subresource }: ApprovalPermission): Promise<boolean> => {
    const { username: user, uid, groups, extra } = spec;
    const resourceAttributes = {
      group: 'certificates.k8s.io',
      version: '*',
      resource: 'certificatesigningrequests',
      subresource,
      verb: 'create',
    };
    const review: SubjectAccessReview = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { user, uid, groups, extra, resourceAttributes },
    };
    return (await client.request<SubjectAccessReview>('POST', reviews, review)).status?.allowed === true;
  };

  return reconciler(context, {
    name: 'certificatesigningrequest-approving',
    workers: 5,
    for: certificateSigningRequests,
    only: isPending,
    async reconcile(request, name) {
      // loaded on demand, because the module is large
      const { parseCertificateRequest, requestedCertificate } = await import('../certificate-request.ts');
      const asked = requestedCertificate(parseCertificateRequest(request.spec.request));
      const permissions = approvalPermissionsOf(request, asked);
      for (const permission of permissions) {
        if (!(await may(request, permission))) continue;
        const path = resourcePath(certificateSigningRequests, '', name, 'approval');
        await client.request('PUT', path, withApproval(request, permission.message));
        return undefined;
      }
      return permissions.length > 0 ? reviewAgain : undefined;
    },
  });
}
