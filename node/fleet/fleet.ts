import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { simulatedRuntimeName, simulatedRuntimeVersion } from '../../api/extensions/simulated-runtime.ts';
import { InformerFactory } from '../../client/informer.ts';
import type { KubeClient } from '../../client/types.ts';
import type { KubeletServerSettings } from '../kubelet/server/kubelet-request.ts';
import { capacityOf } from '../kubelet/node/node-object.ts';
import { readMachine } from '../kubelet/node/machine.ts';
import { FleetNodes } from './fleet-nodes.ts';
import { FleetPods } from './fleet-pods.ts';
import { FleetServer } from './fleet-server.ts';
import { servedNode } from './served-node.ts';

export interface FleetOptions {
  readonly client: KubeClient;
  readonly nodes: readonly { readonly name: string; readonly podCidr: string }[];
  /** the addresses that all nodes share, one per IP family */
  readonly hostIps: readonly string[];
  readonly dataDir: string;
  readonly leaseMs: number;
  /** returns the names of the nodes that must behave as if they had crashed */
  readonly halted: () => ReadonlySet<string>;
  /** the settings of the kubelet API; absent if the nodes do not serve that API */
  readonly server?: Omit<KubeletServerSettings, 'port'>;
  readonly clock?: Clock;
  readonly log: Log;
}

export interface Fleet {
  /** must be called after the result of `halted` changes */
  look(): void;
  stop(): Promise<void>;
}

/**
 * Starts many nodes with simulated pods in one process, to test schedulers, controllers and dashboards with thousands
 * of nodes. Pods start, end, crash, log and stop as on other simulated nodes, but have no volumes.
 */
export async function startFleet(options: FleetOptions): Promise<Fleet> {
  const { client, log, dataDir, leaseMs, clock = systemClock } = options;
  const machine = await readMachine(dataDir);
  const cidrs = new Map(options.nodes.map(({ name, podCidr }) => [name, podCidr]));
  let halted = options.halted();
  const factory = new InformerFactory(client, { clock, log });
  const podCidrOf = (node: string): string | undefined => (halted.has(node) ? undefined : cidrs.get(node));
  const pods = new FleetPods({ client, factory, clock, log, podCidrOf, hostIps: options.hostIps });
  const server =
    options.server &&
    new FleetServer({
      ...options.server,
      client,
      clock,
      log,
      names: [...cidrs.keys()],
      nodeNamed: (nodeName) =>
        podCidrOf(nodeName) === undefined
          ? undefined
          : servedNode({ client, clock, nodeName, keptPod: (namespace, name) => pods.kept(namespace, name) }),
    });
  await server?.listen();
  const capacity = capacityOf(machine);
  const nodes = new FleetNodes({
    client,
    factory,
    clock,
    log,
    leaseMs,
    names: [...cidrs.keys()],
    works: (name) => !halted.has(name),
    input: (name) => ({
      name,
      ips: options.hostIps,
      port: server?.portOf(name),
      labels: {},
      podCidr: cidrs.get(name),
      volumesFolder: '',
      capacity,
      allocatable: capacity,
      pressures: new Set(),
      machine,
      runtimeVersion: `${simulatedRuntimeName}://${simulatedRuntimeVersion}`,
      images: [],
      notReady: undefined,
      nowMs: clock.nowMs(),
    }),
  });
  factory.start();
  const started = Promise.all([nodes.start(), pods.start()]).catch((error: unknown) => {
    log.debug({ error: String(error) }, 'stopped before the first list');
  });
  return {
    look() {
      const before = halted;
      halted = options.halted();
      for (const name of before) {
        if (halted.has(name)) continue;
        nodes.look(name);
        pods.wake(name);
      }
    },
    async stop() {
      await server?.close();
      await factory.stop();
      await started;
      await Promise.all([nodes.stop(), pods.stop()]);
    },
  };
}
