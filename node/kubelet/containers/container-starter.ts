import { existsSync } from 'node:fs';
import { claimNameOf } from '../../../api/pods/pod-references.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { unlessAborted } from '../../../base/abort.ts';
import type { Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import type { PodSandboxConfig } from '../../cri/types.ts';
import { onMachine } from '../../runtime/on-machine.ts';
import { containerConfigOf } from './container-config.ts';
import { environmentOf } from '../sources/environment.ts';
import type { NodeFacts } from '../sources/field-ref.ts';
import { PullError, StartError, ensureImage, type PullContext } from '../images/image-puller.ts';
import type { MissingImages } from '../missing-images.ts';
import type { KubeletOptions } from '../kubelet-options.ts';
import { isMadeOfObjects } from '../plan/mounted-volumes.ts';
import type { LocalVolumes } from '../volumes/local-volumes.ts';
import { makeMountPoints } from '../volumes/nested-mounts.ts';
import type { PodFiles } from '../pod-files.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { handlerFeatures, type RuntimeFeatures } from '../runtime/runtime-features.ts';
import { SubPathPins, type Held } from '../volumes/sub-path-pins.ts';
import { placeSubPath, subPathOf } from '../volumes/sub-path.ts';

export type EventSink = (type: 'Normal' | 'Warning', reason: string, message: string) => void;

export interface StarterOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly files: PodFiles;
  readonly localVolumes: LocalVolumes;
  readonly runtimeEndpoint: KubeletOptions['runtimeEndpoint'];
  readonly sources: PodSources;
  readonly node: () => NodeFacts;
  readonly machineMemory: number;
  readonly killsWholeContainer: boolean;
  /** Returns true if this sandbox or container is simulated, and therefore has no processes. */
  readonly isSimulated: (id: string) => boolean;
  readonly features: () => RuntimeFeatures;
  /** decides whether to simulate a pod whose images are missing. Without this option, the pod waits for its images */
  readonly missingImages?: MissingImages;
  readonly untilUnused?: KubeletOptions['untilUnused'];
}

export interface StartInput {
  readonly pod: Pod;
  readonly container: Container;
  readonly attempt: number;
  readonly sandboxId: string;
  readonly sandboxConfig: PodSandboxConfig;
  readonly runtimeHandler: string;
  readonly podIps: readonly string[];
  /** the path on the host for each mounted volume */
  readonly volumes: ReadonlyMap<string, string>;
  readonly volumeGroups: ReadonlySet<number>;
  /** the number of restarts of the whole pod; see restart-round.ts */
  readonly round: number;
  readonly targetId?: string;
  readonly event: EventSink;
  /** aborts when the pod must end or the kubelet stops */
  readonly signal: AbortSignal;
}

/** A persistent volume has disappeared since it was mounted for the pod. */
export class LostVolumeError extends StartError {
  readonly volume: string;
  constructor(volume: string) {
    super('CreateContainerConfigError', `volume "${volume}" is gone`);
    this.volume = volume;
  }
}

/** Throws if a persistent volume is gone, because the runtime would create an empty folder in its place. */
function refuseLostVolumes({ pod, container, volumes }: StartInput, files: PodFiles): void {
  for (const volume of pod.spec?.volumes ?? []) {
    const { name } = volume;
    if (claimNameOf(pod, volume) === undefined || !container.volumeMounts?.some((each) => each.name === name)) continue;
    const path = volumes.get(name) ?? '';
    // skip paths in the pod's folder, because CSI drivers manage those mount points
    if (!path.startsWith(files.podDir(pod.metadata?.uid ?? '')) && !existsSync(path)) throw new LostVolumeError(name);
  }
}

async function step<T>(reason: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof StartError) throw error;
    throw new StartError(reason, onMachine(messageOf(error)), { cause: error });
  }
}

function refuseRoot({ spec }: Pod, container: Container, imageUser: number | string | undefined): void {
  const nonRoot = container.securityContext?.runAsNonRoot ?? spec?.securityContext?.runAsNonRoot;
  const user = container.securityContext?.runAsUser ?? spec?.securityContext?.runAsUser;
  if (!nonRoot) return;
  if (user === 0) throw new Error("container's runAsUser breaks non-root policy");
  if (user !== undefined) return;
  if (imageUser === 0) throw new Error('container has runAsNonRoot and image will run as root');
  if (typeof imageUser !== 'string') return;
  throw new Error(
    `container has runAsNonRoot and image has non-numeric user (${imageUser}), cannot verify user is non-root`,
  );
}

/** Returns the paths of the block devices that a container uses. */
const devicePathsOf = ({ volumeDevices = [] }: Container, volumes: ReadonlyMap<string, string>): string[] =>
  volumeDevices.map(({ name }) => {
    const path = volumes.get(name);
    if (path === undefined) throw new MissingSourceError(`cannot find volume "${name}" to pass into container`);
    return path;
  });

/** Only the built-in runtime is sure to see the kubelet's mounts. */
const pinsFor = (options: StarterOptions, { pod, sandboxId }: StartInput): SubPathPins | undefined =>
  options.runtimeEndpoint === 'oci' && !options.isSimulated(sandboxId)
    ? new SubPathPins(options.files.podDir(pod.metadata?.uid ?? ''), options.localVolumes)
    : undefined;

