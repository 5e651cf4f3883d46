/** Helpers that the admission plugins share. */
import { newForbidden, type StatusError } from '../../api/meta/status.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';
import { groupResourceOf } from '../registry/resource-names.ts';

/** True if the request is for this resource. */
export const isFor = ({ entry }: AdmissionRequest, group: string, resource: string): boolean =>
  entry.info.resource === resource && entry.info.group === group;

export const isNewPod = (request: AdmissionRequest): boolean =>
  request.operation === 'CREATE' && request.subresource === '' && isFor(request, '', 'pods');

/** Returns the name for error messages: the one in the request's URL, or else the object's name or generateName. */
const shownName = ({ name, object }: AdmissionRequest): string =>
  name || object?.metadata?.name || object?.metadata?.generateName || 'Unknown';

/** Creates the 403 error with which a plugin denies a request. */
export const refusal = (request: AdmissionRequest, why: string): StatusError =>
  newForbidden(groupResourceOf(request.entry), shownName(request), why);
