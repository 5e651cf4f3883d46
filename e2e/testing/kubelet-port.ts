import { request } from 'node:https';
import { clusterRoleBindings, clusterRoles, serviceAccounts } from '../../client/resources.ts';
import type { OneNode } from './one-node.ts';

interface Answer {
  readonly code: number;
  readonly text: string;
}

/** Sends a request with a bearer token, like metrics-server and Prometheus. */
export function ask({ kubeletPort }: OneNode, path: string, token: string, method = 'GET'): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
    const options = { port: kubeletPort, host: '127.0.0.1', path, method, headers, rejectUnauthorized: false };
    request(options, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve({ code: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }));
    })
      .on('error', reject)
      .end();
  });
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
