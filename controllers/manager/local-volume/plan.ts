import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import type { StorageClass } from '../../../api/types/storage-v1.ts';
import {
  isVolumeReachable,
  provisionedBy,
  selectedNode,
  storageClassOf,
  storageProvisioner,
} from '../../../api/volumes/binding.ts';
import {
  blockVolumesAnnotation,
  localProvisioner,
  removalAnnotation,
  sharedVolumesLabel,
  volumeNameOf,
  volumesFolderAnnotation,
  volumesIdAnnotation,
} from '../../../api/volumes/local-volumes.ts';
import { inKeyOrder } from '../../../client/types.ts';

export type Provision =
  | { readonly do: 'create'; readonly volume: PersistentVolume }
  /** the chosen node cannot provide the volume, so the scheduler must choose again */
  | { readonly do: 'reschedule'; readonly message: string }
  | { readonly do: 'refuse'; readonly message: string }
  | { readonly do: 'wait' };

export const isOurs = ({ metadata, spec }: PersistentVolumeClaim): boolean =>
  metadata?.annotations?.[storageProvisioner] === localProvisioner &&
  !spec?.volumeName &&
  metadata.deletionTimestamp === undefined;

const modesOfOneNode = new Set(['ReadWriteOnce', 'ReadWriteOncePod']);
const hostnameLabel = 'kubernetes.io/hostname';

function refusal({ spec }: PersistentVolumeClaim): string | undefined {
  if (spec?.selector) return 'claim.Spec.Selector is not supported';
  const source = spec?.dataSourceRef ?? spec?.dataSource;
  if (source) return `a volume cannot be filled from the ${source.kind} ${source.name}: data sources are not supported`;
  return undefined;
}

const isShared = ({ metadata }: Node): boolean => metadata?.labels?.[sharedVolumesLabel] !== undefined;

/** Returns the node label for the volume's node affinity. It selects the nodes that can reach the volume's folder. */
function affinityLabelOf(node: Node): { key: string; values: string[] } {
  if (isShared(node)) return { key: sharedVolumesLabel, values: [node.metadata?.labels?.[sharedVolumesLabel] ?? ''] };
  return { key: hostnameLabel, values: [node.metadata?.labels?.[hostnameLabel] ?? node.metadata?.name ?? ''] };
}

/** Decides how to provision a claim. Its volume is a folder on the node that the scheduler has selected. */
export function planProvision(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  nodeNamed: (name: string) => Node | undefined,
): Provision {
  const { name, namespace, uid = '', annotations } = claim.metadata ?? {};
  const message = refusal(claim);
  if (message !== undefined) return { do: 'refuse', message };
  const chosen = annotations?.[selectedNode];
  if (chosen === undefined) {
    if (storageClass.volumeBindingMode === 'WaitForFirstConsumer') return { do: 'wait' };
    return { do: 'refuse', message: 'the StorageClass must have volumeBindingMode: WaitForFirstConsumer' };
  }
  const node = nodeNamed(chosen);
  const folder = node?.metadata?.annotations?.[volumesFolderAnnotation];
  if (!node || folder === undefined) return { do: 'reschedule', message: `node "${chosen}" has no folder for volumes` };
  if (!isShared(node) && claim.spec?.accessModes?.some((mode) => !modesOfOneNode.has(mode))) {
    const only = 'only ReadWriteOnce and ReadWriteOncePod are supported';
    return { do: 'refuse', message: `${only}: each volume is a folder on a single node` };
  }
  const isBlock = claim.spec?.volumeMode === 'Block';
  if (isBlock && node.metadata?.annotations?.[blockVolumesAnnotation] !== 'true') {
    const why = `node "${chosen}" cannot create loop devices (creating them needs root)`;
    return { do: 'refuse', message: `block volumes are not supported: ${why}` };
  }
  const volumeName = volumeNameOf(uid);
  const id = node.metadata?.annotations?.[volumesIdAnnotation];
  return {
    do: 'create',
    volume: {
      metadata: {
        name: volumeName,
        annotations: {
          [provisionedBy]: localProvisioner,
          [selectedNode]: chosen,
          ...(id && { [volumesIdAnnotation]: id }),
        },
      },
      spec: {
        capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
        accessModes: claim.spec?.accessModes,
        persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
        storageClassName: storageClassOf(claim),
        volumeMode: isBlock ? 'Block' : 'Filesystem',
        claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
        hostPath: { path: `${folder}/${volumeName}`, type: 'DirectoryOrCreate' },
        nodeAffinity: {
          required: { nodeSelectorTerms: [{ matchExpressions: [{ ...affinityLabelOf(node), operator: 'In' }] }] },
        },
      },
    },
  };
}

export type Removal = 'ask-node' | 'wait' | 'delete' | 'none';

/**
 * Returns the node that must delete the volume's folder: the node that the scheduler selected for the volume or, if
 * that node is gone, the first node by name that shares the folder.
 */
export const removerOf = (volume: PersistentVolume, nodes: readonly Node[]): Node | undefined =>
  nodes.find(({ metadata }) => metadata?.name === volume.metadata?.annotations?.[selectedNode]) ??
  inKeyOrder(nodes.filter((node) => isShared(node) && isVolumeReachable(volume, node)))[0];

/**
 * Plans the next step in deleting a released volume: first the node is asked to delete the folder, then the volume is
 * deleted. If the node is gone, the volume is deleted at once.
 */
export function planRemoval(volume: PersistentVolume, remover: Node | undefined): Removal {
  const { name = '', annotations } = volume.metadata ?? {};
  const isReleased = volume.status?.phase === 'Released' && volume.spec?.persistentVolumeReclaimPolicy === 'Delete';
  if (annotations?.[provisionedBy] !== localProvisioner || !isReleased) return 'none';
  if (remover === undefined) return 'delete';
  const asked = remover.metadata?.annotations?.[removalAnnotation(name)];
  if (asked === undefined) return 'ask-node';
  return asked === 'removed' ? 'delete' : 'wait';
}
