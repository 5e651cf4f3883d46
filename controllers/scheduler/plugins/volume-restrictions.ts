import type { Volume } from '../../../api/types/core-v1.ts';
import type { FilterPlugin, PodInfo } from '../framework.ts';

interface State {
  readonly namespace: string;
  /** the pod's claims that only one pod may use at a time */
  readonly claims: ReadonlySet<string>;
  /** the pod's disks, which it may share with other pods of its node only if all mounts are read-only */
  readonly disks: readonly Volume[];
  /** the number of other pods that use any of `claims` */
  users: number;
}

const namesOf = ({ pod }: PodInfo): string[] =>
  (pod.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: named }) => (named ? [named.claimName] : []));

const usesOneOf = ({ namespace, claims }: Pick<State, 'namespace' | 'claims'>, other: PodInfo): boolean =>
  other.traits.namespace === namespace && namesOf(other).some((name) => claims.has(name));

const isDisk = (volume: Volume): boolean =>
  Boolean(volume.gcePersistentDisk ?? volume.awsElasticBlockStore ?? volume.iscsi ?? volume.rbd);

interface Writable {
  readonly readOnly?: boolean;
}

/** True if both volumes name the same disk, and at least one is writable. On AWS, even read-only mounts conflict. */
function disksClash(a: Volume, b: Volume): boolean {
  const isWritten = (x: Writable, y: Writable): boolean => !(x.readOnly && y.readOnly);
  const gce = a.gcePersistentDisk;
  const gceOther = b.gcePersistentDisk;
  if (gce && gceOther && gce.pdName === gceOther.pdName && isWritten(gce, gceOther)) return true;
  const aws = a.awsElasticBlockStore?.volumeID;
  if (aws !== undefined && aws === b.awsElasticBlockStore?.volumeID) return true;
  if (a.iscsi && b.iscsi && a.iscsi.iqn === b.iscsi.iqn && isWritten(a.iscsi, b.iscsi)) return true;
  const rbd = a.rbd;
  const other = b.rbd;
  return Boolean(
    rbd &&
    other &&
    rbd.monitors.some((monitor) => other.monitors.includes(monitor)) &&
    (rbd.pool ?? 'rbd') === (other.pool ?? 'rbd') &&
    rbd.image === other.image &&
    isWritten(rbd, other),
  );
}

const clashesWith = (disks: readonly Volume[], { pod }: PodInfo): boolean =>
  (pod.spec?.volumes ?? []).some((used) => disks.some((disk) => disksClash(disk, used)));

/**
 * Only one pod in the whole cluster may use a claim with the access mode ReadWriteOncePod.
 * A writable disk may be used by only one pod per node.
 */
export const volumeRestrictions: FilterPlugin<State> = {
  name: 'VolumeRestrictions',
  wakenBy: ['node-added', 'pod-removed'],
  prepareFilter(info, { storage, nodes }) {
    const { namespace } = info.traits;
    const isExclusive = (name: string): boolean =>
      storage.claims.get(name, namespace)?.spec?.accessModes?.includes('ReadWriteOncePod') === true;
    const claims = new Set(namesOf(info).filter(isExclusive));
    const disks = (info.pod.spec?.volumes ?? []).filter(isDisk);
    if (claims.size + disks.length === 0) return undefined;
    const state: State = { namespace, claims, disks, users: 0 };
    if (claims.size === 0) return state;
    for (const { pods } of nodes) for (const other of pods.values()) if (usesOneOf(state, other)) state.users++;
    return state;
  },
  filter({ users, disks }, { pods }) {
    if (disks.length > 0)
      for (const other of pods.values()) if (clashesWith(disks, other)) return 'node(s) had no available disk';
    if (users === 0) return undefined;
    return 'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod';
  },
  update(state, _, other, sign) {
    if (usesOneOf(state, other)) state.users += sign;
  },
  isHelpedBy: (refused, other) =>
    usesOneOf({ namespace: refused.traits.namespace, claims: new Set(namesOf(refused)) }, other) ||
    clashesWith((refused.pod.spec?.volumes ?? []).filter(isDisk), other),
};
