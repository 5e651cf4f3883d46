import { join, resolve } from 'node:path';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { simulatedRuntimeName } from '../../../api/extensions/simulated-runtime.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { createCriClient, type CriClient } from '../../cri/client.ts';
import type { ImageStoreOptions } from '../../images/image-store.ts';
import { halvesOf } from '../../cri/pod-addresses.ts';
import { joinRuntimes } from './joined-runtimes.ts';
import { asksForSimulation } from '../../simulator/simulated-process.ts';
import type { EarlierPod } from '../../simulator/earlier-pod.ts';
import { startEmbeddedRuntime } from '../../simulator/server.ts';

/**
 * `embedded` simulates containers, and `oci` runs real ones with this machine's runc or crun, both in this process.
 * Any other value is the socket of an external runtime.
 */
export type RuntimeEndpoint = 'embedded' | 'oci' | `unix://${string}`;

/**
 * How often to ask a runtime for its pods and its health. External runtimes are polled at Kubernetes' intervals. An
 * in-process runtime is asked less often, because it cannot fail on its own and its events report every change.
 */
export const periodsFor = (endpoint: RuntimeEndpoint): { readonly relistMs: number; readonly healthMs: number } =>
  endpoint === 'embedded' || endpoint === 'oci'
    ? { relistMs: 10_000, healthMs: 10_000 }
    : { relistMs: 1000, healthMs: 5000 };

export interface RuntimeConnection {
  /** the client; it routes each call to the real runtime or to the simulator */
  readonly cri: CriClient;
  /** Returns true if a new pod will be simulated. */
  readonly simulates: (pod: Pod) => boolean;
  /** Returns true if this sandbox or container is simulated. */
  readonly isSimulated: (id: string) => boolean;
  /** resumes a simulated pod that the runtime has lost; absent if the simulator is another process */
  readonly resume?: (pod: EarlierPod) => void;
  /** returns the name of this sandbox's or container's runtime for the pod's status, such as `containerd` */
  readonly nameFor: (id: string) => string;
  /** the runtime's name and version, such as `containerd://1.6.20` */
  readonly version: string;
  /** Returns the container features that have turned out to be unavailable on this machine, one sentence for each. */
  readonly limitations: () => readonly string[];
  close(): Promise<void>;
}

export interface RuntimeConnectionOptions {
  readonly runtimeEndpoint: RuntimeEndpoint;
  /**
   * for `oci` only: `own` (default) gives pods a separate network; `current` connects them to this process's network
   */
  readonly podNetwork?: 'own' | 'current';
  /** how long containers of the `oci` runtime may take to exit when this process stops. If absent, they keep running */
  readonly podsEndWithinMs?: number;
  readonly dataDir: string;
  readonly nodeName?: string;
  readonly images?: ImageStoreOptions;
  readonly podCidr?: string;
  readonly clock: Clock;
  readonly log: Log;
}

interface ServedRuntime {
  readonly endpoint: string;
  readonly resume?: (pod: EarlierPod) => void;
  readonly limitations?: () => readonly string[];
  close(): Promise<void>;
}

const versionTimeoutMs = 5000;

/** Starts the runtime if it is an in-process one (`embedded` or `oci`). */
async function serveRuntime(options: RuntimeConnectionOptions): Promise<ServedRuntime> {
  const { runtimeEndpoint, nodeName, podNetwork, podsEndWithinMs: endsWithinMs, podCidr, clock, log } = options;
  const dataDir = resolve(options.dataDir);
  if (runtimeEndpoint === 'embedded') {
    return startEmbeddedRuntime({ dataDir: join(dataDir, 'runtime'), podCidr, clock, log });
  }
  if (runtimeEndpoint !== 'oci') return { endpoint: runtimeEndpoint, close: () => Promise.resolve() };
  // nodes with simulated containers do not load this module, which saves memory
  const { serveOciContainers } = await import('./oci-containers.ts');
  const realRange = podCidr === undefined ? undefined : halvesOf(podCidr)[0];
  const folder = join(dataDir, 'oci');
  return serveOciContainers({
    folder,
    images: { nodeName, ...options.images },
    podNetwork,
    podCidr: realRange,
    endsWithinMs,
    clock,
    log,
  });
}

async function connect(
  served: ServedRuntime,
  ownClient: boolean,
): Promise<{ cri: CriClient; name: string; version: string }> {
  const cri = createCriClient(served.endpoint, { ownClient });
  try {
    const { runtimeName, runtimeVersion } = await cri.call('Version', {}, { timeoutMs: versionTimeoutMs });
    return { cri, name: runtimeName, version: `${runtimeName}://${runtimeVersion.replace(/^v/, '')}` };
  } catch (error) {
    cri.close();
    await served.close();
    throw new Error(`cannot reach a CRI v1 runtime at ${served.endpoint}: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * Removes the simulator's pods that do not ask for simulation, so that they restart with real containers. They are left
 * over from a time when this node simulated all pods.
 */
async function removeFormerPods(cri: CriClient): Promise<void> {
  const { items } = await cri.call('ListPodSandbox', {});
  const former = items.filter(({ annotations }) => !asksForSimulation(annotations));
  await Promise.all(former.map(({ id }) => cri.call('RemovePodSandbox', { podSandboxId: id })));
}

/**
 * Connects to the runtime, and starts it first if it is an in-process one.
 * A runtime for real containers is combined with the simulator, which runs the pods that request simulation.
 */
export async function connectRuntime(options: RuntimeConnectionOptions): Promise<RuntimeConnection> {
  const { runtimeEndpoint, podCidr, clock, log } = options;
  const served = await serveRuntime(options);
  const { cri, name, version } = await connect(served, served.endpoint !== runtimeEndpoint);
  if (name === simulatedRuntimeName) {
    const close = async (): Promise<void> => {
      cri.close();
      await served.close();
    };
    const ofAll = { simulates: () => true, isSimulated: () => true, nameFor: () => name, limitations: () => [] };
    return { cri, version, ...ofAll, resume: served.resume, close };
  }
  const rangesOf = (cidr: string) =>
    runtimeEndpoint === 'oci' ? halvesOf(cidr) : ([cidr, halvesOf(cidr)[1]] as const);
  const dataDir = join(resolve(options.dataDir), 'runtime');
  const simulatedRange = podCidr === undefined ? undefined : rangesOf(podCidr)[1];
  const simulator = await startEmbeddedRuntime({ dataDir, podCidr: simulatedRange, clock, log });
  const part = {
    cri: createCriClient(simulator.endpoint, { ownClient: true }),
    has: (id: string) => simulator.has(id),
  };
  const joined = joinRuntimes(cri, part, rangesOf);
  await removeFormerPods(part.cri);
  return {
    cri: joined,
    version,
    simulates: ({ metadata }) => asksForSimulation(metadata?.annotations),
    isSimulated: part.has,
    resume: simulator.resume,
    nameFor: (id) => (part.has(id) ? simulatedRuntimeName : name),
    limitations: served.limitations ?? (() => []),
    async close() {
      joined.close();
      await simulator.close();
      await served.close();
    },
  };
}
