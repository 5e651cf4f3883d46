import { mainAndInit } from '../../api/pods/containers.ts';
import { expectServerName } from '../../base/net/server-name.ts';
import { decodeShape, type Decoded, type Shape } from '../../base/json-shape.ts';
import { messageOf } from '../../base/message-of.ts';
import { readAtMost } from '../../base/http/read-at-most.ts';
import { once } from 'node:events';
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { Pod } from '../../api/types/core-v1.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import type { ExtenderSettings } from './configuration/extender-settings.ts';
import type { NodeInfo, PodInfo } from './framework.ts';

/** The nodes that an extender accepts, and why it rejected the others. */
export interface ExtenderFilterResult {
  readonly nodes: readonly NodeInfo[];
  readonly failed: Readonly<Record<string, string>>;
}

/** The pods to evict on a node. */
export interface Victims {
  readonly pods: readonly Pod[];
  readonly violations: number;
}

function agentOf({ urlPrefix, tls }: ExtenderSettings): HttpAgent | HttpsAgent {
  if (!urlPrefix.startsWith('https:')) return new HttpAgent({ keepAlive: true });
  return new HttpsAgent({
    keepAlive: true,
    rejectUnauthorized: !tls?.insecure,
    ...(tls?.serverName !== undefined && expectServerName(tls.serverName)),
    ...(tls && { ca: tls.ca, cert: tls.cert, key: tls.key }),
  });
}

/** The response size limit. It is high, because an extender may return all Node objects of a large cluster. */
const answerBytesMax = 256 * 1024 * 1024;
const tooLong = (bytesMax: number): Error => new Error(`the answer of an extender is longer than ${bytesMax} bytes`);

const reasons = { '*': 'string' } as const;
const filterResult = {
  Nodes: { items: { '[]': { metadata: { name: 'string' } } } },
  NodeNames: { '[]': 'string' },
  FailedNodes: reasons,
  FailedAndUnresolvableNodes: reasons,
  Error: 'string',
} as const;
const priorityList = { '[]': { Host: 'string', Score: 'number' } } as const;
const preemptionResult = {
  NodeNameToMetaVictims: { '*': { Pods: { '[]': { UID: 'string' } }, NumPDBViolations: 'number' } },
} as const;
const bindingResult = { Error: 'string' } as const;

/** An HTTP client for a scheduler extender. It speaks kube-scheduler's extender protocol. */
export class Extender {
  readonly settings: ExtenderSettings;
  readonly #agent: HttpAgent | HttpsAgent;
  readonly #managed: ReadonlySet<string>;

  constructor(settings: ExtenderSettings) {
    this.settings = settings;
    this.#agent = agentOf(settings);
    this.#managed = new Set(settings.managedResources);
  }

