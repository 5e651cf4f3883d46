import { clusterRoleBindings, clusterRoles, serviceAccounts } from '../../client/resources.ts';
import type { OneNode } from './one-node.ts';
import { sendRequest, type Answer } from './send-request.ts';

/** Sends a request with a bearer token, like metrics-server and Prometheus. */
export function ask({ kubeletPort }: OneNode, path: string, token: string, method = 'GET'): Promise<Answer> {
  const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
  return sendRequest(`https://127.0.0.1:${kubeletPort}`, { path, method, headers, rejectUnauthorized: false });
}

/** Creates a service account that may use `verbs` on `resources` (subresources of nodes), and returns its token. */
export async function tokenFor(
  { admin }: OneNode,
  name: string,
  resources: string[],
  verbs = ['get'],
): Promise<string> {
  await admin.resource(serviceAccounts).create({ metadata: { name } }, 'default');
  await admin.resource(clusterRoles).create({ metadata: { name }, rules: [{ apiGroups: [''], resources, verbs }] });
  await admin.resource(clusterRoleBindings).create({
    metadata: { name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace: 'default' }],
  });
  const path = `/api/v1/namespaces/default/serviceaccounts/${name}/token`;
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 600 } };
  return (await admin.request<{ status: { token: string } }>('POST', path, body)).status.token;
}
