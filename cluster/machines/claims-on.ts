import type { Node, PersistentVolume } from '../../api/types/core-v1.ts';
import { sharedVolumesLabel } from '../../api/volumes/local-volumes.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';
import { machineLabel } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { adminClient } from '../state/pki/admin-client.ts';
import { awaitedMachines } from '../processes/other-machines.ts';

/**
 * Returns the PVCs whose volumes are folders on `machine`, as `namespace/name`. Returns [] if the API does not answer.
 */
export async function claimsOn(layout: Layout, machine: string): Promise<string[]> {
  if (layout.config.machines === undefined || awaitedMachines(layout).length > 0) return [];
  const client = adminClient(layout, [layout.balancerUrl], 'kuorum-machine');
  try {
    const own = (await client.resource<Node>(nodes).list()).items.filter(
      ({ metadata }) => metadata?.labels?.[machineLabel] === machine,
    );
    const disks = new Set(own.map(({ metadata }) => metadata?.labels?.[sharedVolumesLabel]));
    const { items } = await client.resource<PersistentVolume>(persistentVolumes).list();
    return items.flatMap(({ spec: { claimRef, nodeAffinity } = {} }) => {
      const [{ key, values = [] } = {}] = nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions ?? [];
      return claimRef && key === sharedVolumesLabel && disks.has(values[0])
        ? `${claimRef.namespace}/${claimRef.name}`
        : [];
    });
  } catch {
    return []; // the next step, removing the machine, will report why the API does not respond
  } finally {
    await client.close();
  }
}