/** Returns the host path of each volume that a container mounts; '' for image volumes, which the runtime mounts. */
async function hostPathsOf(
  { pod, container, volumes }: StartInput,
  images: ReadonlyMap<string, string>,
  environment: ReadonlyMap<string, string>,
  pins: SubPathPins | undefined,
): Promise<string[]> {
  const paths: string[] = [];
  for (const mount of container.volumeMounts ?? []) {
    if (images.has(mount.name)) {
      paths.push('');
      continue;
    }
    const volume = volumes.get(mount.name);
    if (volume === undefined) throw new MissingSourceError(`cannot find volume "${mount.name}" to mount`);
    const subPath = subPathOf(mount, environment);
    const spec = pod.spec?.volumes?.find(({ name }) => name === mount.name);
    const pin = pins && spec && ((held: Held) => pins.pathOf(spec, volume, held));
    paths.push(subPath === '' ? volume : await placeSubPath(volume, subPath, pin));
  }
  return paths;
}

/** Pulls the images of a container's image volumes. Returns the runtime's reference to each image, by volume name. */
async function imageVolumesOf(context: PullContext): Promise<Map<string, string>> {
  const { pod, container } = context;
  const images = new Map<string, string>();
  for (const { name, image } of pod.spec?.volumes ?? []) {
    if (!image || !container.volumeMounts?.some((mount) => mount.name === name)) continue;
    const wanted = { name: container.name, image: image.reference, imagePullPolicy: image.pullPolicy };
    images.set(name, (await ensureImage({ ...context, container: wanted })).ref);
  }
  return images;
}

/** Adds advice to a pull error, for a cluster that has never reached a registry. */
function adviseToLoad(error: unknown): never {
  if (!(error instanceof PullError)) throw error;
  const advice = 'No registry has answered yet. To run without a network, load the image with `kuorum image load`';
  throw new PullError(error.image, `${error.message}. ${advice}`, { cause: error });
}

/**
 * Pulls the image, and creates and starts the container.
 * Resolves with its id. Rejects with a StartError, or with the signal's reason if it aborts first.
 */
export async function startContainer(options: StarterOptions, input: StartInput): Promise<string> {
  const { cri, clock, files, sources, node, machineMemory, isSimulated } = options;
  const { pod, container, attempt, sandboxId, sandboxConfig, podIps, volumes, round, targetId, event, signal } = input;
  const nowMs = (): number => clock.monotonicMs();
  // a pull can take minutes, so `unlessAborted` below stops waiting when the signal aborts
  const isOffline = options.missingImages?.isOffline ?? false;
  const pull = { cri, pod, container, sandboxConfig, sources, nowMs, event, isOffline };
  const image = await unlessAborted(isOffline ? ensureImage(pull).catch(adviseToLoad) : ensureImage(pull), signal);
  const imageVolumes = await unlessAborted(imageVolumesOf(pull), signal);
  await using pins = pinsFor(options, input);
  const config = await step('CreateContainerConfigError', async () => {
    refuseRoot(pod, container, isSimulated(sandboxId) ? undefined : image.user);
    const environment = await environmentOf({
      pod,
      container,
      sources,
      node: node(),
      podIps,
      volumes,
      isSimulated: isSimulated(sandboxId),
    });
    const extraMounts = await files.containerMounts(pod, container, attempt, podIps);
    if (!isSimulated(sandboxId)) refuseLostVolumes(input, files);
    const hostPaths = await hostPathsOf(input, imageVolumes, environment, pins);
    const made = containerConfigOf({
      pod,
      container,
      attempt,
      imageRef: image.ref,
      imageUser: image.user,
      environment,
      hostPaths,
      devicePaths: devicePathsOf(container, volumes),
      imageVolumes,
      volumeGroups: input.volumeGroups,
      extraMounts,
      machineMemory,
      killsWholeContainer: options.killsWholeContainer,
      round,
      targetId,
      userNamespace: sandboxConfig.linux?.securityContext?.namespaceOptions?.usernsOptions,
      handler: handlerFeatures(options.features(), input.runtimeHandler),
      seccompFolder: files.seccompFolder,
    });
    const ofObjects = (pod.spec?.volumes ?? []).filter(isMadeOfObjects).map(({ name }) => name);
    const paths = hostPaths.filter((_, i) => ofObjects.includes(container.volumeMounts?.[i]?.name ?? ''));
    await makeMountPoints(made.mounts ?? [], ({ hostPath }) => paths.includes(hostPath));
    return made;
  });
  signal.throwIfAborted();
  const { containerId } = await step('CreateContainerError', () =>
    cri.call('CreateContainer', { podSandboxId: sandboxId, config, sandboxConfig }),
  );
  event('Normal', 'Created', 'Container created');
  await step('RunContainerError', () => cri.call('StartContainer', { containerId }));
  await files.logLinks?.add(sandboxConfig, config, containerId);
  event('Normal', 'Started', 'Container started');
  return containerId;
}
