import type { Lease } from '../../../api/types/coordination-v1.ts';
import type { Node, NodeStatus } from '../../../api/types/core-v1.ts';
import { rfc3339Micro, sleep, type Clock } from '../../../base/clock.ts';
import { volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import type { Log } from '../../../base/log.ts';
import { backoffMs } from '../../../base/time/backoff-ms.ts';
import { ifFound, isConflict, isNotFound, messageOf } from '../../../client/api-errors.ts';
import { leases, nodes, resourcePath } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import {
  addressTexts,
  cidrsOf,
  isExtended,
  nodeAnnotations,
  nodeLabels,
  nodeObject,
  nodeStatus,
  nodeStatusPatch,
} from './node-object.ts';
import type { NodeInput } from './node-input.ts';

export interface NodeAgentOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  /** returns the current data from which the Node object is built */
  readonly input: () => NodeInput;
  /** called with the Node object as read from the API server */
  readonly observed: (node: Node) => void;
  /** how often to check the status. The status is written when it has changed, and at least every five minutes */
  readonly statusUpdateMs: number;
  readonly leaseMs: number;
}

export const leaseDurationSeconds = 40;
export const leaseNamespace = 'kube-node-lease';

/**
 * Returns the time until the clock is at a multiple of the period, but at least a quarter period. This makes all nodes
 * of a machine write at the same instant, so the store's members wake up only once for all these writes.
 */
function untilNext(periodMs: number, nowMs: number): number {
  const restMs = periodMs - (nowMs % periodMs);
  return restMs < periodMs / 4 ? restMs + periodMs : restMs;
}
const statusReportMs = 300_000;
const retryMsFirst = 200;
const retryMsMax = 7000;

const resourceTexts = (resources: NodeStatus['capacity'] = {}): string[] =>
  Object.entries(resources)
    .map(([name, amount]) => `${name}=${amount}`)
    .toSorted();

/** Returns the parts of a status that matter to other components, without the times of heartbeats. */
const comparableStatus = (status: NodeStatus | undefined): string =>
  JSON.stringify([
    // ignore extended resources in the capacity, because administrators set them
    resourceTexts(status?.capacity).filter((text) => !isExtended(text)),
    resourceTexts(status?.allocatable),
    addressTexts(status ?? {}),
    status?.daemonEndpoints,
    status?.nodeInfo,
    status?.images ?? [],
    status?.volumesInUse ?? [],
    status?.conditions
      ?.map(({ type, status: value, reason, message }) => [type, value, reason, message].join())
      .toSorted(),
  ]);

/** Registers the node, and reports to the API server that it is alive. */
export class NodeAgent {
  readonly #options: NodeAgentOptions;
  readonly #abort = new AbortController();
  #loops: Promise<unknown> = Promise.resolve();
  #node: Node | undefined;
  #lease: Lease | undefined;
  #reportedMs = -Infinity;

  constructor(options: NodeAgentOptions) {
    this.#options = options;
  }

  get node(): Node | undefined {
    return this.#node;
  }

  /**
   * Reads the node again, because other clients may have changed it. Keeps the last known state if the request fails.
   */
  async recheck(): Promise<void> {
    const { client, input } = this.#options;
    this.#node = await client
      .resource(nodes)
      .get(input().name)
      .catch(() => this.#node);
  }

  /** Resolves when the node is registered; retries until then. */
  async start(): Promise<void> {
    await this.#retry('could not register the node with the API server', retryMsMax, () => this.#register());
    if (this.#abort.signal.aborted) return;
    // the Lease must not depend on the first status, which a webhook may refuse. The loop tries it again
    const first = this.updateStatus().catch(() => {});
    this.#loops = Promise.all([
      this.#each(this.#options.leaseMs, () => this.#renewLease()),
      first.then(() => this.#each(this.#options.statusUpdateMs, () => this.updateStatus())),
    ]);
    await first;
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('the kubelet was stopped'));
    await this.#loops;
  }

