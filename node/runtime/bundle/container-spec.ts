import { namespaceMode, securityProfileType } from '../../cri/types.ts';
import type { ContainerConfig, LinuxContainerSecurityContext, SecurityProfile } from '../../cri/types.ts';
import { capabilitiesFor } from './capabilities.ts';
import { containerMounts, hasTtyGroup, rootPropagation, type PodFiles } from './container-mounts.ts';
import { containerResources } from './container-resources.ts';
import { isInitialUserNamespace, type IdRange } from '../../../base/system/id-ranges.ts';
import { inUserNamespace, type PodIds } from './pod-ids.ts';
import type { ContainerDevices } from './host-devices.ts';
import { defaultSeccompProfile } from './seccomp-profile.ts';
import type { ImageConfig } from '../../images/manifest.ts';
import type { OciNamespace, OciSeccomp, OciSpec, OciUser } from './spec.ts';

/** The features and limits of this machine that restrict a container's configuration. */
export interface MachineLimits {
  readonly capabilities: readonly string[];
  readonly hasSeccomp: boolean;
  readonly hasAppArmor: boolean;
  /** true if the machine has /dev/mqueue for POSIX message queues */
  readonly hasQueues: boolean;
  /** the lowest oom_score_adj that this runtime may set */
  readonly oomScoreAdjMin: number;
  /** the CPU architecture as Node.js names it, e.g. `x64` */
  readonly architecture: string;
  /** the user and group ids that are mapped in the runtime's user namespace */
  readonly uids: readonly IdRange[];
  readonly gids: readonly IdRange[];
}

export interface ContainerSpecInput {
  readonly config: ContainerConfig;
  readonly image: ImageConfig;
  readonly user: OciUser;
  readonly devices: ContainerDevices;
  readonly hostname: string;
  readonly files: PodFiles;
  /**
   * Paths of the pod's namespaces for the container to join. Where a path is missing, the container uses the machine's
   * namespace. `pid` is ignored if the container asks for a PID namespace of its own.
   */
  readonly namespaces: Readonly<Partial<Record<'network' | 'ipc' | 'pid' | 'user', string>>>;
  /** set if the pod has its own user namespace */
  readonly ids?: PodIds;
  /** false: containers have the machine's hostname */
  readonly ownsHostname: boolean;
  readonly rootPath: string;
  /** undefined if containers get no cgroups on this machine */
  readonly cgroupsPath: string | undefined;
  /** containers see their own cgroup as the root; needs cgroup v2 */
  readonly hidesCgroups: boolean;
  readonly machine: MachineLimits;
  /** the profile that the container names in `seccomp.localhostRef` */
  readonly localSeccomp?: OciSeccomp;
}

const defaultPath = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * Returns the container's command, or else that of the image. If the container sets a command, the image's arguments do
 * not apply.
 */
function argumentsOf({ command = [], args = [], image }: ContainerConfig, { Entrypoint, Cmd }: ImageConfig): string[] {
  // `ENTRYPOINT [""]` clears the entry point of a base image
  const entrypoint = Entrypoint?.length === 1 && Entrypoint[0] === '' ? [] : (Entrypoint ?? []);
  const all = command.length > 0 ? [...command, ...args] : [...entrypoint, ...(args.length > 0 ? args : (Cmd ?? []))];
  if (all.length > 0) return all;
  throw new Error(
    `no command specified: neither the pod nor the image "${image.userSpecifiedImage || image.image}" has one`,
  );
}

/** Later variables replace earlier ones of the same name. An image's entry without `=` removes the variable. */
function environmentOf(config: ContainerConfig, image: ImageConfig, hostname: string): string[] {
  const all = [
    defaultPath,
    ...(config.tty ? ['TERM=xterm'] : []),
    `HOSTNAME=${hostname}`,
    ...(image.Env ?? []),
    ...(config.envs ?? []).map(({ key, value }) => `${key}=${Buffer.from(value).toString()}`),
  ];
  return [...new Map(all.map((entry) => [entry.split('=', 1)[0], entry])).values()].filter((entry) =>
    entry.includes('='),
  );
}

function namespacesOf({
  config,
  namespaces,
  ownsHostname,
  cgroupsPath,
  hidesCgroups,
}: ContainerSpecInput): OciNamespace[] {
  const { privileged, namespaceOptions } = config.linux?.securityContext ?? {};
  const { pid = namespaceMode.container } = namespaceOptions ?? {};
  const joined = (['network', 'ipc'] as const).flatMap((type) => {
    const path = namespaces[type];
    return path === undefined ? [] : [{ type, path }];
  });
  const processes: OciNamespace[] =
    pid === namespaceMode.container
      ? [{ type: 'pid' }]
      : namespaces.pid === undefined
        ? []
        : [{ type: 'pid', path: namespaces.pid }];
  return [
    { type: 'mount' },
    ...joined,
    ...(ownsHostname ? [{ type: 'uts' } as const] : []),
    ...(hidesCgroups && cgroupsPath !== undefined && !privileged ? [{ type: 'cgroup' } as const] : []),
    ...processes,
  ];
}

