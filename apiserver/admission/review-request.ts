/** Converts a request to the AdmissionRequest that policies and webhooks receive. */
import { lookupTable } from '../../base/lookup-table.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { userInfoOf } from '../../api/meta/user.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';
import { namespaceOf } from './matching.ts';

/** The kind of the request body, for subresources whose body is not of the parent resource's kind. */
const subresourceKinds = lookupTable<readonly [group: string, version: string, kind: string]>({
  scale: ['autoscaling', 'v1', 'Scale'],
  eviction: ['policy', 'v1', 'Eviction'],
  binding: ['', 'v1', 'Binding'],
  token: ['authentication.k8s.io', 'v1', 'TokenRequest'],
  exec: ['', 'v1', 'PodExecOptions'],
  attach: ['', 'v1', 'PodAttachOptions'],
  portforward: ['', 'v1', 'PodPortForwardOptions'],
});

const kindOf = ({ info }: ResourceEntry, subresource: string): Record<string, string> => {
  const own = subresource === 'proxy' ? `${info.kind}ProxyOptions` : info.kind;
  const [group, version, kind] = subresourceKinds[subresource] ?? [info.group, info.version, own];
  return { group, version, kind };
};

const resourceOf = ({ info }: ResourceEntry): Record<string, string> => ({
  group: info.group,
  version: info.version,
  resource: info.resource,
});

/**
 * Returns an AdmissionRequest without `uid`, `object` and `oldObject`. `shown` is the resource in the API version that
 * the policy or webhook matched.
 */
export const reviewRequest = (request: AdmissionRequest, shown: ResourceEntry): Record<string, unknown> => {
  const { entry, subresource, operation, user, dryRun, name } = request;
  const namespace = namespaceOf(request);
  const shownName = name || (request.object?.metadata?.name ?? '');
  return {
    kind: kindOf(shown, subresource),
    resource: resourceOf(shown),
    ...(subresource !== '' && { subResource: subresource }),
    requestKind: kindOf(entry, subresource),
    requestResource: resourceOf(entry),
    ...(subresource !== '' && { requestSubResource: subresource }),
    ...(shownName !== '' && { name: shownName }),
    ...(namespace !== '' && { namespace }),
    operation,
    userInfo: user ? userInfoOf(user) : {},
    dryRun,
    options: request.options ?? defaultOptions(request),
  };
};

const optionKinds = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' } as const;

const defaultOptions = ({ operation, dryRun }: AdmissionRequest): KubeObject | null => {
  if (operation === 'CONNECT') return null;
  return { kind: optionKinds[operation], apiVersion: 'meta.k8s.io/v1', ...(dryRun && { dryRun: ['All'] }) };
};
