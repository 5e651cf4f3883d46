import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { newForbidden } from '../../../api/meta/status.ts';
import { amountsOf, podRequests } from '../../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';
import type { ObjectStore } from '../../objects/object-store.ts';

/** Returns why the node can never give the pod its new resources. `cause` goes into `details.causes` of the Status. */
function refusalOf(pod: Pod, nodeName: string, node: Node | undefined): { why: string; cause?: string } | undefined {
  if (node === undefined) return { why: `node "${nodeName}" not found` };
  const os = node.metadata?.labels?.['kubernetes.io/os'] ?? 'linux';
  if (os !== 'linux') {
    const why = `pod resize is only supported on linux nodes, node "${nodeName}" is "${os}"`;
    return { why, cause: 'UnsupportedPlatform' };
  }
  const requests = podRequests(pod);
  const allocatable = amountsOf(node.status?.allocatable);
  const lacks = ['cpu', 'memory'].flatMap((name) => {
    const requested = requests[name] ?? 0;
    const available = allocatable[name] ?? 0;
    return requested > available ? [`${name}, requested: ${requested}, allocatable: ${available}`] : [];
  });
  if (lacks.length === 0) return undefined;
  return { why: `node didn't have enough allocatable resources: ${lacks.join('; ')}`, cause: 'NodeCapacity' };
}

/** Refuses a resize that can never succeed on the pod's node. */
export const podResizeValidator = (store: ObjectStore): AdmissionPlugin => ({
  name: 'PodResizeValidator',
  resources: ['pods'],
  async validate(request) {
    const { subresource, object, old } = request;
    if (subresource !== 'resize' || object === undefined) return;
    const pod = object as unknown as Pod;
    const nodeName = pod.spec?.nodeName;
    if (!nodeName || semanticEqual(object['spec'], old?.['spec'])) return;
    const refusal = refusalOf(pod, nodeName, await store.get('', 'nodes', '', nodeName));
    if (refusal === undefined) return;
    const error = newForbidden({ group: '', resource: 'pods' }, object.metadata?.name ?? '', refusal.why);
    if (refusal.cause) Object.assign(error.status.details ?? {}, { causes: [{ reason: refusal.cause }] });
    throw error;
  },
});
