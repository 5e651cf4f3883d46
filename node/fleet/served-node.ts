import { containerNamed } from '../../api/pods/containers.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../base/clock.ts';
import { ifFound } from '../../client/api-errors.ts';
import { pods } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import type { CriClient } from '../cri/client.ts';
import { hasLabels } from '../cri/messages.ts';
import type { CriHandlers } from '../cri/service-methods.ts';
import { containerState, type PodSandboxStatus } from '../cri/types.ts';
import { podLabels, type ObservedContainer } from '../kubelet/plan/observed-pod.ts';
import type { ServedNode } from '../kubelet/server/kubelet-request.ts';
import type { LogFile } from '../kubelet/server/log-file.ts';
import { criLogLine, loggedLines } from '../simulator/container-log.ts';
import { unsupported } from '../simulator/unsupported.ts';
import { podNow, processOf } from './pod-at.ts';

export interface ServedNodeOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly nodeName: string;
  /** Returns the pod from the fleet's memory, or undefined if it is gone. */
  readonly keptPod: (namespace: string, name: string) => Pod | undefined;
}

interface FoundContainer {
  readonly pod: Pod;
  readonly container: ObservedContainer;
}

/**
 * Answers one request to the kubelet of a simulated node. The fleet keeps no specs of running pods, so this class
 * fetches them from the API server and holds them for this request only.
 */
class Answer {
  readonly #options: ServedNodeOptions;
  readonly #pods = new Map<string, Pod>();

  constructor(options: ServedNodeOptions) {
    this.#options = options;
  }

  async podNamed(namespace: string, name: string): Promise<Pod | undefined> {
    const { client, nodeName } = this.#options;
    const pod = await ifFound(client.resource(pods).get(name, namespace));
    if (pod?.spec?.nodeName !== nodeName) return undefined;
    this.#pods.set(pod.metadata?.uid ?? '', pod);
    return pod;
  }

  async list(): Promise<Pod[]> {
    const { client, nodeName } = this.#options;
    const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${nodeName}` });
    for (const pod of items) this.#pods.set(pod.metadata?.uid ?? '', pod);
    return items;
  }

  /** Returns the pod with the latest annotations, deletion timestamp and grace period. Undefined if it is gone. */
  #latest(pod: Pod): Pod | undefined {
    const { namespace = '', name = '', uid } = pod.metadata ?? {};
    const kept = this.#options.keptPod(namespace, name);
    if (kept?.metadata?.uid !== uid) return undefined;
    const { annotations, deletionTimestamp, deletionGracePeriodSeconds } = kept?.metadata ?? {};
    return { ...pod, metadata: { ...pod.metadata, annotations, deletionTimestamp, deletionGracePeriodSeconds } };
  }

  *#containers(): Generator<FoundContainer & { readonly sandbox: PodSandboxStatus | undefined }> {
    for (const known of this.#pods.values()) {
      const pod = this.#latest(known);
      if (pod === undefined) continue;
      const { containers, sandboxes } = podNow(pod, this.#options.clock.nowMs());
      for (const container of containers) yield { pod, container, sandbox: sandboxes[0] };
    }
  }

  #find(id: string): FoundContainer | undefined {
    for (const found of this.#containers()) if (found.container.id === id) return found;
    return undefined;
  }

  readonly #handlers: CriHandlers = {
    ContainerStatus: ({ containerId }) => {
      const found = this.#find(containerId);
      if (found === undefined) throw new Error(`container "${containerId}" was not found`);
      return { status: found.container };
    },
    ListPodSandbox: async ({ filter }) => {
      if (this.#pods.size === 0) await this.list();
      const items = [...this.#pods.values()].flatMap((known) => {
        const pod = this.#latest(known);
        const { uid = '', name = '', namespace = '' } = known.metadata ?? {};
        const labels = { [podLabels.uid]: uid, [podLabels.name]: name, [podLabels.namespace]: namespace };
        if (pod === undefined || !hasLabels(labels, filter?.labelSelector)) return [];
        return podNow(pod, this.#options.clock.nowMs()).sandboxes.map((sandbox) => ({ ...sandbox, labels }));
      });
      return { items };
    },
    ListContainers: async ({ filter }) => {
      if (this.#pods.size === 0) await this.list();
      const containers = [...this.#containers()]
        .filter(({ container }) => filter?.state === undefined || container.state === filter.state.state)
        .map(({ container, sandbox }) => ({ ...container, podSandboxId: sandbox?.id ?? '' }));
      return { containers };
    },
  };

  readonly cri = {
    call: async (method: keyof CriHandlers, request: unknown) => {
      const handler = this.#handlers[method] as ((request: unknown) => unknown) | undefined;
      if (handler === undefined) throw unsupported(method);
      return handler(request);
    },
  } as Pick<CriClient, 'call'>;

  /** Computes a container's log from its spec and from how long it has run. */
  async openLog(id: string): Promise<LogFile> {
    const opened = this.#find(id);
    if (opened === undefined) throw new Error(`container "${id}" was not found`);
    const { pod, container } = opened;
    const { name } = container.metadata;
    const definition = containerNamed(pod, name);
    const command = [...(definition?.command ?? []), ...(definition?.args ?? [])];
    const lines = definition ? loggedLines(processOf(pod, definition), command, definition.image ?? '') : [];
    const startedMs = Math.round(container.startedAt / 1e6);
    let untilMs = startedMs;
    const text = (): Buffer => {
      const now = this.#find(id)?.container;
      if (now?.state === containerState.running) untilMs = this.#options.clock.nowMs();
      else if (now !== undefined) untilMs = Math.round(now.finishedAt / 1e6);
      const printed = lines.filter(({ atMs }) => startedMs + atMs <= untilMs);
      return Buffer.from(
        printed.map((line) => criLogLine(rfc3339(startedMs + line.atMs), 'stdout', line.text)).join(''),
      );
    };
    return {
      read: async (into, offset, length, position) => ({
        bytesRead: text().copy(into, offset, position, position + length),
      }),
      stat: async () => ({ size: text().length, ino: 0 }),
      close: async () => {},
    };
  }
}

/** Returns the view of a simulated node that the kubelet's server needs. Create a new one for each request. */
export function servedNode(options: ServedNodeOptions): ServedNode {
  const answer = new Answer(options);
  return {
    nodeName: options.nodeName,
    cri: answer.cri,
    podNamed: (namespace, name) => answer.podNamed(namespace, name),
    pods: () => answer.list(),
    openLog: (id) => answer.openLog(id),
  };
}
