/**
 * Causes and fixes for the problems found by a trial run of a node. Kuorum never changes the machine itself. The advice
 * avoids removing software or weakening security wherever there is another way.
 */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import type { Finding } from '../../../base/system/finding.ts';
import { installCommand } from '../../../base/system/install-command.ts';
import { checkProcessLimit } from '../../../base/system/limit-checks.ts';
import { isInstalled } from '../../../base/system/programs.ts';
import type { TrialReport } from '../../../node/namespaces/try-in-node.ts';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';

export interface MissingFeature {
  /** the feature that is missing, and the reason */
  readonly what: string;
  /** how to get it */
  readonly next: string;
}

export interface MachineFacts {
  readonly platform: string;
  readonly isRoot: boolean;
  readonly has: (program: string) => boolean;
  readonly exists: (path: string) => boolean;
  /** the value of a kernel setting, such as `user.max_user_namespaces` */
  readonly setting: (name: string) => string | undefined;
  readonly processLimit: () => Finding;
}

export const thisMachine: MachineFacts = {
  platform: process.platform,
  isRoot: process.getuid?.() === 0,
  has: isInstalled,
  exists: existsSync,
  processLimit: checkProcessLimit,
  setting: (name) => textOrEmpty(`/proc/sys/${name.replaceAll('.', '/')}`).trim() || undefined,
};

const install = (packages: readonly string[], { exists, isRoot }: MachineFacts): string =>
  `Run \`${installCommand(packages.join(' '), exists, isRoot)}\``;

/** The advice mentions a separate cluster, because commands refuse to start a user's cluster with sudo. */
export const sudoAdvice = 'Run Kuorum with `sudo` (root needs a cluster of its own)';

const hasCgroupV2 = ({ exists }: MachineFacts): boolean => exists('/sys/fs/cgroup/cgroup.controllers');

/** The programs that every node needs, each with the Debian package that provides it. */
const needed = { ip: 'iproute2', unshare: 'util-linux', nsenter: 'util-linux', mount: 'mount', tar: 'tar' };

/** Reports the missing programs that must be installed before a trial can run. */
export function missingPrograms(machine: MachineFacts): MissingFeature | undefined {
  const { has, isRoot } = machine;
  const missing = Object.entries(needed).filter(([program]) => !has(program));
  const hasRuntime = has('crun') || has('runc');
  if (missing.length === 0 && hasRuntime) return undefined;
  const causes = [
    ...(hasRuntime ? [] : ['neither crun nor runc is installed']),
    ...missing.map(([program]) => `${program} is not installed`),
  ];
  const packages = [
    // crun refuses hybrid cgroups (v1 mounted alongside v2), so advise runc there. That is safe: installing runc could
    // overwrite Docker's own runc, but a machine without runc has no Docker
    ...(hasRuntime ? [] : [hasCgroupV2(machine) ? 'crun' : 'runc']),
    ...missing.map(([, name]) => name),
    ...(isRoot || has('newuidmap') ? [] : ['uidmap']),
    ...(has('nft') || has('iptables') ? [] : ['nftables']),
  ];
  return { what: causes.join(', and '), next: install(packages, machine) };
}

const appArmorSetting = 'kernel.apparmor_restrict_unprivileged_userns';
/** Kernel settings that can forbid user namespaces, each with the value that forbids them and one that allows them. */
const settings: readonly (readonly [name: string, refuses: string, allows: string])[] = [
  ['user.max_user_namespaces', '0', '15000'],
  ['kernel.unprivileged_userns_clone', '0', '1'],
];

function namespacesAdvice(error: string, machine: MachineFacts): string {
  const { isRoot, has, setting } = machine;
  // the trial node fails like this if /tmp is a bind mount of a folder below /opt
  if (/mount.*Too many levels of symbolic links/.test(error)) return 'Set TMPDIR to a folder outside of bind mounts';
  if (isRoot) return 'If this is a container, start it with `--privileged`';
  const found = settings.find(([name, refuses]) => setting(name) === refuses);
  if (found !== undefined) return `Run \`sudo sysctl -w ${found[0]}=${found[2]}\``;
  if (setting(appArmorSetting) !== '1')
    return /not permitted|denied/i.test(error) ? sudoAdvice : 'Fix that error and try again';
  if (!has('crun')) return `${install(['crun'], machine)}, because AppArmor lets crun create user namespaces`;
  return (
    "AppArmor lets only programs with a profile create user namespaces: load crun's with `sudo apparmor_parser -r /etc/apparmor.d/crun`. " +
    `If that fails, \`sudo sysctl -w ${appArmorSetting}=0\` allows them for all programs`
  );
}

/** Returns the cause and the fix if this user's process limit is low enough to make the trial fail. */
export function processesLack(machine: MachineFacts): MissingFeature | undefined {
  const { state, text, mend = '' } = machine.processLimit();
  return state === 'fault' ? { what: text, next: mend } : undefined;
}

