import {
  simulatedRuntimeName,
  simulatedRuntimeVersion as runtimeVersion,
} from '../../api/extensions/simulated-runtime.ts';
import { GrpcError, grpcCode, type Method } from '../../wire/grpc/server.ts';
import { simulatedCounters } from '../../api/pods/simulated-use.ts';
import { containerState, type ContainerEvent } from '../cri/types.ts';
import {
  containerMessage,
  containerStatsMessage,
  containerStatusMessage,
  isWantedContainer,
  isWantedSandbox,
  nanoseconds,
  runtimeStatusMessage,
  sandboxMessage,
  sandboxStatusMessage,
} from '../cri/messages.ts';
import { criServiceMethods, type CriHandlers, type Subscribe } from '../cri/service-methods.ts';
import { normalizedReference } from './image-store.ts';
import type { EmbeddedRuntime, RuntimeEvent } from './embedded-runtime.ts';
import type { ContainerRecord } from './records.ts';
import { unsupported } from './unsupported.ts';

export const runtimeName = simulatedRuntimeName;

/** No process runs, so the resource usage comes from annotations. */
function usageOf(runtime: EmbeddedRuntime, container: ContainerRecord) {
  const { config, sandboxId, startedAtMs, finishedAtMs, state } = container;
  const annotations = { ...runtime.sandboxes.get(sandboxId)?.config.annotations, ...config.annotations };
  const isRunning = state === containerState.running;
  const untilMs = isRunning ? runtime.nowMs : finishedAtMs;
  const { cpuNanoseconds, bytes } = simulatedCounters(annotations, config.metadata.name, startedAtMs, untilMs);
  return { cpuNanoseconds, workingSetBytes: isRunning ? bytes : 0, diskBytes: 0, files: 0 };
}

function nodeHandlers(runtime: EmbeddedRuntime): CriHandlers {
  return {
    Version: () => ({ version: '0.1.0', runtimeName, runtimeVersion, runtimeApiVersion: 'v1' }),
    Status: () => ({
      status: runtimeStatusMessage(runtime.podCidr),
      info: { simulation: 'containers are simulated: no process is started' },
      // no process runs, so the simulator can claim to support these features
      runtimeHandlers: [{ name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: true } }],
      features: { supplementalGroupsPolicy: true },
    }),
    RuntimeConfig: () => ({ linux: { cgroupDriver: 1 } }),
    UpdateRuntimeConfig: ({ runtimeConfig }) => {
      try {
        runtime.setPodCidr(runtimeConfig?.networkConfig?.podCidr ?? '');
      } catch (error) {
        throw new GrpcError(grpcCode.invalidArgument, (error as Error).message);
      }
      return {};
    },
    ImageFsInfo: () => ({ imageFilesystems: [], containerFilesystems: [] }),
  };
}

function sandboxHandlers(runtime: EmbeddedRuntime): CriHandlers {
  return {
    RunPodSandbox: ({ config, runtimeHandler }) => ({
      podSandboxId: runtime.runSandbox(config, runtimeHandler ?? ''),
    }),
    StopPodSandbox: ({ podSandboxId }) => {
      runtime.stopSandbox(podSandboxId);
      return {};
    },
    RemovePodSandbox: ({ podSandboxId }) => {
      runtime.removeSandbox(podSandboxId);
      return {};
    },
    PodSandboxStatus: ({ podSandboxId }) => {
      const sandbox = runtime.sandbox(podSandboxId);
      return {
        status: sandboxStatusMessage(sandbox),
        info: {},
        containersStatuses: statusesOf(runtime, sandbox.id),
        timestamp: nanoseconds(runtime.nowMs),
      };
    },
    ListPodSandbox: ({ filter }) => ({
      items: [...runtime.sandboxes.values()].filter((sandbox) => isWantedSandbox(sandbox, filter)).map(sandboxMessage),
    }),
  };
}

