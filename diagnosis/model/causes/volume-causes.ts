import { claimNamesOf } from '../../../api/pods/pod-references.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import type { StorageClass } from '../../../api/types/storage-v1.ts';
import { hasStorageClass } from '../../../api/volumes/binding.ts';
import { bad, causeByRules, guess, lastEvent, warning, type Cause, type Rule, missingSourceRule } from './cause.ts';
import {
  firstCause,
  kindIds,
  listOf,
  missingCause,
  msSince,
  nameOf,
  namespaceOf,
  rechecked,
  abbreviatedList,
  uidOf,
} from './cluster-view.ts';
import type { ClusterView } from './cluster-view.ts';

/** A running provisioner usually responds within this time. */
const provisionMsMax = 15_000;
const effect = 'gets no volume';

const classOf = ({ spec }: PersistentVolumeClaim, cluster: ClusterView): StorageClass | undefined =>
  cluster.get(kindIds.StorageClass, '', spec?.storageClassName ?? '');

/** True for a pending WaitForFirstConsumer claim for which the scheduler has not selected a node yet. */
export function waitsForPod(claim: PersistentVolumeClaim, cluster: ClusterView): boolean {
  if (claim.status?.phase !== 'Pending' || claim.spec?.volumeName) return false;
  const isChosen = claim.metadata?.annotations?.['volume.kubernetes.io/selected-node'] !== undefined;
  if (isChosen || lastEvent(cluster.events(claim), 'ProvisioningFailed') !== undefined) return false;
  return (
    classOf(claim, cluster)?.volumeBindingMode === 'WaitForFirstConsumer' ||
    cluster.events(claim).at(-1)?.reason === 'WaitForFirstConsumer'
  );
}

const volumeText = ({ metadata, spec, status }: PersistentVolume): string =>
  `${metadata?.name} (${status?.phase}, ${spec?.capacity?.['storage']}, ${spec?.accessModes?.join(' ')}, class "${spec?.storageClassName ?? ''}")`;

function unmatchedCause(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]): Cause {
  const { spec } = claim;
  const wanted = `${spec?.resources?.requests?.['storage']}, ${spec?.accessModes?.join(' ')}, class "${spec?.storageClassName ?? ''}"`;
  const found = volumes.length === 0 ? 'No volume is free.' : `Checked: ${abbreviatedList(volumes.map(volumeText))}.`;
  const isReusable = (volume: PersistentVolume): boolean =>
    volume.status?.phase === 'Released' && (volume.spec?.storageClassName ?? '') === (spec?.storageClassName ?? '');
  // if the cluster had a default StorageClass, the claim would have got its name as storageClassName
  const noDefault =
    !hasStorageClass(claim) && !spec?.volumeName
      ? ' No StorageClass is the default. In Kuorum, `kuorum up` creates one if there is no class at all.'
      : '';
  const advice = volumes.some(isReusable)
    ? 'To reuse a Released volume with its old data, remove its spec.claimRef. Or create another volume.'
    : "Make the claim's size, access mode, class and selector fit a volume, or name a StorageClass that creates volumes.";
  return bad(`${effect}: no PersistentVolume suits it`, `It asks for ${wanted}. ${found}`, advice + noDefault, {
    field: 'spec',
  });
}

function pendingCause(claim: PersistentVolumeClaim, cluster: ClusterView): Cause | undefined {
  const { storageClassName = '', volumeName = '', dataSource } = claim.spec ?? {};
  const free = listOf<PersistentVolume>(cluster, kindIds.PersistentVolume).filter((volume) =>
    volumeName === '' ? volume.status?.phase !== 'Bound' : nameOf(volume) === volumeName,
  );
  const hasOwn = free.some(({ spec }) => spec?.storageClassName === storageClassName);
  const missing =
    volumeName === ''
      ? missingCause(
          effect,
          { kind: 'StorageClass', namespace: '', name: hasOwn ? '' : storageClassName, field: 'spec.storageClassName' },
          cluster,
        )
      : missingCause(
          effect,
          { kind: 'PersistentVolume', namespace: '', name: volumeName, field: 'spec.volumeName' },
          cluster,
        );
  if (missing !== undefined) return missing;
  const source = dataSource?.kind === 'PersistentVolumeClaim' ? dataSource.name : '';
  const noSource = missingCause(
    effect,
    { kind: 'PersistentVolumeClaim', namespace: namespaceOf(claim), name: source, field: 'spec.dataSource' },
    cluster,
  );
  if (noSource !== undefined) return noSource;
  const provisioner = volumeName === '' ? classOf(claim, cluster)?.provisioner : undefined;
  const failure = lastEvent(cluster.events(claim), 'ProvisioningFailed', 'FailedBinding', 'VolumeMismatch');
  if (provisioner === undefined || provisioner === 'kubernetes.io/no-provisioner')
    return failure && unmatchedCause(claim, free);
  if (failure !== undefined)
    return bad(
      `${effect}: its provisioner refuses it`,
      failure.message,
      'Change the claim as the message says, or use another StorageClass.',
      { field: 'spec' },
    );
  const level = msSince(claim.metadata?.creationTimestamp, cluster) > provisionMsMax ? 'bad' : 'wait';
  return bad(
    `${effect}: it waits for the provisioner ${provisioner}`,
    `The StorageClass ${storageClassName} names this provisioner, which has not answered.`,
    guess(
      cluster.get('csidrivers.storage.k8s.io', '', provisioner) === undefined
        ? 'Install or start the provisioner, or use another StorageClass.'
        : 'Its CSIDriver is installed, so read the log of its controller.',
    ),
    { level, field: 'spec.storageClassName' },
  );
}

