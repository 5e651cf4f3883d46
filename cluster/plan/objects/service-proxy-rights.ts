import { clusterRoleBindings, clusterRoles } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { createIfMissing } from './create-if-missing.ts';

const apiGroup = 'rbac.authorization.k8s.io';
const name = 'kuorum:network-policies';
const verbs = ['get', 'list', 'watch'];
const rules = [
  { apiGroups: [''], resources: ['pods', 'namespaces'], verbs },
  { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs },
];
const roleRef = { apiGroup, kind: 'ClusterRole', name };
const subjects = [{ kind: 'User', apiGroup, name: 'system:kube-proxy' }];

/** Grants the kube-proxy user the permissions to enforce NetworkPolicies, which its default role lacks. */
export async function ensureServiceProxyRights(client: KubeClient): Promise<void> {
  await Promise.all([
    createIfMissing(client.resource(clusterRoles), { metadata: { name }, rules }),
    createIfMissing(client.resource(clusterRoleBindings), { metadata: { name }, roleRef, subjects }),
  ]);
}
