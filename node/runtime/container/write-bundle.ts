import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { securityProfileType } from '../../cri/types.ts';
import type { ContainerConfig, LinuxContainerResources, Mount, SecurityProfile } from '../../cri/types.ts';
import { containerResources } from '../bundle/container-resources.ts';
import { containerSpec, type ContainerSpecInput } from '../bundle/container-spec.ts';
import { containerDevices } from '../bundle/host-devices.ts';
import { textInRoot } from '../bundle/path-in-root.ts';
import { processUser } from '../bundle/process-user.ts';
import type { OciResources, OciSeccomp, OciSpec, OciUser } from '../bundle/spec.ts';
import { availableUser } from '../bundle/available-user.ts';
import { machineFiles } from '../../images/hello/machine-files.ts';
import type { StoredImage } from '../../images/image-store.ts';
import type { Images } from '../images.ts';
import type { MissingFeatures } from '../missing-features.ts';
import type { Cgroups } from '../oci/cgroups.ts';
import { declaredVolumes, inheritFolders } from './image-folders.ts';
import { guardMounts } from '../hiding/guard-mounts.ts';
import { PathRules } from '../hiding/path-rules.ts';
import { withImageVolume } from './image-volumes.ts';
import { withSource } from './mount-source.ts';
import type { OciCommands } from '../oci/oci-runtime.ts';
import { ownedByPod } from './pod-owned-files.ts';
import { makeRoot } from '../oci/root-file-system.ts';

export interface WriteBundleInput extends Pick<
  ContainerSpecInput,
  'config' | 'hostname' | 'ownsHostname' | 'files' | 'namespaces' | 'ids' | 'machine'
> {
  readonly podUid: string;
  readonly containerId: string;
  readonly folder: string;
  readonly image: StoredImage;
  readonly images: Images;
  readonly cgroups: Cgroups;
  readonly commands: OciCommands;
  /** the container's cgroup, relative to the base cgroup of `cgroups` */
  readonly cgroup: string;
  readonly shortcomings: MissingFeatures;
}

const withoutUsers =
  'root is the only user here and runs all containers: install uidmap, and add your user to /etc/subuid and /etc/subgid';

/** Drops all capabilities. Used if a container must run as root because its own uid is not mapped on this node. */
const withoutCapabilities = (config: ContainerConfig): ContainerConfig => ({
  ...config,
  linux: {
    ...config.linux,
    securityContext: { ...config.linux?.securityContext, capabilities: { dropCapabilities: ['ALL'] } },
  },
});

const localPrefix = 'localhost/';

async function localSeccomp(profile: SecurityProfile | undefined): Promise<OciSeccomp | undefined> {
  if (profile === undefined || profile.profileType !== securityProfileType['Localhost']) return undefined;
  const { localhostRef = '' } = profile;
  const path = localhostRef.startsWith(localPrefix) ? localhostRef.slice(localPrefix.length) : localhostRef;
  try {
    return JSON.parse(await readFile(path, 'utf8')) as OciSeccomp;
  } catch (error) {
    throw new Error(`failed to load the seccomp profile "${path}": ${(error as Error).message}`, { cause: error });
  }
}

/** Returns the limits that this machine can enforce, and adds the others to `shortcomings`. */
export function heldLimits(asked: OciResources, cgroups: Cgroups, shortcomings: MissingFeatures): OciResources {
  const { held, missing } = cgroups.heldLimits(asked);
  for (const name of missing) {
    shortcomings.add(name, `limits of ${name} are not enforced: this process cannot use that cgroup controller`);
  }
  return held;
}

function checkSupported({ cdiDevices = [], linux }: ContainerConfig): void {
  if (cdiDevices.length > 0) {
    const names = cdiDevices.map(({ name }) => name).join(', ');
    throw new Error(`CDI (Container Device Interface) devices are not supported: ${names}`);
  }
  const { runAsGroup, runAsUser, runAsUsername } = linux?.securityContext ?? {};
  if (runAsGroup && !runAsUser && !runAsUsername) throw new Error('runAsGroup is specified without runAsUser');
}