const logDirectoryOf = (runtime: EmbeddedRuntime, sandboxId: string): string =>
  runtime.sandboxes.get(sandboxId)?.config.logDirectory ?? '';

const statusesOf = (runtime: EmbeddedRuntime, sandboxId: string) =>
  runtime.containersOf(sandboxId).map((c) => containerStatusMessage(c, logDirectoryOf(runtime, sandboxId)));

function containerHandlers(runtime: EmbeddedRuntime): CriHandlers {
  return {
    CreateContainer: ({ podSandboxId, config }) => {
      const image = {
        ...config.image,
        image: normalizedReference(config.image.userSpecifiedImage || config.image.image),
      };
      return { containerId: runtime.createContainer(podSandboxId, { ...config, image }) };
    },
    StartContainer: ({ containerId }) => {
      runtime.startContainer(containerId);
      return {};
    },
    StopContainer: async ({ containerId, timeout }) => {
      await runtime.stopContainer(containerId, timeout * 1000);
      return {};
    },
    RemoveContainer: ({ containerId }) => {
      runtime.removeContainer(containerId);
      return {};
    },
    UpdateContainerResources: ({ containerId }) => {
      runtime.container(containerId); // throws if there is no such container
      return {};
    },
    ContainerStatus: ({ containerId }) => {
      const container = runtime.container(containerId);
      const folder = logDirectoryOf(runtime, container.sandboxId);
      return { status: containerStatusMessage(container, folder), info: {} };
    },
    ListContainers: ({ filter }) => ({
      containers: [...runtime.containers.values()].filter((c) => isWantedContainer(c, filter)).map(containerMessage),
    }),
    ContainerStats: ({ containerId }) => ({
      stats: containerStatsMessage(
        runtime.container(containerId),
        runtime.nowMs,
        usageOf(runtime, runtime.container(containerId)),
      ),
    }),
    ListContainerStats: ({ filter }) => ({
      stats: [...runtime.containers.values()]
        .filter((c) => isWantedContainer(c, filter))
        .map((c) => containerStatsMessage(c, runtime.nowMs, usageOf(runtime, c))),
    }),
  };
}

function imageHandlers(runtime: EmbeddedRuntime): CriHandlers {
  return {
    ListImages: ({ filter }) => {
      const wanted = filter?.image?.image;
      const one = wanted ? runtime.images.get(wanted) : undefined;
      return { images: wanted ? (one ? [one] : []) : runtime.images.list() };
    },
    ImageStatus: ({ image }) => ({ image: runtime.images.get(image.image), info: {} }),
    PullImage: ({ image, sandboxConfig }) => ({
      imageRef: runtime.pullImage(image.image, sandboxConfig?.annotations ?? {}),
    }),
    RemoveImage: ({ image }) => {
      runtime.removeImage(image.image);
      return {};
    },
  };
}

function eventMessage(runtime: EmbeddedRuntime, event: RuntimeEvent): ContainerEvent {
  const sandbox = runtime.sandboxes.get(event.sandboxId);
  return {
    containerId: event.containerId,
    containerEventType: event.type,
    createdAt: nanoseconds(event.atMs),
    podSandboxStatus: sandbox && sandboxStatusMessage(sandbox),
    containersStatuses: statusesOf(runtime, event.sandboxId),
  };
}

/** CRI's RuntimeService and ImageService for simulated containers. Methods without a handler answer Unimplemented. */
export function criServices(runtime: EmbeddedRuntime): Method[] {
  const handlers: CriHandlers = {
    ...nodeHandlers(runtime),
    ...sandboxHandlers(runtime),
    ...containerHandlers(runtime),
    ...imageHandlers(runtime),
    Attach: ({ containerId, stdin }) => {
      if (stdin) runtime.endInput(containerId);
      throw unsupported('Attach');
    },
  };
  const subscribe: Subscribe = (listener) => runtime.onEvent((event) => listener(eventMessage(runtime, event)));
  return criServiceMethods(handlers, subscribe, unsupported);
}
