import { createKubeClient } from '../../../client/kube-client.ts';
import type { ClientConfig, KubeClient } from '../../../client/types.ts';
import type { Layout } from '../layout/layout.ts';
import { readPair, readPkiFile } from './pem-files.ts';

/**
 * A client with admin permissions. It does not use the kubeconfig, which is slow to parse, and which users may edit.
 */
export const adminClient = (
  { pkiDir }: Pick<Layout, 'pkiDir'>,
  servers: readonly string[],
  userAgent: string,
  more: Pick<ClientConfig, 'onWarning' | 'impersonate'> = {},
): KubeClient =>
  createKubeClient({
    servers,
    ca: readPkiFile(pkiDir, 'ca.crt'),
    ...readPair(pkiDir, 'admin'),
    userAgent,
    ...more,
  });

/** Runs `work` with an admin client, and closes the client afterwards. */
export async function withAdminClient<T>(
  layout: Pick<Layout, 'pkiDir'>,
  servers: readonly string[],
  userAgent: string,
  work: (client: KubeClient) => Promise<T>,
): Promise<T> {
  const client = adminClient(layout, servers, userAgent);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}
