import { goQuote } from '../../../api/meta/go-text.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { PodCertificateRequest } from '../../../api/types/certificates-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { AdmissionRequest } from '../../objects/admission-plugin.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { resourceRequest } from '../../request/request-info.ts';
import { refusal } from '../admission.ts';

const signerVerb = 'request-serviceaccounts-podcertificate-signer';

const mountsCertificateOf = ({ spec }: Pod, signerName: string): boolean =>
  spec?.volumes?.some(({ projected }) =>
    projected?.sources?.some(({ podCertificate }) => podCertificate?.signerName === signerName),
  ) === true;

/**
 * Lets a kubelet request certificates only for its own pods, and only from signers that those pods use or that the
 * authorizer explicitly allows.
 */
export async function checkPodCertificate(
  store: ObjectStore,
  authorizer: Authorizer,
  node: string,
  request: AdmissionRequest,
): Promise<void> {
  if (request.operation !== 'CREATE') throw refusal(request, `unexpected operation ${request.operation}`);
  if (request.subresource !== '') throw refusal(request, `unexpected subresource ${request.subresource}`);
  const { namespace, user } = request;
  const { spec } = request.object as unknown as PodCertificateRequest;
  const pod = `${namespace}/${spec.podName}`;
  if (spec.nodeName !== node) {
    const why = `PodCertificateRequest.Spec.NodeName=${goQuote(spec.nodeName)}, which is not the requesting node ${goQuote(node)}`;
    throw refusal(request, why);
  }
  const named = async (what: string, resource: string, space: string, name: string): Promise<KubeObject> => {
    const found = await store.get('', resource, space, name);
    if (found === undefined)
      throw refusal(request, `${what} ${goQuote(name)} named in the PodCertificateRequest is missing`);
    return found;
  };
  const stored = (await named('pod', 'pods', namespace, spec.podName)) as Pod;
  const account = await named('service account', 'serviceaccounts', namespace, spec.serviceAccountName);
  const owners: readonly (readonly [what: string, stated: string, actual: string | undefined])[] = [
    ['node', spec.nodeUID, (await named('node', 'nodes', '', node)).metadata?.uid],
    ['pod', spec.podUID, stored.metadata?.uid],
    ['service account', spec.serviceAccountUID, account.metadata?.uid],
  ];
  for (const [what, stated, actual] of owners) {
    if (stated === actual) continue;
    throw refusal(
      request,
      `PodCertificateRequest for pod ${goQuote(pod)} names ${what} UID ${goQuote(stated)}, which is not the current one`,
    );
  }
  if (stored.spec?.nodeName !== node) {
    throw refusal(
      request,
      `pod ${goQuote(pod)} is not running on node ${goQuote(node)} named in the PodCertificateRequest`,
    );
  }
  if (stored.metadata?.annotations?.[mirrorAnnotation] !== undefined) {
    throw refusal(request, `pod ${goQuote(pod)} is a mirror pod`);
  }
  if (stored.spec.serviceAccountName !== spec.serviceAccountName) {
    const actual = goQuote(stored.spec.serviceAccountName ?? '');
    const why = `contains serviceAccountName (${goQuote(spec.serviceAccountName)}) that differs from running pod (${actual})`;
    throw refusal(request, `PodCertificateRequest for pod ${goQuote(pod)} ${why}`);
  }
  if (mountsCertificateOf(stored, spec.signerName) || user === undefined) return;
  const check = resourceRequest(signerVerb, {
    group: 'certificates.k8s.io',
    version: 'v1',
    resource: spec.signerName.replaceAll('/', ':'),
    namespace,
    name: spec.serviceAccountName,
  });
  if ((await authorizer.authorize(user, check)).allowed) return;
  throw refusal(
    request,
    `pod ${goQuote(pod)} does not mount a podCertificate projected volume for signer ${goQuote(spec.signerName)}`,
  );
}
