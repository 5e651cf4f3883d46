import { searchPath } from '../../base/system/programs.ts';
import { idMap, type OwnIds } from './subordinate-ids.ts';

export interface MachineEntry {
  readonly name: string;
  /** the target, if the entry is a symlink */
  readonly link?: string;
  readonly isFolder?: boolean;
}

/** The capabilities that the container's root user gets in its user namespace. */
const capabilities =
  'CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_CHROOT SYS_PTRACE SYS_ADMIN SYS_NICE SYS_RESOURCE MKNOD AUDIT_WRITE SETFCAP'
    .split(' ')
    .map((name) => `CAP_${name}`);

const ownNamespaces = ['pid', 'mount', 'ipc', 'uts', 'network', 'user'];
/** Top-level folders that we do not bind-mount: /proc gets its own mount, and only root can enter /lost+found. */
const skippedFolders = ['proc', 'lost+found'];

/** Returns the spec of an OCI container that sees this machine's files, and runs `sh ./first.sh` in `folder`. */
export function containerOfMachine(entries: readonly MachineEntry[], ids: OwnIds, folder: string) {
  const { uid, gid, uids, gids } = ids;
  const mapping = (own: number, ranges: OwnIds['uids']) =>
    (ranges === undefined || uids === undefined || gids === undefined
      ? [[0, own, 1] as const]
      : idMap(own, ranges)
    ).map(([containerID, hostID, size]) => ({ containerID, hostID, size }));
  const folders = entries.filter(({ name, isFolder }) => isFolder === true && !skippedFolders.includes(name));
  return {
    links: entries.flatMap(({ name, link }) => (link === undefined ? [] : [{ name, link }])),
    config: {
      ociVersion: '1.0.2',
      root: { path: 'rootfs' },
      hostname: 'kuorum',
      mounts: [
        { destination: '/proc', type: 'proc', source: 'proc' },
        ...folders.map(({ name }) => ({
          destination: `/${name}`,
          type: 'none',
          source: `/${name}`,
          options: ['rbind'],
        })),
      ],
      process: {
        terminal: false,
        user: { uid: 0, gid: 0 },
        cwd: folder,
        args: ['sh', './first.sh'],
        env: [`PATH=${searchPath()}`],
        capabilities: Object.fromEntries(
          ['bounding', 'effective', 'permitted', 'inheritable', 'ambient'].map((set) => [set, capabilities]),
        ),
      },
      linux: {
        uidMappings: mapping(uid, uids),
        gidMappings: mapping(gid, gids),
        namespaces: ownNamespaces.map((type) => ({ type })),
      },
    },
  };
}
