import { linkedAbort } from '../../../base/abort.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { MessageQueue } from '../../../wire/grpc/frames/message-queue.ts';
import type { CriClient } from '../../cri/client.ts';
import type { ContainerEvent, CriMethodName, CriMethods } from '../../cri/types.ts';
import type { StringMap } from '../../cri/metadata-types.ts';
import { asksForSimulation } from '../../simulator/simulated-process.ts';

/** The simulator, when it runs alongside a runtime for real containers. */
export interface SimulatorPart {
  readonly cri: CriClient;
  /** returns true if the simulator has a sandbox or container with this id */
  has(id: string): boolean;
}

type ConfigUpdate = CriMethods['UpdateRuntimeConfig'][0];

/** The fields of a request that decide which runtime handles it. */
interface Target {
  readonly podSandboxId?: string;
  readonly containerId?: string;
  readonly config?: { readonly annotations?: StringMap };
  readonly sandboxConfig?: { readonly annotations?: StringMap };
  readonly image?: { readonly annotations?: StringMap };
}

/** The list methods whose results from both runtimes are merged, each with the response field that holds the list. */
const listFields: Partial<Record<CriMethodName, string>> = {
  ListPodSandbox: 'items',
  ListContainers: 'containers',
  ListContainerStats: 'stats',
  ListPodSandboxStats: 'stats',
};

const unlessUnimplemented = (error: unknown): undefined => {
  if (error instanceof GrpcError && error.code === grpcCode.unimplemented) return undefined;
  throw error;
};

function isForSimulator(request: Target, simulator: SimulatorPart): boolean {
  const id = request.podSandboxId ?? request.containerId;
  if (id !== undefined) return simulator.has(id);
  const { config, sandboxConfig, image } = request;
  return asksForSimulation((sandboxConfig ?? config ?? image)?.annotations);
}

/** Merges both runtimes' events. Ends when either stream ends, so that the caller reconnects to a restarted runtime. */
async function* eventsOfBoth(parts: readonly CriClient[], signal: AbortSignal): AsyncGenerator<ContainerEvent> {
  const queue = new MessageQueue<ContainerEvent>();
  const { controller: ending, unlink } = linkedAbort([signal]);
  const readings = parts.map(async (cri) => {
    for await (const event of cri.events(ending.signal)) queue.push(event, 0);
  });
  const first = Promise.race(readings).finally(() => queue.end());
  first.catch(() => {}); // avoids an unhandled rejection; `await first` below throws the error
  try {
    yield* queue;
    await first;
  } finally {
    ending.abort();
    unlink();
    await Promise.allSettled(readings);
  }
}

const updateFor = (podCidr: string): ConfigUpdate => ({ runtimeConfig: { networkConfig: { podCidr } } });

/**
 * Returns one CRI client for both a real container runtime and the simulator. The simulator runs the pods whose sandbox
 * has an annotation that requests simulation. The real runtime handles all node-level calls. `rangesOf` divides the
 * node's pod addresses between the two.
 */
export function joinRuntimes(
  real: CriClient,
  simulator: SimulatorPart,
  rangesOf: (podCidr: string) => readonly [real: string, simulated: string],
): CriClient {
  async function call<M extends CriMethodName>(
    method: M,
    request: CriMethods[M][0],
    options?: { timeoutMs?: number },
  ): Promise<CriMethods[M][1]> {
    const field = listFields[method];
    if (field !== undefined) {
      const [mine, others] = await Promise.all([
        real.call(method, request, options),
        simulator.cri.call(method, request, options).catch(unlessUnimplemented),
      ]);
      const listOf = (answer: object | undefined): unknown[] =>
        (answer as Record<string, unknown[]> | undefined)?.[field] ?? [];
      return { ...mine, [field]: [...listOf(mine), ...listOf(others)] };
    }
    if (method === 'UpdateRuntimeConfig') {
      const [own, simulated] = rangesOf((request as ConfigUpdate).runtimeConfig?.networkConfig?.podCidr ?? '');
      await simulator.cri.call('UpdateRuntimeConfig', updateFor(simulated), options);
      return real.call('UpdateRuntimeConfig', updateFor(own), options);
    }
    return (isForSimulator(request as Target, simulator) ? simulator.cri : real).call(method, request, options);
  }
  return {
    endpoint: real.endpoint,
    call,
    events: (signal) => eventsOfBoth([real, simulator.cri], signal),
    close() {
      real.close();
      simulator.cri.close();
    },
  };
}
