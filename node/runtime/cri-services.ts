import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { version } from '../../base/version.ts';
import { GrpcError, grpcCode, type Method } from '../../wire/grpc/server.ts';
import {
  containerMessage,
  isWantedContainer,
  isWantedSandbox,
  nanoseconds,
  runtimeStatusMessage,
  sandboxMessage,
  sandboxStatusMessage,
} from '../cri/messages.ts';
import { foundByPrefix } from '../cri/record-ids.ts';
import { criServiceMethods, type CriHandlers } from '../cri/service-methods.ts';
import { containerState, sandboxState, type FilesystemUsage, type Image } from '../cri/types.ts';
import { execSync } from './container/exec-sync.ts';
import type { StoredImage } from '../images/image-store.ts';
import type { OciContainerRuntime } from './oci-container-runtime.ts';
import { runtimeHandlers } from './pod/sandboxes.ts';
import { DiskUsages } from './stats/disk-usages.ts';
import { metricDescriptors, metricsOf } from './stats/metrics.ts';
import { RuntimeStats } from './stats/runtime-stats.ts';

export const runtimeName = 'kuorum';

function nodeHandlers(runtime: OciContainerRuntime): CriHandlers {
  const { folder, images, clock } = runtime.options;
  const disks = new DiskUsages(clock);
  const oci = runtime.commands.runtime;
  return {
    Version: () => ({ version: '0.1.0', runtimeName, runtimeVersion: version, runtimeApiVersion: 'v1' }),
    Status: () => ({
      status: runtimeStatusMessage(runtime.network.podCidr),
      info: {
        oci: `${oci.name} ${oci.version}`,
        ...Object.fromEntries([...runtime.shortcomings.all].map(([name, text]) => [`limit.${name}`, text])),
      },
      runtimeHandlers: runtimeHandlers.map((name) => ({
        name,
        features: { recursiveReadOnlyMounts: true, userNamespaces: runtime.hasPodUsers },
      })),
      features: { supplementalGroupsPolicy: true },
    }),
    RuntimeConfig: () => ({ linux: { cgroupDriver: 1 } }),
    UpdateRuntimeConfig: async ({ runtimeConfig }) => {
      await runtime.setPodCidr(runtimeConfig?.networkConfig?.podCidr ?? '').catch((error: unknown) => {
        throw new GrpcError(grpcCode.invalidArgument, (error as Error).message);
      });
      return {};
    },
    ImageFsInfo: async () => {
      const containers = await disks.of(join(folder, 'containers'));
      const { files } = await statfs(folder);
      const usage = (mountpoint: string, usedBytes: number, inodes: number): FilesystemUsage => ({
        timestamp: nanoseconds(runtime.nowMs),
        fsId: { mountpoint },
        usedBytes: { value: usedBytes },
        inodesUsed: { value: Math.min(inodes, files) },
      });
      return {
        imageFilesystems: [usage(images.folder, await images.usedBytes(), 0)],
        containerFilesystems: [usage(folder, containers.diskBytes, containers.files)],
      };
    },
  };
}

// CRI requires stops and removals to be idempotent, so their handlers below accept an unknown id.

function sandboxHandlers(runtime: OciContainerRuntime): CriHandlers {
  const { sandboxes } = runtime;
  return {
    RunPodSandbox: async ({ config, runtimeHandler }) => ({
      podSandboxId: await runtime.runSandbox(config, runtimeHandler ?? ''),
    }),
    StopPodSandbox: async ({ podSandboxId }) => {
      const sandbox = foundByPrefix(sandboxes.records, podSandboxId);
      if (sandbox !== undefined) await runtime.stopSandbox(sandbox);
      return {};
    },
    RemovePodSandbox: async ({ podSandboxId }) => {
      const sandbox = foundByPrefix(sandboxes.records, podSandboxId);
      if (sandbox !== undefined) await runtime.removeSandbox(sandbox);
      return {};
    },
    PodSandboxStatus: ({ podSandboxId }) => {
      const sandbox = sandboxes.get(podSandboxId);
      return {
        status: sandboxStatusMessage(sandbox),
        info: {},
        containersStatuses: runtime.statusesIn(sandbox),
        timestamp: nanoseconds(runtime.nowMs),
      };
    },
    // only checks that the sandbox exists, because the kubelet sets the limits of a pod's cgroup itself
    UpdatePodSandboxResources: ({ podSandboxId }) => {
      sandboxes.get(podSandboxId);
      return {};
    },
    ListPodSandbox: ({ filter }) => ({
      items: [...sandboxes.records.values()].filter((each) => isWantedSandbox(each, filter)).map(sandboxMessage),
    }),
  };
}

