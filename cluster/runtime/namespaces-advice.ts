import { readFileSync } from 'node:fs';
import { installCommand } from '../../base/install-command.ts';

/** Kernel settings that can forbid namespaces for users, with the necessary values. Kuorum never changes them itself. */
const settings: readonly (readonly [name: string, refuses: string, allows: string])[] = [
  ['user.max_user_namespaces', '0', '15000'],
  ['kernel.unprivileged_userns_clone', '0', '1'],
  ['kernel.apparmor_restrict_unprivileged_userns', '1', '0'],
];

function settingOf(name: string): string | undefined {
  try {
    return readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').trim();
  } catch {
    return undefined; // this kernel does not have the setting
  }
}

/** Returns advice for users who cannot create nodes' namespaces. `refusal` is the programs' error message. */
export function namespacesAdvice(
  refusal: string,
  isRoot = process.getuid?.() === 0,
  valueOf: (name: string) => string | undefined = settingOf,
): string {
  const missing = /\bip: (?:command )?not found/.test(refusal)
    ? 'iproute2'
    : /spawn unshare ENOENT/.test(refusal)
      ? 'util-linux'
      : undefined;
  if (missing !== undefined) return `Run \`${installCommand(missing)}\``;
  if (isRoot) return 'If this is a container, start it with `--privileged`';
  const found = settings.find(([name, refuses]) => valueOf(name) === refuses);
  return found === undefined ? 'Run Kuorum with `sudo`' : `Run \`sudo sysctl -w ${found[0]}=${found[2]}\``;
}
