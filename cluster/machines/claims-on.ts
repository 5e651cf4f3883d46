import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Node, PersistentVolume } from '../../api/types/core-v1.ts';
import { sharedVolumesLabel } from '../../api/volumes/local-volumes.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';
import { machineLabel, ownMachine } from '../state/config/machine-table.ts';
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
    const isThisMachine = ownMachine(layout.config.machines)?.name === machine;
    return items.flatMap(({ metadata, spec: { claimRef, nodeAffinity } = {}, status }) => {
      const [{ key, values = [] } = {}] = nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions ?? [];
      // a volume that a user has written may lack the affinity
      const isThere =
        (key === sharedVolumesLabel && disks.has(values[0])) ||
        (isThisMachine && existsSync(join(layout.volumesDir, `${metadata?.name}`)));
      if (!isThere || claimRef === undefined) return [];
      return `${claimRef.namespace}/${claimRef.name}${status?.phase === 'Released' ? ' (a deleted claim)' : ''}`;
    });
  } catch {
    return []; // the next step, removing the machine, will report why the API does not respond
  } finally {
    await client.close();
  }
}
