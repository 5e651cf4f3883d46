import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { PersistentVolume } from '../../api/types/core-v1.ts';
import { sharedVolumesLabel } from '../../api/volumes/local-volumes.ts';
import { persistentVolumes } from '../../client/resources.ts';
import { ownMachine, volumesGroupOf, type Machine } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { adminClient } from '../state/pki/admin-client.ts';
import { awaitedMachines } from '../processes/other-machines.ts';

/** True if a volume's affinity names the machine's disk, or only its nodes. The Nodes themselves may be gone. */
export function isTiedTo(machine: Machine, { spec }: PersistentVolume): boolean {
  const [{ key, operator, values = [] } = {}] =
    spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions ?? [];
  const nodes = key === 'kubernetes.io/hostname' ? machine.nodes.map((number) => `node-${number}`) : [];
  const own = key === sharedVolumesLabel ? [volumesGroupOf(machine) ?? 'true'] : nodes;
  return operator === 'In' && values.every((value) => own.includes(value));
}

/** Returns the PVCs whose volumes are on `machine`, as `namespace/name`. Undefined if the API does not answer. */
export async function claimsOn(layout: Layout, machine: Machine): Promise<string[] | undefined> {
  if (layout.config.machines === undefined) return [];
  if (awaitedMachines(layout).length > 0) return undefined;
  const isThisMachine = ownMachine(layout.config.machines)?.key === machine.key;
  // a volume that a user has written may lack the affinity
  const isHere = ({ metadata }: PersistentVolume): boolean =>
    isThisMachine && existsSync(join(layout.volumesDir, `${metadata?.name}`));
  const client = adminClient(layout, [layout.balancerUrl], 'kuorum-machine');
  try {
    const { items } = await client.resource<PersistentVolume>(persistentVolumes).list();
    return items
      .filter((volume) => isTiedTo(machine, volume) || isHere(volume))
      .flatMap(({ spec: { claimRef } = {}, status }) =>
        claimRef
          ? `${claimRef.namespace}/${claimRef.name}${status?.phase === 'Released' ? ' (a deleted claim)' : ''}`
          : [],
      );
  } catch {
    return undefined; // the next step, removing the machine, will report why the API does not respond
  } finally {
    await client.close();
  }
}
