import { allContainers } from '../../../api/pods/containers.ts';
import type { Container, PersistentVolume, Pod, SELinuxOptions } from '../../../api/types/core-v1.ts';

/** How a pod gets access to a volume on nodes with SELinux. */
export interface VolumeUse {
  /** `namespace/name` of the pod */
  readonly pod: string;
  /** the SELinux label of the mount, `user:role:type:level`; '' if each file gets the pod's label instead */
  readonly label: string;
  readonly policy: 'MountOption' | 'Recursive';
}

export interface Conflict {
  /** the pod that gets the event */
  readonly pod: string;
  readonly reason: 'SELinuxChangePolicyConflict' | 'SELinuxLabelConflict';
  readonly message: string;
}

/**
 * Returns an id of a volume's backing storage. Undefined if the driver cannot apply an SELinux label as a mount option;
 * such a volume's files are labelled one by one.
 */
export function labelledVolume(
  { spec }: PersistentVolume,
  mountsWithLabel: (csiDriver: string) => boolean,
): string | undefined {
  const { csi, iscsi, fc } = spec ?? {};
  if (csi) return mountsWithLabel(csi.driver) ? `${csi.driver}^${csi.volumeHandle}` : undefined;
  if (iscsi) return `iscsi^${iscsi.targetPortal}:${iscsi.iqn}:${iscsi.lun}`;
  return fc && `fc^${(fc.wwids ?? fc.targetWWNs ?? []).join()}:${fc.lun ?? ''}`;
}

const textOf = ({ user = '', role = '', type = '', level = '' }: SELinuxOptions): string => {
  const label = [user, role, type, level].join(':');
  return label === ':::' ? '' : label;
};

/** Returns the distinct SELinux labels of the pod's containers that mount this volume. */
export function labelsOf({ spec }: Pod, volume: string): string[] {
  const mounts = ({ volumeMounts = [] }: Container): boolean => volumeMounts.some(({ name }) => name === volume);
  const options = allContainers({ spec })
    .filter(mounts)
    .flatMap(({ securityContext }) => securityContext?.seLinuxOptions ?? spec?.securityContext?.seLinuxOptions ?? []);
  return [...new Set(options.map(textOf))];
}

/** Returns how a pod uses a volume. Each file is relabelled if `label` is empty or the pod's policy is `Recursive`. */
export function useOf({ metadata, spec }: Pod, label: string): VolumeUse {
  const isRecursive = label === '' || spec?.securityContext?.seLinuxChangePolicy === 'Recursive';
  const pod = `${metadata?.namespace}/${metadata?.name}`;
  return isRecursive ? { pod, label: '', policy: 'Recursive' } : { pod, label, policy: 'MountOption' };
}

/**
 * True if two SELinux labels conflict.
 * An empty user, role or type matches anything, because nodes fill in their own defaults. The levels must be equal.
 */
function labelsDiffer(a: string, b: string): boolean {
  const [partsA, partsB] = [a, b].map((label) => {
    const [user = '', role = '', type = '', ...level] = label.split(':');
    return [user, role, type, level.join(':')];
  }) as [string[], string[]];
  return partsA.some((part, i) => part !== partsB[i] && (i === 3 || (part !== '' && partsB[i] !== '')));
}

/** Returns the event's message. It names the other pod only if both pods are in the same namespace. */
function messageFor(property: string, own: string, otherValue: string, { pod }: VolumeUse, other: VolumeUse): string {
  const end = 'If both pods land on the same node, only one of them may access the volume.';
  const [namespace, name] = other.pod.split('/');
  if (!pod.startsWith(`${namespace}/`))
    return `${property} "${own}" conflicts with another pod that uses the same volume as this pod with a different ${property}. ${end}`;
  const who = `pod ${name} that uses the same volume as this pod with ${property} "${otherValue}"`;
  return `${property} "${own}" conflicts with ${who}. ${end}`;
}

/** Returns the warning events for two pods whose SELinux settings keep them from sharing a volume on one node. */
export function conflictsOf(a: VolumeUse, b: VolumeUse): Conflict[] {
  const pairs = [
    [a, b],
    [b, a],
  ] as const;
  const about = (field: 'policy' | 'label', property: string, reason: Conflict['reason']): Conflict[] =>
    pairs.map(([own, other]) => ({
      pod: own.pod,
      reason,
      message: messageFor(property, own[field], other[field], own, other),
    }));
  return [
    ...(a.policy === b.policy ? [] : about('policy', 'SELinuxChangePolicy', 'SELinuxChangePolicyConflict')),
    ...(labelsDiffer(a.label, b.label) ? about('label', 'SELinuxLabel', 'SELinuxLabelConflict') : []),
  ];
}
