import { claimNameOf } from '../../../api/pods/pod-references.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { persistentVolumeClaims, pods } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { growFileSystem } from './local-device.ts';
import { deviceFolderOf } from './loop-device.ts';
import { isMounted } from './memory-volume.ts';
import { tryEach } from '../../../base/try-each.ts';

const resizeConditions = new Set(['Resizing', 'FileSystemResizePending', 'ControllerResizeError', 'NodeResizeError']);
const sizeOf = (capacity: Readonly<Record<string, string>> | undefined): number =>
  amountOf('storage', capacity?.['storage'] ?? '0');

/**
 * Returns the size to which the node must expand the volume. Undefined if the claim's status already shows that size.
 */
function bytesToExpand(volume: PersistentVolume, claim: PersistentVolumeClaim): number | undefined {
  const size = sizeOf(volume.spec?.capacity);
  const known = sizeOf(claim.status?.capacity);
  return known > 0 && size > known ? size : undefined;
}

/** Completes an expansion: writes the new size into the claim and removes its resize conditions. */
async function finishExpansion(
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

export interface ExpansionOptions {
  readonly client: KubeClient;
  readonly sources: PodSources;
  readonly recorder: EventRecorder;
  readonly nodeName: string;
}

/**
 * Performs the node's part of an expansion by calling `grow`, if the PV is larger than the claim's status shows. After
 * a failure, the pod continues with the old size.
 */
export async function expandVolume(
  { client, recorder, nodeName }: ExpansionOptions,
  pod: Pod,
  { volume, claim }: { readonly volume: PersistentVolume; readonly claim: PersistentVolumeClaim },
  grow: (bytes: number) => Promise<unknown>,
): Promise<void> {
  const bytes = bytesToExpand(volume, claim);
  if (bytes === undefined) return;
  const what = `volume "${volume.metadata?.name}"`;
  try {
    await grow(bytes);
    await finishExpansion(client, volume, claim);
  } catch (error) {
    const message = `NodeExpandVolume.NodeExpandVolume failed for ${what} : ${messageOf(error)}`;
    recorder.event(pods, pod, 'Warning', 'VolumeResizeFailed', message);
    return;
  }
  const message = `MountVolume.NodeExpandVolume succeeded for ${what} ${nodeName}`;
  recorder.event(pods, pod, 'Normal', 'FileSystemResizeSuccessful', message);
}

/**
 * Expands each `local` volume of a running pod if its claim requests more space. For a volume on a block device, this
 * resizes the file system. For other volumes, it only updates the claim's status.
 */
export async function expandLocalVolumes(options: ExpansionOptions, pod: Pod, podDir: string): Promise<void> {
  if (pod.status?.phase !== 'Running') return;
  const { sources } = options;
  await tryEach(pod.spec?.volumes ?? [], async (own) => {
    const name = own.persistentVolumeClaim?.readOnly ? undefined : claimNameOf(pod, own);
    const claim = name === undefined ? undefined : await sources.claim(pod.metadata?.namespace ?? '', name);
    if (!claim?.spec?.volumeName || sizeOf(claim.spec.resources?.requests) <= sizeOf(claim.status?.capacity)) return;
    const volume = await sources.volume(claim.spec.volumeName);
    const path = volume?.spec?.local?.path;
    if (volume === undefined || path === undefined) return;
    const folder = deviceFolderOf(podDir, own.name);
    await expandVolume(options, pod, { volume, claim }, async () => {
      if (await isMounted(folder)) await growFileSystem(path, folder);
    });
  });
}
