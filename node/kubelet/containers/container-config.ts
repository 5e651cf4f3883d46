import type { Container, Pod, Volume, VolumeMount } from '../../../api/types/core-v1.ts';
import { mountPropagation } from '../../cri/types.ts';
import type { ContainerConfig, Device, Mount, UserNamespace } from '../../cri/types.ts';
import { runsToCompletionAnnotation } from '../../simulator/simulated-process.ts';
import { expand } from '../sources/environment.ts';
import { isMadeOfObjects } from '../plan/mounted-volumes.ts';
import { podLabels, specHashAnnotation } from '../plan/observed-pod.ts';
import { runsToCompletion } from '../plan/runs-to-completion.ts';
import { roundAnnotation } from '../plan/restart-round.ts';
import { subPathOf } from '../volumes/sub-path.ts';
import type { HandlerFeatures } from '../runtime/runtime-features.ts';
import { podLabelsOf } from './sandbox-config.ts';
import { resourcesOf, securityContextOf } from './security-context.ts';
import { specHash } from '../plan/spec-hash.ts';

export interface ContainerConfigInput {
  readonly pod: Pod;
  readonly container: Container;
  readonly attempt: number;
  /** the runtime's reference to the pulled image */
  readonly imageRef: string;
  readonly environment: ReadonlyMap<string, string>;
  /** the path on the host for each of the container's volumeMounts, in order */
  readonly hostPaths: readonly string[];
  /** the path on the host for each of the container's volumeDevices, in order */
  readonly devicePaths?: readonly string[];
  /** for each image volume, by volume name: the runtime's reference to its image */
  readonly imageVolumes?: ReadonlyMap<string, string>;
  readonly volumeGroups?: Iterable<number>;
  /** mounts that are added to every container on this node, e.g. /etc/hosts */
  readonly extraMounts: readonly Mount[];
  readonly machineMemory: number;
  /** true if an OOM kill ends all processes of the container, which needs cgroup v2 */
  readonly killsWholeContainer?: boolean;
  readonly round: number;
  /** for an ephemeral container: the container whose processes it can see */
  readonly targetId?: string;
  readonly userNamespace?: UserNamespace;
  readonly imageUser?: number | string;
  readonly seccompFolder?: string;
  readonly handler: HandlerFeatures;
}

/**
 * Returns true if the volume's submounts must be made read-only, too. Throws if the pod requires that and the runtime
 * cannot do it.
 */
function isRecursivelyReadOnly({ name, recursiveReadOnly = 'Disabled' }: VolumeMount, isSupported: boolean): boolean {
  if (recursiveReadOnly === 'Disabled') return false;
  if (isSupported || recursiveReadOnly === 'IfPossible') return isSupported;
  throw new Error(`volume "${name}" requested recursive read-only mode, but it is not supported by the runtime`);
}

function mountOf(
  mount: VolumeMount,
  hostPath: string,
  volume: Volume | undefined,
  { recursiveReadOnlyMounts }: HandlerFeatures,
): Mount {
  const isReadOnly =
    volume !== undefined &&
    ((volume.persistentVolumeClaim ?? volume.csi)?.readOnly === true || isMadeOfObjects(volume));
  return {
    containerPath: mount.mountPath.startsWith('/') ? mount.mountPath : `/${mount.mountPath}`,
    hostPath,
    readonly: mount.readOnly === true || isReadOnly,
    propagation: mountPropagation[mount.mountPropagation ?? 'None'] ?? 0,
    recursiveReadOnly: isRecursivelyReadOnly(mount, recursiveReadOnlyMounts),
  };
}

/** Returns the read-only mount of an image volume, or of a folder in the image. */
const imageMountOf = (mount: VolumeMount, image: string, environment: ReadonlyMap<string, string>): Mount => ({
  containerPath: mount.mountPath,
  hostPath: '',
  readonly: true,
  image: { image },
  imageSubPath: subPathOf(mount, environment),
});

/** Returns the container's raw block devices. */
const devicesOf = ({ pod, container, devicePaths = [] }: ContainerConfigInput): Device[] =>
  (container.volumeDevices ?? []).map(({ name, devicePath }, i) => {
    const volume = pod.spec?.volumes?.find((each) => each.name === name);
    const permissions = volume?.persistentVolumeClaim?.readOnly ? 'r' : 'mrw';
    return { containerPath: devicePath, hostPath: devicePaths[i] ?? '', permissions };
  });

/** Returns the log's path in the sandbox's log directory: `<container>/<attempt>.log`. */
export const logPathOf = (container: string, attempt: number): string => `${container}/${attempt}.log`;

export function containerConfigOf(input: ContainerConfigInput): ContainerConfig {
  const { pod, container, attempt, imageRef, environment, hostPaths, userNamespace, handler } = input;
  const texts = (list: readonly string[] | undefined): string[] =>
    (list ?? []).map((text) => expand(text, environment));
  const volumeOf = (mount: VolumeMount) => pod.spec?.volumes?.find(({ name }) => name === mount.name);
  const mounts = [
    ...(container.volumeMounts ?? []).map((mount, i) => {
      const image = input.imageVolumes?.get(mount.name);
      if (image !== undefined) return imageMountOf(mount, image, environment);
      return mountOf(mount, hostPaths[i] ?? '', volumeOf(mount), handler);
    }),
    ...input.extraMounts,
  ];
  // id-mapped mounts let a pod in a user namespace see the original owners of its volumes' files
  const mapped = userNamespace && { uidMappings: userNamespace.uids, gidMappings: userNamespace.gids };
  return {
    metadata: { name: container.name, attempt },
    image: { image: imageRef, userSpecifiedImage: container.image ?? '' },
    command: texts(container.command),
    args: texts(container.args),
    workingDir: container.workingDir ?? '',
    envs: [...environment].map(([key, value]) => ({ key, value: Buffer.from(value) })),
    mounts: mounts.map((mount) => ({ ...mount, ...mapped })),
    devices: devicesOf(input),
    labels: { ...podLabelsOf(pod), [podLabels.container]: container.name },
    annotations: {
      [specHashAnnotation]: specHash(container),
      ...(runsToCompletion(pod, container) ? { [runsToCompletionAnnotation]: 'true' } : {}),
      ...(input.round > 0 && { [roundAnnotation]: String(input.round) }),
    },
    logPath: logPathOf(container.name, attempt),
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    linux: {
      resources: {
        ...resourcesOf(pod, container, input.machineMemory),
        ...(input.killsWholeContainer && { unified: { 'memory.oom.group': '1' } }),
      },
      securityContext: securityContextOf(pod, container, input),
    },
  };
}