export function claimCause(claim: PersistentVolumeClaim, cluster: ClusterView): Cause | undefined {
  const { phase, capacity } = claim.status ?? {};
  if (phase === 'Lost')
    return bad(
      'has lost its volume',
      `The PersistentVolume ${claim.spec?.volumeName} is gone, or belongs to another claim.`,
      'Restore the volume from a backup.',
    );
  if (phase !== 'Bound') return waitsForPod(claim, cluster) ? undefined : pendingCause(claim, cluster);
  const resize = lastEvent(
    cluster.events(claim),
    'VolumeResizeFailed',
    'ExternalExpanding',
    'VolumeResizeSuccessful',
    'FileSystemResizeSuccessful',
  );
  if (
    resize === undefined ||
    resize.reason.endsWith('Successful') ||
    amountOf('storage', capacity?.['storage'] ?? '0') >=
      amountOf('storage', claim.spec?.resources?.requests?.['storage'] ?? '0')
  )
    return undefined;
  return warning(
    'has not grown to the size that it requests',
    resize.message,
    guess("Check that the volume's driver can expand volumes."),
    { field: 'spec.resources' },
  );
}

/** Returns why a claim keeps a pod from starting. */
export const podClaimCause = (pod: Pod, cluster: ClusterView): Cause | undefined =>
  firstCause(claimNamesOf(pod), (name) => {
    const claim = cluster.get<PersistentVolumeClaim>(kindIds.PersistentVolumeClaim, namespaceOf(pod), name);
    if (claim === undefined) return undefined;
    const cause = claim.metadata?.deletionTimestamp
      ? bad(
          'is being deleted',
          'New pods cannot use a deleted claim.',
          'Stop the pods that still use the claim, and create it again.',
        )
      : claim.status?.phase === 'Bound'
        ? undefined
        : claimCause(claim, cluster);
    return (
      cause && {
        ...cause,
        id: `claim ${cause.id}`,
        what: `cannot start: its claim ${name} ${cause.what}`,
        field: 'spec.volumes',
        explains: uidOf(claim),
      }
    );
  });

const mountRules: readonly Rule[] = [
  missingSourceRule,
  [
    /non-existent (?:config|secret) key: (\S+)/,
    'its volume names the key $1, which does not exist',
    'Add the key to the ConfigMap or Secret, or correct the items of the volume.',
  ],
  [
    /hostPath type check failed: (.*)\. A node has its own/,
    'on its node, $1',
    "A node has its own /tmp and /run. To use the machine's, list the path in nodes.readablePaths in cluster.yaml.",
  ],
  [
    /hostPath type check failed: (.*)/,
    'on its node, $1',
    'Create the path on the node, correct it, or use the type DirectoryOrCreate or FileOrCreate.',
  ],
  [
    /is not bound/,
    'its claim has no volume',
    'If the pod has a nodeName, use a nodeSelector instead: a WaitForFirstConsumer claim is bound only when the scheduler places the pod.',
  ],
  [/driver name (\S+) not found/, 'the CSI driver $1 is not on its node', 'Install the driver, or correct its name.'],
  [
    /Multi-Attach/,
    'its volume is attached to another node',
    'Stop the pod that uses the volume there. A Deployment with such a volume needs the strategy Recreate.',
  ],
  [
    /volumeMode/,
    'it uses a block volume as a file system, or the reverse',
    'Use volumeDevices for a claim with volumeMode Block, and volumeMounts otherwise.',
  ],
];

export function mountCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  // `Pulling` and `Started` come only after all volumes are mounted, so mount failures before them are outdated
  const later = ['Pulling', 'Started'];
  const event = lastEvent(cluster.events(pod), 'FailedMount', 'FailedAttachVolume', 'FailedMapVolume', ...later);
  if (event === undefined || later.includes(event.reason)) return undefined;
  const volume = /volume "([^"]+)"/.exec(event.message)?.[1];
  const index = pod.spec?.volumes?.findIndex(({ name }) => name === volume) ?? -1;
  const cause =
    causeByRules(mountRules, 'cannot start: ', event.message) ??
    bad(
      `cannot start: its volume ${volume === undefined ? '' : `${volume} `}cannot be mounted`,
      event.message,
      'Check the source of the volume that the message names.',
    );
  return rechecked(
    { ...cause, field: index >= 0 ? `spec.volumes.${index}` : 'spec.volumes' },
    namespaceOf(pod),
    cluster,
  );
}
