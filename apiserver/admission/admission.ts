/** Helpers that the admission plugins share. */
import { newForbidden, type StatusError } from '../../api/meta/status.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';
import { groupResourceOf } from '../registry/resource-names.ts';

/** Marks mirror pods, which represent a kubelet's static pods in the API. */
export const mirrorAnnotation = 'kubernetes.io/config.mirror';

/** True if the request is for this resource. */
export const isFor = ({ entry }: AdmissionRequest, group: string, resource: string): boolean =>
  entry.info.resource === resource && entry.info.group === group;

export const isNewPod = (request: AdmissionRequest): boolean =>
  request.operation === 'CREATE' && request.subresource === '' && isFor(request, '', 'pods');

/** Creates the 403 error with which a plugin denies a request. It shows the object's name or generateName. */
export function refusal(request: AdmissionRequest, why: string): StatusError {
  const { name, generateName } = request.object?.metadata ?? {};
  const shown = request.name || name || generateName || 'Unknown';
  return newForbidden(groupResourceOf(request.entry), shown, why);
}
