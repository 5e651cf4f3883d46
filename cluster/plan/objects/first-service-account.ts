import { isAlreadyExists } from '../../../client/api-errors.ts';
import { serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';

/**
 * Creates the ServiceAccount `default/default` without waiting for its controller, because pods in the namespace
 * `default` are refused until it exists.
 */
export async function ensureFirstServiceAccount(client: KubeClient): Promise<void> {
  try {
    await client.resource(serviceAccounts).create({ metadata: { name: 'default', namespace: 'default' } });
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
}
