import { goQuote } from '../../../api/meta/go-text.ts';
import { maySign } from '../../authorization/signer-permission.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { changesOnlyGcFields } from '../../authorization/escalation-guard.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const signerOf = (object: KubeObject): string =>
  (object['spec'] as { signerName?: string } | undefined)?.signerName ?? '';

/** To write a trust bundle that names a signer, a user needs the `attest` permission on that signer. */
export const clusterTrustBundleAttest = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ClusterTrustBundleAttest',
  resources: ['clustertrustbundles.certificates.k8s.io'],
  async validate(request) {
    const { object, old, user } = request;
    if (request.operation === 'DELETE' || object === undefined || user === undefined) return;
    const signer = signerOf(object);
    if (signer === '') return;
    if (changesOnlyGcFields(object, old)) return;
    if (await maySign(authorizer, user, 'attest', signer)) return;
    throw refusal(request, `user not permitted to attest for signerName ${goQuote(signer)}`);
  },
});
