import type { PolicyRule } from '../../../api/types/rbac-v1.ts';
import { isAlreadyExists } from '../../../client/api-errors.ts';
import { clusterRoleBindings, clusterRoles } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';

const group = 'rbac.authorization.k8s.io';
const verbs = ['get', 'list', 'watch'];

/** The permissions that Kuorum's service proxy needs beyond the default ones of the user system:kube-proxy. */
const roles: Readonly<Record<string, PolicyRule[]>> = {
  'kuorum:network-policies': [
    { apiGroups: [''], resources: ['pods', 'namespaces'], verbs },
    { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs },
  ],
};

/** Grants the kube-proxy user the permissions to enforce NetworkPolicies. */
export async function ensureServiceProxyRights(client: KubeClient): Promise<void> {
  const create = Object.entries(roles).flatMap(([name, rules]) => {
    const subjects = [{ kind: 'User', apiGroup: group, name: 'system:kube-proxy' }];
    const roleRef = { apiGroup: group, kind: 'ClusterRole', name };
    return [
      client.resource(clusterRoles).create({ metadata: { name }, rules }),
      client.resource(clusterRoleBindings).create({ metadata: { name }, roleRef, subjects }),
    ];
  });
  for (const result of await Promise.allSettled(create)) {
    if (result.status === 'rejected' && !isAlreadyExists(result.reason)) throw result.reason;
  }
}