  isFor({ spec }: Pod): boolean {
    if (this.#managed.size === 0) return true;
    return mainAndInit(spec).some(({ resources }) =>
      Object.keys({ ...resources?.requests, ...resources?.limits }).some((name) => this.#managed.has(name)),
    );
  }

  async filter({ pod }: PodInfo, nodes: readonly NodeInfo[]): Promise<ExtenderFilterResult> {
    if (this.settings.filterVerb === undefined) return { nodes, failed: {} };
    const result = await this.#ask(this.settings.filterVerb, { Pod: pod, ...this.#listOf(nodes) }, filterResult);
    if (result.Error) throw new Error(result.Error);
    const names = this.settings.nodeCacheCapable ? result.NodeNames : undefined;
    const left = names ?? (result.Nodes?.items ?? []).map(({ metadata }) => metadata?.name ?? '');
    const byName = new Map(nodes.map((node) => [node.name, node]));
    const kept = left.map((name) => {
      const node = byName.get(name);
      if (node) return node;
      const claim = `extender "${this.settings.urlPrefix}" claims a filtered node "${name}"`;
      throw new Error(`${claim} which is not found in the input node list`);
    });
    return { nodes: kept, failed: { ...result.FailedNodes, ...result.FailedAndUnresolvableNodes } };
  }

  /** Returns scores by node, already multiplied by the extender's weight. */
  async prioritize({ pod }: PodInfo, nodes: readonly NodeInfo[]): Promise<ReadonlyMap<string, number>> {
    const { prioritizeVerb, weight } = this.settings;
    if (prioritizeVerb === undefined) return new Map();
    const result = await this.#ask(prioritizeVerb, { Pod: pod, ...this.#listOf(nodes) }, priorityList);
    return new Map(result.map(({ Host = '', Score = 0 }) => [Host, Score * weight]));
  }

  /** Sends the preemption candidates to the extender, and returns the nodes and victims that it accepts. */
  async preempt(pod: Pod, plans: ReadonlyMap<string, Victims>, podsOn: (node: string) => readonly Pod[]) {
    const { preemptVerb = '', nodeCacheCapable } = this.settings;
    const shown = (podOf: (pod: Pod) => unknown): object =>
      Object.fromEntries(
        [...plans].map(([node, { pods, violations }]) => [
          node,
          { Pods: pods.map(podOf), NumPDBViolations: violations },
        ]),
      );
    const body = nodeCacheCapable
      ? { Pod: pod, NodeNameToMetaVictims: shown(({ metadata }) => ({ UID: metadata?.uid })) }
      : { Pod: pod, NodeNameToVictims: shown((each) => each) };
    const result = await this.#ask(preemptVerb, body, preemptionResult);
    const accepted = new Map<string, Victims>();
    for (const [node, { Pods = [], NumPDBViolations = 0 }] of Object.entries(result.NodeNameToMetaVictims ?? {})) {
      const uids = Pods.map(({ UID }) => UID);
      const victims = podsOn(node).filter(({ metadata }) => uids.includes(metadata?.uid));
      if (victims.length < uids.length) throw new Error(`an extender names a victim that is not on node ${node}`);
      if (victims.length > 0) accepted.set(node, { pods: victims, violations: NumPDBViolations });
    }
    return accepted;
  }

  async bind({ metadata }: Pod, node: string): Promise<void> {
    const { name: PodName, namespace: PodNamespace, uid: PodUID } = metadata ?? {};
    const body = { PodName, PodNamespace, PodUID, Node: node };
    const result = await this.#ask(this.settings.bindVerb ?? '', body, bindingResult);
    if (result.Error) throw new Error(result.Error);
  }

  close(): void {
    this.#agent.destroy();
  }

  #listOf(nodes: readonly NodeInfo[]): object {
    return this.settings.nodeCacheCapable
      ? { NodeNames: nodes.map(({ name }) => name) }
      : { Nodes: { metadata: {}, items: nodes.map(({ node }) => node) } };
  }

  async #ask<S extends Shape>(verb: string, body: object, shape: S): Promise<Decoded<S>> {
    const { urlPrefix, timeoutMs } = this.settings;
    const url = `${urlPrefix.replace(/\/+$/, '')}/${verb}`;
    const send = url.startsWith('https:') ? httpsRequest : httpRequest;
    const headers = { 'Content-Type': 'application/json' };
    const request = send(url, { method: 'POST', agent: this.#agent, headers, signal: timeoutSignal(timeoutMs) });
    request.end(JSON.stringify(body));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const answer = await readAtMost(response, answerBytesMax, tooLong);
    if (response.statusCode !== 200)
      throw new Error(`failed ${verb} with extender at URL ${url}, code ${response.statusCode}`);
    try {
      // Go's JSON decoder treats `NodeNames`, `nodeNames` and `nodenames` alike
      return decodeShape(JSON.parse(answer.toString()), shape, { ignoresCase: true });
    } catch (error) {
      throw new Error(`failed ${verb} with extender at URL ${url}: ${messageOf(error)}`, { cause: error });
    }
  }
}