function containerHandlers(runtime: OciContainerRuntime): CriHandlers {
  const { containers } = runtime;
  const { clock } = runtime.options;
  return {
    CreateContainer: async ({ podSandboxId, config }) => ({
      containerId: await runtime.createContainer(podSandboxId, config),
    }),
    StartContainer: async ({ containerId }) => {
      await runtime.startContainer(containers.get(containerId));
      return {};
    },
    StopContainer: async ({ containerId, timeout }) => {
      const container = foundByPrefix(containers.records, containerId);
      if (container !== undefined) await containers.stop(container, timeout * 1000);
      return {};
    },
    RemoveContainer: async ({ containerId }) => {
      const container = foundByPrefix(containers.records, containerId);
      if (container !== undefined) await runtime.removeContainer(container);
      return {};
    },
    UpdateContainerResources: async ({ containerId, linux }) => {
      await containers.updateResources(containers.get(containerId), linux ?? {});
      return {};
    },
    ReopenContainerLog: async ({ containerId }) => {
      await containers.reopenLog(containers.get(containerId));
      return {};
    },
    ContainerStatus: ({ containerId }) => ({ status: runtime.statusOf(containers.get(containerId)), info: {} }),
    ListContainers: ({ filter }) => ({
      containers: [...containers.records.values()]
        .filter((each) => isWantedContainer(each, filter))
        .map(containerMessage),
    }),
    ExecSync: async ({ containerId, cmd, timeout }) => {
      const container = containers.get(containerId);
      containers.processOf(container);
      return execSync(await containers.execRequest(container, cmd), timeout * 1000, clock);
    },
  };
}

function statsHandlers(runtime: OciContainerRuntime): CriHandlers {
  const { containers, sandboxes } = runtime;
  const stats = new RuntimeStats(runtime);
  return {
    ContainerStats: async ({ containerId }) => {
      const [found] = await stats.ofContainers([containers.get(containerId)]);
      if (found === undefined) throw new Error(`container "${containerId}" is gone`);
      return { stats: found };
    },
    ListContainerStats: async ({ filter }) => {
      const running = { ...filter, state: { state: containerState.running } };
      const wanted = [...containers.records.values()].filter((each) => isWantedContainer(each, running));
      return { stats: await stats.ofContainers(wanted) };
    },
    PodSandboxStats: async ({ podSandboxId }) => {
      const [found] = await stats.ofPods([sandboxes.get(podSandboxId)]);
      if (found === undefined) throw new Error(`sandbox "${podSandboxId}" is gone`);
      return { stats: found };
    },
    ListPodSandboxStats: async ({ filter }) => {
      const ready = { ...filter, state: { state: sandboxState.ready } };
      const wanted = [...sandboxes.records.values()].filter((each) => isWantedSandbox(each, ready));
      return { stats: await stats.ofPods(wanted) };
    },
    ListMetricDescriptors: () => ({ descriptors: metricDescriptors() }),
    ListPodSandboxMetrics: async () => ({ podMetrics: await metricsOf(runtime) }),
  };
}

function imageMessage({ id, names, digests, sizeBytes, config, isBuiltIn, isInUse }: StoredImage): Image {
  const user = (config.User ?? '').split(':')[0] ?? '';
  const isNumber = /^\d+$/.test(user);
  return {
    id,
    repoTags: [...names],
    repoDigests: [...digests],
    size: sizeBytes,
    // pin images that are in use: all nodes share the image store, so one kubelet's garbage collection could otherwise
    // remove an image that another node uses
    pinned: isBuiltIn || isInUse,
    ...(isNumber && { uid: { value: Number(user) } }),
    ...(!isNumber && user !== '' && { username: user }),
  };
}

function imageHandlers({ options: { images } }: OciContainerRuntime): CriHandlers {
  const found = async (reference: string): Promise<Image | undefined> => {
    const image = await images.resolve(reference);
    return image && imageMessage(image);
  };
  return {
    ListImages: async ({ filter }) => {
      const wanted = filter?.image?.image;
      if (!wanted) return { images: (await images.list()).map(imageMessage) };
      const one = await found(wanted);
      return { images: one === undefined ? [] : [one] };
    },
    ImageStatus: async ({ image }) => ({ image: await found(image.image), info: {} }),
    PullImage: async ({ image, auth }) => {
      const { id } = await images.pull(image.image, auth);
      return { imageRef: id };
    },
    RemoveImage: async ({ image }) => {
      await images.remove(image.image);
      return {};
    },
  };
}

const unsupported = (name: string): GrpcError =>
  new GrpcError(grpcCode.unimplemented, `${name} is not supported by this runtime`);

/** CRI's RuntimeService and ImageService for real containers. `streaming` handles Exec, Attach and PortForward. */
export const ociCriServices = (runtime: OciContainerRuntime, streaming: CriHandlers): Method[] =>
  criServiceMethods(
    {
      ...nodeHandlers(runtime),
      ...sandboxHandlers(runtime),
      ...containerHandlers(runtime),
      ...statsHandlers(runtime),
      ...imageHandlers(runtime),
      ...streaming,
    },
    runtime.subscribe,
    unsupported,
  );
