import type { ClientPem } from '../../../base/crypto/client-pem.ts';
import { lastValidContent } from '../../../base/files/last-valid-content.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import type { ClientConfig, KubeClient } from '../../../client/types.ts';
import type { Layout } from '../layout/layout.ts';
import { pairPathsIn, readPair, readPkiFile } from './pem-files.ts';

/**
 * A client with admin permissions. It does not use the kubeconfig, which is slow to parse, and which users may edit.
 * It follows renewals of the certificate, which a worker machine gets while `kuorum up` is already waiting.
 */
export function adminClient(
  { pkiDir }: Pick<Layout, 'pkiDir'>,
  servers: readonly string[],
  userAgent: string,
  more: Pick<ClientConfig, 'onWarning' | 'impersonate'> = {},
): KubeClient {
  const load = (): ClientPem => ({ ca: readPkiFile(pkiDir, 'ca.crt'), ...readPair(pkiDir, 'admin') });
  const current = lastValidContent([pairPathsIn(pkiDir, 'admin').cert], load, () => {});
  return createKubeClient({ servers, ...current(), current, userAgent, ...more });
}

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
