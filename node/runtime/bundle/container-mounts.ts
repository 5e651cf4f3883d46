import { resolve } from 'node:path/posix';
import type { ContainerConfig, IdMapping, Mount } from '../../cri/types.ts';
import { hasId, type IdRange } from '../../../base/system/id-ranges.ts';
import type { OciIdMapping, OciMount } from './spec.ts';

/** Files and folders of the pod that all its containers share. */
export interface PodFiles {
  readonly hostname: string;
  readonly hosts: string;
  readonly resolvConf: string;
  readonly shm: string;
}

/** Facts about this machine that decide which mounts a container can have. */
export interface MountRights {
  /** true if the gid of the group `tty` is mapped in this user namespace, so that the group can own terminals */
  readonly hasTtyGroup: boolean;
  /** true if the container has a cgroup to mount */
  readonly hasCgroup: boolean;
  /**
   * Where the container's /dev/mqueue comes from.
   * In the machine's IPC namespace, only the real root user can mount it; other users bind-mount the existing one.
   */
  readonly queues: 'mounted here' | 'those of the machine' | 'none';
}

const ttyGroup = 5;
export const hasTtyGroup = (gids: readonly IdRange[]): boolean => hasId(gids, ttyGroup);

function system(isPrivileged: boolean, { hasTtyGroup, hasCgroup, queues }: MountRights): OciMount[] {
  const access = isPrivileged ? 'rw' : 'ro';
  const plain = ['nosuid', 'noexec', 'nodev'];
  const terminals = ['nosuid', 'noexec', 'newinstance', 'ptmxmode=0666', 'mode=0620'];
  const queueMounts: Record<MountRights['queues'], OciMount[]> = {
    'mounted here': [{ destination: '/dev/mqueue', type: 'mqueue', source: 'mqueue', options: plain }],
    'those of the machine': [
      { destination: '/dev/mqueue', type: 'bind', source: '/dev/mqueue', options: ['rbind', ...plain] },
    ],
    none: [],
  };
  return [
    { destination: '/proc', type: 'proc', source: 'proc', options: plain },
    {
      destination: '/dev',
      type: 'tmpfs',
      source: 'tmpfs',
      options: ['nosuid', 'strictatime', 'mode=755', 'size=65536k'],
    },
    {
      destination: '/dev/pts',
      type: 'devpts',
      source: 'devpts',
      options: [...terminals, ...(hasTtyGroup ? [`gid=${ttyGroup}`] : [])],
    },
    ...queueMounts[queues],
    { destination: '/sys', type: 'sysfs', source: 'sysfs', options: [...plain, access] },
    ...(hasCgroup
      ? [{ destination: '/sys/fs/cgroup', type: 'cgroup', source: 'cgroup', options: [...plain, 'relatime', access] }]
      : []),
  ];
}

/** Indexed by CRI's MountPropagation values. */
const propagations = ['rprivate', 'rslave', 'rshared'];

const idMapping = ({ hostId, containerId, length }: IdMapping): OciIdMapping => ({
  containerID: containerId,
  hostID: hostId,
  size: length,
});

function requested(mount: Mount): OciMount {
  if (mount.recursiveReadOnly && (mount.readonly !== true || (mount.propagation ?? 0) !== 0)) {
    throw new Error(
      `the mount at ${mount.containerPath} is recursively read-only, so it must be read-only and private`,
    );
  }
  const access = mount.recursiveReadOnly ? ['ro', 'rro'] : [mount.readonly ? 'ro' : 'rw'];
  return {
    destination: resolve('/', mount.containerPath),
    type: 'bind',
    source: mount.hostPath,
    options: ['rbind', propagations[mount.propagation ?? 0] ?? 'rprivate', ...access],
    ...(mount.uidMappings?.length && { uidMappings: mount.uidMappings.map(idMapping) }),
    ...(mount.gidMappings?.length && { gidMappings: mount.gidMappings.map(idMapping) }),
  };
}

const depthOf = ({ destination }: OciMount): number => destination.split('/').filter(Boolean).length;

/**
 * Returns a container's mounts: those of the system, then the others with parent paths first. The pod's mounts replace
 * the default mounts at the same paths.
 */
export function containerMounts(config: ContainerConfig, files: PodFiles, rights: MountRights): OciMount[] {
  const security = config.linux?.securityContext;
  const bind = (destination: string, source: string, isReadOnly: boolean): OciMount => ({
    destination,
    type: 'bind',
    source,
    options: ['rbind', 'rprivate', isReadOnly ? 'ro' : 'rw'],
  });
  const own = [
    { ...bind('/dev/shm', files.shm, false), options: ['rbind', 'rprivate', 'rw', 'nosuid', 'nodev', 'noexec'] },
    ...[
      ['/etc/hostname', files.hostname],
      ['/etc/hosts', files.hosts],
      ['/etc/resolv.conf', files.resolvConf],
    ].map(([path = '', source = '']) => bind(path, source, security?.readonlyRootfs === true)),
  ];
  const asked = (config.mounts ?? []).map(requested);
  const taken = new Set(asked.map(({ destination }) => destination));
  const isFree = ({ destination }: OciMount): boolean => !taken.has(destination);
  // if the pod mounts /dev itself, skip our /dev/pts and /dev/mqueue
  const isCovered = ({ destination }: OciMount): boolean => taken.has('/dev') && destination.startsWith('/dev/');
  return [
    ...system(security?.privileged === true, rights).filter((mount) => isFree(mount) && !isCovered(mount)),
    ...[...own.filter(isFree), ...asked].sort((a, b) => depthOf(a) - depthOf(b)),
  ];
}

/** Returns the mount propagation that the root file system needs for the mounts below it. */
export function rootPropagation(mounts: readonly Mount[]): string | undefined {
  const most = Math.max(0, ...mounts.map(({ propagation }) => propagation ?? 0));
  return most === 0 ? undefined : propagations[most];
}