/** Returns the cause and the fix for a trial node that failed to start with this error. */
export function nodeLack(error: string, machine: MachineFacts): MissingFeature {
  const [, code, folder = tmpdir()] =
    /^(E[A-Z]+): .*, mkdtemp '(.*)\/[^/]*'$/.exec(error) ?? /^(ENOSPC|EDQUOT): /.exec(error) ?? [];
  if (code === undefined)
    return processesLack(machine) ?? { what: `no node starts (${error})`, next: namespacesAdvice(error, machine) };
  return {
    what: `the temporary folder ${folder} cannot be written (${code})`,
    next: 'Set TMPDIR to a writable folder',
  };
}

/**
 * Returns advice for a machine that cannot run any container. It never advises installing runc over an existing runc,
 * which may be Docker's.
 */
export function containerAdvice(machine: MachineFacts): string {
  const other = ['crun', 'runc'].find((name) => !machine.has(name));
  return other === undefined ? 'Update crun or runc' : install([other], machine);
}

export const layersAdvice = ({ isRoot }: MachineFacts): string =>
  `Run \`${isRoot ? '' : 'sudo '}modprobe overlay\`. Ordinary users need Linux 5.11 or newer`;

/** Returns why these resource limits are not enforced, and the fix. */
function whyUnlimited(unlimited: readonly string[], machine: MachineFacts): readonly [string, string] {
  const { isRoot, exists } = machine;
  if (isRoot) {
    const move =
      'mkdir /sys/fs/cgroup/init && xargs -rn1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/init/cgroup.procs';
    return exists('/sys/fs/cgroup/cgroup.type')
      ? ['the root cgroup of this container has processes', `Before Kuorum starts, run \`${move}\``]
      : ['the required cgroups are missing or read-only', 'If this is a container, start it with `--privileged`'];
  }
  if (!hasCgroupV2(machine)) {
    return [
      'ordinary users need cgroup v2 to set limits',
      `${sudoAdvice}, or boot with systemd.unified_cgroup_hierarchy=1`,
    ];
  }
  if (!exists('/run/systemd/system'))
    return ['systemd is not running, so no cgroups are delegated to this user', sudoAdvice];
  if (unlimited.includes('memory')) {
    const next = 'Run `sudo loginctl enable-linger $USER`, and start Kuorum with XDG_RUNTIME_DIR=/run/user/$UID';
    return ['this user has no systemd session that delegates cgroups', next];
  }
  const next =
    'Run `sudo systemctl edit user@.service`, add `Delegate=cpu memory pids` below `[Service]`, and log in again';
  return ['systemd does not delegate this cgroup controller to users', next];
}

function limitsLack({ unlimited }: TrialReport, machine: MachineFacts): MissingFeature[] {
  if (unlimited.length === 0) return [];
  const [why, next] = whyUnlimited(unlimited, machine);
  return [
    { what: `limits of ${unlimited.join(' and ').replace('cpu', 'CPU')} are not enforced, because ${why}`, next },
  ];
}

function usersLack({ hasUsers }: TrialReport, machine: MachineFacts): MissingFeature[] {
  if (hasUsers) return [];
  const what = 'all containers run as root, so images that switch users fail, because';
  const then = 'Then restart the cluster, and load or pull its images again';
  if (!machine.has('newuidmap'))
    return [{ what: `${what} newuidmap is not installed`, next: `${install(['uidmap'], machine)}. ${then}` }];
  const range = '1000000-1065535';
  const next = `Run \`sudo usermod --add-subuids ${range} --add-subgids ${range} $USER\`, with a range that no other user has. ${then}`;
  return [{ what: `${what} this user has no ids in /etc/subuid and /etc/subgid`, next }];
}

function rulesLack({ refusedRules }: TrialReport, machine: MachineFacts): MissingFeature[] {
  if (refusedRules.length === 0) return [];
  const why = `the initial firewall rules were refused (${refusedRules.map(({ reason }) => reason).join('; ')})`;
  const kernel = 'Use a kernel with nf_tables and nft_fib; on WSL2, run `wsl --update`';
  const other = refusedRules[0]?.program === 'nft' ? 'iptables' : 'nft';
  if (refusedRules.length === 1 && machine.has(other))
    return [{ what: `Services use iptables, because ${why}`, next: kernel }];
  const next = machine.has(other) ? kernel : install([other === 'nft' ? 'nftables' : other], machine);
  return [{ what: `NetworkPolicies have no effect and Services are slower, because ${why}`, next }];
}

function terminalLack(_: TrialReport, machine: MachineFacts): MissingFeature[] {
  const what = '`kubectl exec -t` and containers with `tty: true` fail, because `script` is not installed';
  return machine.has('script') ? [] : [{ what, next: install(['bsdutils'], machine) }];
}

/** For a machine that can run real containers, returns the container features that do not work there. */
export const missingFeaturesOf = (report: TrialReport, machine: MachineFacts): MissingFeature[] =>
  [limitsLack, usersLack, rulesLack, terminalLack].flatMap((find) => find(report, machine));