function seccompOf(input: ContainerSpecInput, capabilities: readonly string[]): OciSeccomp | undefined {
  const { config, machine, localSeccomp } = input;
  const { seccomp, privileged } = config.linux?.securityContext ?? {};
  const type = seccomp?.profileType ?? securityProfileType['Unconfined'];
  if (privileged || type === securityProfileType['Unconfined']) return undefined;
  if (!machine.hasSeccomp) throw new Error('the container requests a seccomp profile, but this kernel has no seccomp');
  if (type === securityProfileType['RuntimeDefault']) return defaultSeccompProfile(capabilities, machine.architecture);
  if (localSeccomp === undefined) throw new Error(`the seccomp profile "${seccomp?.localhostRef}" does not exist`);
  return localSeccomp;
}

/** Returns the name of a Localhost profile. Only that profile type is an error on a machine without AppArmor. */
function appArmorOf(profile: SecurityProfile | undefined, { hasAppArmor }: MachineLimits): string | undefined {
  if (profile === undefined || profile.profileType !== securityProfileType['Localhost']) return undefined;
  if (!hasAppArmor)
    throw new Error(`cannot use the AppArmor profile "${profile.localhostRef}": this machine has no AppArmor`);
  return profile.localhostRef;
}

function processOf(input: ContainerSpecInput, security: LinuxContainerSecurityContext): OciSpec['process'] {
  const { config, image, user, machine } = input;
  const capabilities = capabilitiesFor({
    add: security.capabilities?.addCapabilities ?? [],
    drop: security.capabilities?.dropCapabilities ?? [],
    isPrivileged: security.privileged === true,
    available: machine.capabilities,
  });
  const apparmorProfile = appArmorOf(security.apparmor, machine);
  return {
    terminal: config.tty === true,
    user,
    args: argumentsOf(config, image),
    env: environmentOf(config, image, input.hostname),
    cwd: config.workingDir || image.WorkingDir || '/',
    // no ambient set, so a non-root process gets these only by running a program that has file capabilities
    capabilities: { bounding: capabilities, effective: capabilities, permitted: capabilities },
    noNewPrivileges: security.noNewPrivs === true,
    oomScoreAdj: Math.max(config.linux?.resources?.oomScoreAdj ?? 0, machine.oomScoreAdjMin),
    ...(apparmorProfile && { apparmorProfile }),
  };
}

const usersOf = ({ namespaces, ids }: ContainerSpecInput) =>
  namespaces.user === undefined || ids === undefined ? undefined : inUserNamespace(namespaces.user, ids);

/**
 * Makes a container's OCI runtime configuration from its image and its CRI configuration.
 * Throws if this machine lacks a feature that the container needs.
 */
export function containerSpec(input: ContainerSpecInput): OciSpec {
  const { config, devices, machine } = input;
  const security = config.linux?.securityContext ?? {};
  const process = processOf(input, security);
  const seccomp = seccompOf(input, process.capabilities.bounding);
  const rootfsPropagation = rootPropagation(config.mounts ?? []);
  const users = usersOf(input);
  return {
    // the oldest OCI version that has all the fields below, so that old runtimes accept this configuration
    ociVersion: '1.0.2',
    process,
    root: { path: input.rootPath, readonly: security.readonlyRootfs === true },
    ...(input.ownsHostname && { hostname: input.hostname }),
    mounts: containerMounts(config, input.files, {
      hasTtyGroup: hasTtyGroup(machine.gids),
      hasCgroup: input.cgroupsPath !== undefined,
      queues:
        input.namespaces.ipc !== undefined || isInitialUserNamespace(machine.uids)
          ? 'mounted here'
          : machine.hasQueues
            ? 'those of the machine'
            : 'none',
    }),
    linux: {
      namespaces: [...(users ? [users.namespace] : []), ...namespacesOf(input)],
      ...users?.mappings,
      devices: devices.devices,
      ...(input.cgroupsPath !== undefined && { cgroupsPath: input.cgroupsPath }),
      resources: { ...containerResources(config.linux?.resources ?? {}), devices: devices.rules },
      ...(rootfsPropagation && { rootfsPropagation }),
      maskedPaths: security.maskedPaths ?? [],
      readonlyPaths: security.readonlyPaths ?? [],
      ...(seccomp && { seccomp }),
    },
  };
}