  async #each(periodMs: number, action: () => Promise<void>): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await this.#retry("could not update the node's heartbeat", Math.min(periodMs, retryMsMax), action);
      await sleep(untilNext(periodMs, clock.nowMs()), clock, signal).catch(() => {});
    }
  }

  /** Repeats `action` with a back-off until it succeeds or the agent stops. Logs an error only when it changes. */
  async #retry(failure: string, delayMsMax: number, action: () => Promise<unknown>): Promise<void> {
    const { clock, log } = this.#options;
    const { signal } = this.#abort;
    let logged: string | undefined;
    for (let tries = 1; !signal.aborted; tries++) {
      try {
        await action();
        return;
      } catch (error) {
        const why = messageOf(error);
        if (why !== logged && !signal.aborted) log.warn({ error: why }, `${failure}; trying again`);
        logged = why;
        await sleep(backoffMs(tries, retryMsFirst, delayMsMax), clock, signal).catch(() => {});
      }
    }
  }

  /** Reads the node from an API server's cache, as Kubernetes' kubelet does. That avoids a read from the store. */
  async #current(name: string): Promise<Node> {
    const { client } = this.#options;
    try {
      return await client.request<Node>('GET', `${resourcePath(nodes, '', name)}?resourceVersion=0`);
    } catch (error) {
      if (!isNotFound(error)) throw error;
      return client.resource(nodes).get(name); // the cache may lack a very new node
    }
  }

  async #register(): Promise<Node> {
    const { client, log, observed } = this.#options;
    const input = this.#options.input();
    try {
      this.#node = await client.resource(nodes).create(nodeObject(input));
      log.info({ node: input.name }, 'registered the node');
    } catch (error) {
      // a policy or webhook may refuse the create even if the node exists
      this.#node = await ifFound(client.resource(nodes).get(input.name));
      if (this.#node === undefined) throw error;
      await this.#reconcileMetadata(input);
    }
    observed(this.#node);
    this.#reportedMs = -Infinity;
    return this.#node;
  }

  /**
   * Updates an existing node's labels and annotations, and sets its pod CIDR if it has none.
   * Keeps labels and annotations that others have set.
   */
  async #reconcileMetadata(input: NodeInput): Promise<void> {
    const labels = nodeLabels(input);
    const annotations = nodeAnnotations(input);
    const has = { ...this.#node?.metadata?.annotations, ...this.#node?.metadata?.labels };
    const wanted = Object.entries({ ...annotations, ...labels });
    const needsCidr = input.podCidr !== undefined && !this.#node?.spec?.podCIDR;
    if (!needsCidr && wanted.every(([key, value]) => has[key] === value)) return;
    const spec = needsCidr ? cidrsOf(input.podCidr) : undefined;
    const change = { metadata: { labels, annotations }, ...(spec ? { spec } : {}) };
    this.#node = await this.#options.client.resource(nodes).patch(input.name, 'strategic', change);
  }

  /** Writes the status if it has changed or the last write is too old. */
  async updateStatus(): Promise<void> {
    const { client, clock, observed } = this.#options;
    const input = this.#options.input();
    try {
      this.#node = await this.#current(input.name);
    } catch (error) {
      if (!isNotFound(error)) throw error;
      this.#node = await this.#register();
    }
    // DaemonSets and most charts select nodes by these labels
    const labels = {
      'kubernetes.io/os': input.machine.operatingSystem,
      'kubernetes.io/arch': input.machine.architecture,
    };
    if (Object.keys(labels).some((key) => this.#node?.metadata?.labels?.[key] === undefined))
      this.#node = await client.resource(nodes).patch(input.name, 'strategic', { metadata: { labels } }, '', 'status');
    // the volumes folder gets a new id after it was deleted. Publish that id, or new volumes could not be mounted
    if (input.volumesId !== undefined && input.volumesId !== this.#node.metadata?.annotations?.[volumesIdAnnotation]) {
      const annotations = nodeAnnotations(input);
      this.#node = await client.resource(nodes).patch(input.name, 'strategic', { metadata: { annotations } });
    }
    observed(this.#node);
    const status = nodeStatus(input, this.#node.status);
    // after our first report, a cloud provider may replace our addresses
    if (input.waitsForCloud && this.#reportedMs > -Infinity) status.addresses = this.#node.status?.addresses;
    const isStale = clock.monotonicMs() - this.#reportedMs >= statusReportMs;
    if (!isStale && comparableStatus(status) === comparableStatus(this.#node.status)) return;
    this.#node = await client
      .resource(nodes)
      .patch(input.name, 'strategic', nodeStatusPatch(status, this.#node.status), '', 'status');
    this.#reportedMs = clock.monotonicMs();
  }

  async #renewLease(): Promise<void> {
    const { client, clock } = this.#options;
    const { name } = this.#options.input();
    const resource = client.resource(leases);
    const renewTime = rfc3339Micro(clock.nowMs());
    const owner = this.#node?.metadata?.uid;
    const fresh: Lease = {
      metadata: {
        name,
        namespace: leaseNamespace,
        ...(owner ? { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid: owner }] } : {}),
      },
      spec: { holderIdentity: name, leaseDurationSeconds, renewTime },
    };
    try {
      this.#lease ??= await resource.get(name, leaseNamespace);
      const spec = { ...this.#lease.spec, holderIdentity: name, leaseDurationSeconds, renewTime };
      this.#lease = await resource.update({ ...this.#lease, spec });
    } catch (error) {
      this.#lease = undefined;
      if (isConflict(error)) {
        this.#lease = await resource.get(name, leaseNamespace);
        throw error;
      }
      if (!isNotFound(error)) throw error;
      this.#lease = await resource.create(fresh, leaseNamespace);
    }
  }
}
