import type { Lease } from '../../../api/types/coordination-v1.ts';
import type { Node, NodeCondition } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { replaceLists } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { leases, nodes } from '../../../client/resources.ts';
import { keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';
import { reconciler } from '../reconciler.ts';
import { healthAfterHeartbeat, isEvicting, planTaints, readyStatus, heartbeatOf, silentConditions } from './plan.ts';
import type { Health } from './plan.ts';
import { unreadyPodsController } from './unready-pods.ts';
import { planEvictions, type ZoneBudget } from './zones.ts';

/** Marks nodes without heartbeats as Unknown and their pods as unready, and taints unhealthy nodes. */
export function nodeLifecycleController(context: ControllerContext): Controller {
  const monitor = new NodeMonitor(context);
  const marks = reconciler(context, {
    name: 'node-lifecycle',
    for: nodes,
    reconcile: (node, name) => monitor.mark(node, name),
  });
  const podMarks = unreadyPodsController(context);
  const rounds = periodicController(context, context.settings.nodeMonitorPeriodMs, async (signal) => {
    for (const node of await monitor.check(signal)) {
      marks.enqueue(keyOf(node));
      podMarks.enqueue(keyOf(node));
    }
  });
  return combinedController(marks, podMarks, rounds);
}

interface SilentNode {
  readonly node: Node;
  /** the node's new conditions */
  readonly conditions: readonly NodeCondition[];
  readonly silentMs: number;
}

class NodeMonitor {
  readonly #context: ControllerContext;
  readonly #nodes: Lister<Node>;
  readonly #leases: Lister<Lease>;
  readonly #nodeClient: ResourceClient<Node>;
  readonly #recorder: EventRecorder;
  readonly #health = new Map<string, Health>();
  #budgets: ReadonlyMap<string, ZoneBudget> = new Map();
  /** undefined until the first check */
  #mayEvict: ReadonlySet<string> | undefined;

  constructor(context: ControllerContext) {
    const { client, informers } = context;
    this.#context = context;
    this.#nodes = informers.informer(nodes).lister;
    this.#leases = informers.informer(leases, { namespace: 'kube-node-lease' }).lister;
    this.#nodeClient = client.resource(nodes);
    this.#recorder = context.recorder('node-controller');
    informers.informer(nodes).addHandlers({
      deleted: (node) => {
        this.#health.delete(keyOf(node));
        this.#recordEvent(node, 'RemovingNode', 'Removing Node', 'from');
      },
    });
  }

  /** Checks heartbeats, and decides which nodes' pods may be evicted. Returns the nodes that are not ready. */
  async check(signal: AbortSignal): Promise<Node[]> {
    const { clock, settings } = this.#context;
    const nowMs = clock.monotonicMs();
    const now = rfc3339(clock.nowMs());
    const silent: SilentNode[] = [];
    const checks = this.#nodes.list().map(async (node) => {
      const silentMs = nowMs - this.#updateHealth(node, nowMs).heardAtMs;
      const conditions = silentConditions(node, silentMs, settings.nodeMonitorGraceMs, now);
      if (!conditions || (await this.#mayHaveRenewed(keyOf(node)))) return node;
      silent.push({ node, conditions, silentMs });
      return { ...node, status: { ...node.status, conditions } };
    });
    const all = await Promise.all(checks);
    // Plan the evictions before writing the new conditions, so that each node gets all of its taints in one update.
    const plan = planEvictions({
      nodes: all,
      budgets: this.#budgets,
      allowed: this.#mayEvict ?? new Set(all.filter(isEvicting).map(keyOf)),
      nowMs,
      rate: settings.nodeEvictionRate,
    });
    this.#budgets = plan.budgets;
    this.#mayEvict = plan.mayEvict;
    for (const each of silent) {
      if (signal.aborted) return [];
      await this.#markSilent(each);
    }
    return all.filter((node) => readyStatus(node) !== 'True');
  }

  /** True if the server may have a renewal that our cache lacks. A lagging watch must not make a node look dead. */
  async #mayHaveRenewed(name: string): Promise<boolean> {
    const { client, log } = this.#context;
    const cached = this.#leases.get(name, 'kube-node-lease');
    try {
      const live = await ifFound(client.resource(leases).get(name, 'kube-node-lease'));
      return live !== undefined && live.spec?.renewTime !== cached?.spec?.renewTime;
    } catch (error) {
      log.warn({ node: name, error: messageOf(error) }, 'could not read the Lease of a silent node');
      return true;
    }
  }

  #updateHealth(node: Node, nowMs: number): Health {
    const name = node.metadata?.name ?? '';
    if (!this.#health.has(name)) this.#recordEvent(node, 'RegisteredNode', 'Registered Node', 'in');
    const lease = this.#leases.get(name, 'kube-node-lease');
    const health = healthAfterHeartbeat(this.#health.get(name), heartbeatOf(node, lease?.spec?.renewTime), nowMs);
    this.#health.set(name, health);
    return health;
  }

  #recordEvent(node: Node, reason: string, what: string, where: string): void {
    const name = node.metadata?.name ?? '';
    this.#recorder.event(nodes, node, 'Normal', reason, `Node ${name} event: ${what} ${name} ${where} Controller`);
  }

  async #markSilent({ node, conditions, silentMs }: SilentNode): Promise<void> {
    const name = node.metadata?.name ?? '';
    try {
      await replaceLists(this.#nodeClient, node, 'status', { conditions });
    } catch (error) {
      this.#context.log.warn(
        { node: name, error: messageOf(error) },
        'could not set the conditions of an unreachable node to Unknown; trying again in the next round',
      );
      return;
    }
    this.#context.log.info(
      { node: name, silentMs: Math.round(silentMs) },
      'node stopped sending heartbeats; set its conditions to Unknown',
    );
    this.#recorder.event(nodes, node, 'Normal', 'NodeNotReady', `Node ${name} status is now: NodeNotReady`);
  }

  async mark(node: Node, name: string): Promise<void> {
    const now = rfc3339(this.#context.clock.nowMs());
    // Until our first check, keep the taints that the previous leader set. Removing and adding them again would restart
    // the pods' `tolerationSeconds`.
    const taints = planTaints(node, this.#mayEvict?.has(name) ?? isEvicting(node), now);
    if (taints)
      await replaceLists(this.#nodeClient, node, 'spec', { taints }, ['/status/conditions', '/spec/unschedulable']);
  }
}
