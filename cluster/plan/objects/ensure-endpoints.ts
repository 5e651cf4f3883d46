import type { Endpoints } from '../../../api/types/core-v1.ts';
import { isConflict } from '../../../client/api-errors.ts';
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
  const found = await createIfMissing(all, wanted);
  if (addressesOf(found) === addressesOf(wanted)) return;
  await all.update({ ...found, subsets: wanted.subsets }).catch((error: unknown) => {
    if (!isConflict(error)) throw error; // another `kuorum up` has just updated them
  });
}
