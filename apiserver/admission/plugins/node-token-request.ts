import { goQuote } from '../../../api/meta/go-text.ts';
import { newNotFound } from '../../../api/meta/status.ts';
import { claimNameOf } from '../../../api/pods/pod-references.ts';
import type { TokenRequestSpec } from '../../../api/types/authentication-v1.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../../api/types/core-v1.ts';
import type { CSIDriver } from '../../../api/types/storage-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { refusal } from '../admission.ts';
import { type AdmissionRequest } from '../../objects/admission-plugin.ts';
import { resourceRequest } from '../../request/request-info.ts';

const audienceResource = 'request-serviceaccounts-token-audience';

/** Returns the CSI driver of a volume; '' for other volumes. */
async function driverOf(store: ObjectStore, pod: Pod, volume: Volume): Promise<string> {
  if (volume.csi) return volume.csi.driver;
  const claimName = claimNameOf(pod, volume);
  if (claimName === undefined) return '';
  const claim = (await store.get('', 'persistentvolumeclaims', pod.metadata?.namespace ?? '', claimName)) as
    | PersistentVolumeClaim
    | undefined;
  const name = claim?.spec?.volumeName;
  if (!name) return '';
  const found = (await store.get('', 'persistentvolumes', '', name)) as PersistentVolume | undefined;
  return found?.spec?.csi?.driver ?? '';
}

/** True if one of the pod's projected volumes or CSI drivers needs tokens for this audience. */
async function needsAudience(store: ObjectStore, pod: Pod, audience: string): Promise<boolean> {
  for (const volume of pod.spec?.volumes ?? []) {
    const tokens = volume.projected?.sources?.flatMap(({ serviceAccountToken }) => serviceAccountToken ?? []) ?? [];
    if (tokens.some((token) => (token.audience ?? '') === audience)) return true;
    const name = await driverOf(store, pod, volume);
    if (name === '') continue;
    const driver = (await store.get('storage.k8s.io', 'csidrivers', '', name)) as unknown as CSIDriver | undefined;
    if (driver?.spec.tokenRequests?.some((request) => request.audience === audience)) return true;
  }
  return false;
}

/**
 * Lets a kubelet request tokens only for its own pods, and only for audiences that those pods need or that the
 * authorizer explicitly allows.
 */
export async function checkNodeToken(
  store: ObjectStore,
  authorizer: Authorizer,
  node: string,
  request: AdmissionRequest,
): Promise<void> {
  const spec = (request.object?.['spec'] ?? {}) as TokenRequestSpec;
  const ref = spec.boundObjectRef;
  if (ref?.apiVersion !== 'v1' || ref.kind !== 'Pod' || !ref.name) {
    throw refusal(request, 'node requested token not bound to a pod');
  }
  if (!ref.uid) throw refusal(request, 'node requested token with a pod binding without a uid');
  const found = await store.get('', 'pods', request.namespace, ref.name);
  if (found === undefined) throw newNotFound({ group: '', resource: 'pods' }, ref.name);
  const pod = found as unknown as Pod;
  if (ref.uid !== pod.metadata?.uid) {
    const why =
      `the UID in the bound object reference (${ref.uid}) does not match the UID in record. ` +
      'The object might have been deleted and then recreated';
    throw refusal(request, why);
  }
  if (pod.spec?.nodeName !== node) {
    throw refusal(request, 'node requested token bound to a pod scheduled on a different node');
  }
  const audiences = spec.audiences ?? [];
  if (audiences.length > 1) throw refusal(request, 'node may only request 0 or 1 audiences');
  const audience = audiences[0] ?? '';
  if (await needsAudience(store, pod, audience)) return;
  if (request.user === undefined) return;
  const check = resourceRequest(audienceResource, {
    version: 'v1',
    resource: audience,
    namespace: request.namespace,
    name: request.name,
  });
  if ((await authorizer.authorize(request.user, check)).allowed) return;
  throw refusal(request, `${request.user.name} is not authorized to request tokens for audience ${goQuote(audience)}`);
}
