import { amountOf } from '../../../../api/pods/pod-resources.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/types/core-v1.ts';
import { persistentVolumeClaims } from '../../../../client/resources.ts';
import type { KubeClient } from '../../../../client/types.ts';

const resizeConditions = new Set(['Resizing', 'FileSystemResizePending', 'ControllerResizeError', 'NodeResizeError']);
const sizeOf = (capacity: Readonly<Record<string, string>> | undefined): number =>
  amountOf('storage', capacity?.['storage'] ?? '0');

/** Returns the size to which the node must expand the volume. Undefined if it has its claim's size. */
export function bytesToExpand(volume: PersistentVolume, claim: PersistentVolumeClaim): number | undefined {
  const [size, known] = [sizeOf(volume.spec?.capacity), sizeOf(claim.status?.capacity)];
  return known > 0 && size > known ? size : undefined;
}

/** Completes an expansion: writes the new size into the claim and removes its conditions. */
export async function finishExpansion(
  client: KubeClient,
  { spec }: PersistentVolume,
  { metadata, status }: PersistentVolumeClaim,
): Promise<void> {
  const { name = '', namespace, resourceVersion } = metadata ?? {};
  const change = {
    metadata: { resourceVersion },
    status: {
      capacity: { storage: spec?.capacity?.['storage'] },
      conditions: (status?.conditions ?? []).filter(({ type }) => !resizeConditions.has(type)),
      ...(status?.allocatedResourceStatuses && { allocatedResourceStatuses: { storage: null } }),
    },
  };
  await client.resource(persistentVolumeClaims).patch(name, 'merge', change, namespace, 'status');
}