/** The user and the mounts that were resolved for a container's configuration. */
export interface BundleFacts {
  readonly user: OciUser;
  readonly mounts: readonly Mount[];
}

/** Makes the container's root file system and its OCI configuration in `folder`. */
export async function writeBundle(input: WriteBundleInput): Promise<BundleFacts> {
  const { containerId, folder, image, images, cgroup, cgroups, shortcomings, podUid, commands, ...rest } = input;
  checkSupported(rest.config);
  const security = rest.config.linux?.securityContext ?? {};
  const { uids, gids } = rest.machine;
  await makeRoot(folder, image.layers, {
    changesOwners: rest.ids !== undefined,
    onCopy(reason) {
      shortcomings.add('overlayfs', `overlayfs failed, so containers get a copy of their image: ${reason}`);
    },
  });
  const rootPath = join(folder, 'rootfs');
  await inheritFolders(rootPath, image.layers);
  const passwd = await textInRoot(rootPath, '/etc/passwd');
  const group = await textInRoot(rootPath, '/etc/group');
  const ofImage = (image.isBuiltIn ? await machineFiles() : []).map(({ source, destination }): Mount => ({
    hostPath: source,
    containerPath: destination,
    readonly: true,
  }));
  const asked = await Promise.all(
    (rest.config.mounts ?? []).map((mount, i) => withImageVolume(mount, i, { containerId, folder, images })),
  );
  const rules = await PathRules.ofThisNode();
  await Promise.all(asked.filter((mount) => !mount.image?.image).map(({ hostPath }) => rules.checkShown(hostPath)));
  const sources = await Promise.all([...ofImage, ...asked].map((mount, i) => withSource(mount, i, folder)));
  const found = sources.slice(ofImage.length);
  const declared = await declaredVolumes(rootPath, Object.keys(image.config.Volumes ?? {}), found);
  const { ids, machine } = rest;
  const owned = ids === undefined ? found : await ownedByPod(rootPath, found, { podUid, ids, machine, commands });
  const guarded = await guardMounts(owned, rules, folder);
  const mounts = [...sources.slice(0, ofImage.length), ...(security.readonlyRootfs ? declared : []), ...guarded];
  const { user, isReplaced } = availableUser(
    processUser(security, image.config.User ?? '', { passwd, group }),
    uids,
    gids,
  );
  if (isReplaced) shortcomings.add('users', withoutUsers);
  const config: ContainerConfig = isReplaced
    ? withoutCapabilities({ ...rest.config, mounts })
    : { ...rest.config, mounts };
  const spec = containerSpec({
    ...rest,
    config,
    image: image.config,
    user,
    cgroupsPath: cgroups.ociPath(cgroup),
    hidesCgroups: cgroups.isUnified,
    devices: await containerDevices(config.devices ?? [], security.privileged === true),
    rootPath,
    localSeccomp: await localSeccomp(security.seccomp),
  });
  const held = heldLimits(spec.linux.resources, cgroups, shortcomings);
  const limited = { ...spec, linux: { ...spec.linux, resources: held } };
  await writeFile(join(folder, 'config.json'), JSON.stringify(limited), { mode: 0o600 });
  return { user, mounts: asked };
}

/** Changes the limits of a container that has not been started yet. */
export async function limitBundle(
  folder: string,
  asked: LinuxContainerResources,
  cgroups: Cgroups,
  shortcomings: MissingFeatures,
): Promise<void> {
  const path = join(folder, 'config.json');
  const spec = JSON.parse(await readFile(path, 'utf8')) as OciSpec;
  const held = heldLimits({ ...spec.linux.resources, ...containerResources(asked) }, cgroups, shortcomings);
  await writeFile(path, JSON.stringify({ ...spec, linux: { ...spec.linux, resources: held } }), { mode: 0o600 });
}
