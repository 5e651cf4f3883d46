import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createKubeClient } from '../../../client/kube-client.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { Layout } from '../layout/layout.ts';
import { readPair } from './cluster-pki.ts';

/**
 * A client with admin permissions. It does not use the kubeconfig, which is slow to parse, and which users may edit.
 */
export const adminClient = (
  { pkiDir }: Pick<Layout, 'pkiDir'>,
  servers: readonly string[],
  userAgent: string,
  onWarning?: (text: string) => void,
): KubeClient =>
  createKubeClient({
    servers,
    ca: readFileSync(join(pkiDir, 'ca.crt'), 'utf8'),
    ...readPair(pkiDir, 'admin'),
    userAgent,
    onWarning,
  });
