import { isDeepStrictEqual } from 'node:util';
import type { Node } from '../../../api/types/core-v1.ts';
import { familyItems } from '../../../base/net/ip-block.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { nodes as nodeResource, serviceCidrs } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { ReportProgress } from '../../members/set-aside.ts';
import type { Layout } from '../../state/layout/layout.ts';

/** Returns a warning if a restored backup has other address ranges than the cluster's configuration. */
export function otherRangesWarning(
  layout: Layout,
  serviceCidrs: readonly string[] | undefined,
  nodes: readonly Node[],
): string | undefined {
  const differs = (stored: readonly string[] | undefined, wanted: string): boolean =>
    stored !== undefined && !isDeepStrictEqual(stored, familyItems(wanted));
  const { serviceCidr, podCidr } = layout.config.network;
  const otherNode = nodes.find(({ metadata, spec }) =>
    layout.nodes.some((own) => own.name === metadata?.name && differs(spec?.podCIDRs, own.podCidr)),
  );
  const differences = [
    differs(serviceCidrs, serviceCidr) &&
      `Services have ${serviceCidrs?.join()}, but network.serviceCidr is ${serviceCidr}`,
    otherNode &&
      `${otherNode.metadata?.name} has ${otherNode.spec?.podCIDRs?.join()}, but network.podCidr is ${podCidr}`,
  ].filter(Boolean);
  if (differences.length === 0) return undefined;
  return (
    `Warning: the restored backup has other address ranges: ${differences.join('; ')}. ` +
    "To correct that, restore the backup into a new cluster whose cluster.yaml has the backup's ranges"
  );
}

export async function checkRestoredRanges(client: KubeClient, layout: Layout, say: ReportProgress): Promise<void> {
  const range = await ifFound(client.resource(serviceCidrs).get('kubernetes'));
  const warning = otherRangesWarning(layout, range?.spec?.cidrs, (await client.resource(nodeResource).list()).items);
  if (warning !== undefined) say(warning);
}
