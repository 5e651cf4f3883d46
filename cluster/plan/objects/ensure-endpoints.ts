import type { Endpoints } from '../../../api/types/core-v1.ts';
import { retryOnConflict } from '../../../client/conflicts.ts';
import { endpoints } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { createIfMissing } from './create-if-missing.ts';

const addressesOf = ({ subsets = [] }: Endpoints): string =>
  subsets
    .flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip))
    .sort()
    .join();

/** Creates the Endpoints, or updates their addresses, which change with `network.nodeCidr` and after a restore. */
export async function ensureEndpoints(client: KubeClient, wanted: Endpoints): Promise<void> {
  const all = client.resource(endpoints);
  await retryOnConflict(all, await createIfMissing(all, wanted), async (found) => {
    if (addressesOf(found) !== addressesOf(wanted)) await all.update({ ...found, subsets: wanted.subsets });
  });
}
