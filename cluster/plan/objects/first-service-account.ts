import { isAlreadyExists } from '../../../client/api-errors.ts';
import { serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';

/**
 * Creates the first service account, without which the namespace `default` refuses all pods.
 * The controller would create it a moment later.
 */
export async function ensureFirstServiceAccount(client: KubeClient): Promise<void> {
  try {
    await client.resource(serviceAccounts).create({ metadata: { name: 'default', namespace: 'default' } });
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
}
