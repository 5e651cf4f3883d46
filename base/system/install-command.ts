import { existsSync } from 'node:fs';

interface Installer {
  /** a file whose existence identifies the operating system */
  readonly sign: string;
  readonly command: string;
  /** the packages whose names differ from Debian's */
  readonly names: Readonly<Record<string, string>>;
  /** a prefix for each package name */
  readonly prefix?: string;
  readonly isForUsers?: boolean;
}

const apt: Installer = { sign: '/usr/bin/apt-get', command: 'apt-get install', names: {} };
const upstream = { uidmap: 'shadow', bsdutils: 'util-linux', mount: 'util-linux' };
const installers: readonly Installer[] = [
  apt,
  {
    sign: '/usr/bin/dnf',
    command: 'dnf install',
    names: { ...upstream, iproute2: 'iproute', uidmap: 'shadow-utils', bsdutils: 'util-linux-script' },
  },
  { sign: '/usr/bin/zypper', command: 'zypper install', names: upstream },
  { sign: '/usr/bin/pacman', command: 'pacman -S', names: upstream },
  { sign: '/sbin/apk', command: 'apk add', names: { uidmap: 'shadow-subids', bsdutils: 'util-linux-misc' } },
  { sign: '/etc/NIXOS', command: 'nix-env -iA', names: upstream, prefix: 'nixos.', isForUsers: true },
];

/**
 * Returns the command that installs packages on this machine, such as `sudo dnf install crun iproute`. `packages` are
 * Debian's names, with spaces between them.
 */
export function installCommand(
  packages: string,
  exists: (path: string) => boolean = existsSync,
  isRoot = process.getuid?.() === 0,
): string {
  const { command, names, prefix = '', isForUsers = false } = installers.find(({ sign }) => exists(sign)) ?? apt;
  const own = new Set(packages.split(' ').map((name) => `${prefix}${names[name] ?? name}`));
  return `${isRoot || isForUsers ? '' : 'sudo '}${command} ${[...own].join(' ')}`;
}
