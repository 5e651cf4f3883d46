import type { Node } from '../../api/types/core-v1.ts';
import { rfc3339Micro, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { isNotFound } from '../../client/api-errors.ts';
import type { InformerFactory } from '../../client/informer.ts';
import { leases, nodes } from '../../client/resources.ts';
import type { Informer, KubeClient } from '../../client/types.ts';
import { WorkQueue } from '../../client/work-queue.ts';
import { leaseDurationSeconds, leaseNamespace } from '../kubelet/node/node-agent.ts';
import { nodeObject, nodeStatus, nodeStatusPatch } from '../kubelet/node/node-object.ts';
import type { NodeInput } from '../kubelet/node/node-input.ts';

export interface FleetNodesOptions {
  readonly client: KubeClient;
  readonly factory: InformerFactory;
  readonly clock: Clock;
  readonly log: Log;
  readonly names: readonly string[];
  readonly works: (name: string) => boolean;
  readonly input: (name: string) => NodeInput;
  /** how often each node renews its Lease */
  readonly leaseMs: number;
}

const workers = 16;
/** The number of concurrent Lease renewals. It is high, because the store batches concurrent writes. */
const leaseWorkers = 64;
/** The nodes renew their Leases in this many batches, spread evenly over `leaseMs`. */
const slots = 20;

const readyOf = ({ status }: Node) => status?.conditions?.filter(({ type }) => type === 'Ready');
const portOf = ({ status }: Node): number => status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;

/** Keeps only the fields that show whether the node needs an update. */
const slimmed = (node: Node): Node => {
  const { name, uid, resourceVersion } = node.metadata ?? {};
  const { apiVersion, kind } = node;
  const daemonEndpoints = { kubeletEndpoint: { Port: portOf(node) } };
  const status = { conditions: readyOf(node), daemonEndpoints };
  return { apiVersion, kind, metadata: { name, uid, resourceVersion }, status };
};

/** Registers many simulated nodes, and keeps them Ready by renewing their Leases. */
export class FleetNodes {
  readonly #options: FleetNodesOptions;
  readonly #informer: Informer<Node>;
  readonly #queue: WorkQueue;
  readonly #leases: WorkQueue;
  readonly #names: ReadonlySet<string>;
  #slot = 0;
  #cancel: () => void = () => {};

  constructor(options: FleetNodesOptions) {
    const { factory, clock, log, names } = options;
    this.#options = options;
    this.#names = new Set(names);
    this.#informer = factory.informer(nodes, { transform: slimmed });
    const look = ({ metadata }: Node): void => this.look(metadata?.name ?? '');
    this.#informer.addHandlers({ added: look, updated: (_, node) => look(node), deleted: look });
    this.#queue = new WorkQueue({ name: 'nodes', workers, clock, log });
    this.#leases = new WorkQueue({ name: 'leases', workers: leaseWorkers, clock, log });
  }

  async start(): Promise<void> {
    const { clock, names, leaseMs } = this.#options;
    await this.#informer.synced();
    this.#queue.start((name) => this.#reconcile(name));
    this.#leases.start((name) => this.#renew(name));
    for (const name of names) this.look(name);
    this.#cancel = clock.every(leaseMs / slots, () => {
      for (let i = this.#slot; i < names.length; i += slots) this.#leases.add(names[i] ?? '');
      this.#slot = (this.#slot + 1) % slots;
    });
  }

  look(name: string): void {
    if (this.#names.has(name)) this.#queue.add(name);
  }

  async stop(): Promise<void> {
    this.#cancel();
    await Promise.all([this.#queue.stop(), this.#leases.stop()]);
  }

  async #reconcile(name: string): Promise<void> {
    const { client, works, input } = this.#options;
    if (!works(name)) return;
    const node = this.#informer.lister.get(name);
    if (node === undefined) {
      await client.resource(nodes).create(nodeObject(input(name)));
      this.#leases.add(name);
      return;
    }
    const current = input(name);
    if (readyOf(node)?.[0]?.status === 'True' && portOf(node) === (current.port ?? 0)) return;
    await client.resource(nodes).patch(name, 'strategic', nodeStatusPatch(nodeStatus(current)), '', 'status');
  }

  async #renew(name: string): Promise<void> {
    const { client, works, clock } = this.#options;
    const uid = this.#informer.lister.get(name)?.metadata?.uid;
    if (uid === undefined || !works(name)) return;
    const spec = { holderIdentity: name, leaseDurationSeconds, renewTime: rfc3339Micro(clock.nowMs()) };
    try {
      await client.resource(leases).patch(name, 'merge', { spec }, leaseNamespace);
    } catch (error) {
      if (!isNotFound(error)) throw error;
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }];
      const metadata = { name, namespace: leaseNamespace, ownerReferences };
      await client.resource(leases).create({ metadata, spec }, leaseNamespace);
    }
  }
}
