import { parseGroupVersion } from '../../../api/schema/schema.ts';
import type { APIService } from '../../../api/types/apiregistration-v1.ts';
import type { Log } from '../../../base/log.ts';
import { isDeclined, messageOf } from '../../../client/api-errors.ts';
import { discoverResources, resourceId, type DiscoveredResource } from '../../../client/discovery.ts';
import { ResourceInformer } from '../../../client/informer.ts';
import { apiVersionOf } from '../../../client/resources.ts';
import type { Informer, InformerHandlers, KubeClient, KubeObject, ResourceRef } from '../../../client/types.ts';
import type { ControllerContext } from '../controller-context.ts';

/** Events are not watched, as in kube-controller-manager: they are numerous, short-lived and have no owners. */
const ignored = new Set(['events.v1.', 'events.v1.events.k8s.io']);
const neededVerbs = ['delete', 'list', 'watch'];
/**
 * The longest time that deletions wait for the first list of a kind, as in kube-controller-manager. The wait needs a
 * limit, because some lists never succeed.
 */
export const syncMsMax = 30_000;

export interface MonitorHandlers extends InformerHandlers<KubeObject> {
  /** called when the resource is no longer served in this version, so that no more events come */
  unwatched(): void;
}

interface Monitor {
  readonly informer: Informer<KubeObject>;
  readonly startedMs: number;
  isSynced: boolean;
  /** stops the informer; undefined if the informer is shared with other controllers */
  stop?(): Promise<void>;
}

/** Watches the metadata of all deletable resources, and adapts when resource types are added or removed. */
export class Monitors {
  readonly #context: ControllerContext;
  readonly #client: KubeClient;
  readonly #log: Log;
  readonly #handlersOf: (ref: ResourceRef) => MonitorHandlers;
  readonly #monitors = new Map<string, Monitor>();
  #refs = new Map<string, ResourceRef>();

  constructor(context: ControllerContext, handlersOf: (ref: ResourceRef) => MonitorHandlers) {
    this.#context = context;
    this.#client = context.client;
    this.#log = context.log;
    this.#handlersOf = handlersOf;
  }

  /** Returns the API resource for an owner reference's kind; undefined if the server does not currently serve it. */
  refOf(apiVersion: string, kind: string): ResourceRef | undefined {
    // Fall back to any version of the kind, because all versions serve the same objects.
    return (
      this.#refs.get(`${apiVersion}|${kind}`) ?? this.#refs.get(`${parseGroupVersion(apiVersion).group}/*|${kind}`)
    );
  }

  /** True once every monitor has completed its initial list. Before that, we may not know all dependents. */
  get isSynced(): boolean {
    return this.#monitors.size > 0 && [...this.#monitors.values()].every((monitor) => monitor.isSynced);
  }

  /** Like `isSynced`, but ignores a monitor whose initial list has not arrived within `syncMsMax`. */
  get isSettled(): boolean {
    const overdueMs = this.#context.clock.monotonicMs() - syncMsMax;
    const monitors = [...this.#monitors.values()];
    return monitors.length > 0 && monitors.every(({ isSynced, startedMs }) => isSynced || startedMs <= overdueMs);
  }

  unsynced(): string[] {
    return [...this.#monitors].filter(([, monitor]) => !monitor.isSynced).map(([id]) => id);
  }

  /** Discovers the server's resources, and starts and stops monitors accordingly. */
  async refresh(signal: AbortSignal): Promise<void> {
    const { resources, failures } = await discoverResources(this.#client, signal);
    const unavailable = await this.#unavailableApis(resources, signal);
    signal.throwIfAborted();
    const found = new Map<string, DiscoveredResource>();
    if (failures.length > 0) this.#log.debug({ failures }, 'could not discover some API groups');
    // The resources of a group version that did not answer may still exist.
    const mayExist = (ref: ResourceRef): boolean =>
      unavailable.has(apiVersionOf(ref)) || failures.some((each) => each.groupVersion === apiVersionOf(ref));
    // Drop the other entries, because a 404 from a version that is no longer served would look like a missing owner.
    this.#refs = new Map([...this.#refs].filter(([, ref]) => mayExist(ref)));
    for (const resource of resources) {
      this.#refs.set(`${apiVersionOf(resource)}|${resource.kind}`, resource);
      this.#refs.set(`${resource.group}/*|${resource.kind}`, resource);
      if (neededVerbs.every((verb) => resource.verbs.includes(verb))) found.set(resourceId(resource), resource);
    }
    // Replace the monitors in one step, so that two versions of a resource never report the same object.
    const stopping: Promise<void>[] = [];
    for (const [id, monitor] of this.#monitors) {
      if (found.has(id) || mayExist(monitor.informer.ref)) continue;
      this.#monitors.delete(id);
      if (!monitor.stop) continue;
      stopping.push(monitor.stop());
      this.#handlersOf(monitor.informer.ref).unwatched();
    }
    for (const [id, resource] of found) if (!ignored.has(id) && !this.#monitors.has(id)) this.#start(id, resource);
    await Promise.all(stopping);
  }

  /** Returns the watched group versions that discovery omits only because their extension API server is down. */
  async #unavailableApis(discovered: readonly ResourceRef[], signal: AbortSignal): Promise<Set<string>> {
    const watched = [...this.#monitors.values()].filter(({ isSynced }) => isSynced).map(({ informer }) => informer.ref);
    const omitted = new Set(watched.map(apiVersionOf)).difference(new Set(discovered.map(apiVersionOf)));
    for (const groupVersion of omitted) {
      const { group, version } = parseGroupVersion(groupVersion);
      const path = `/apis/apiregistration.k8s.io/v1/apiservices/${version}.${group}`;
      const found = await this.#client.request<APIService>('GET', path, undefined, signal).catch((error: unknown) => {
        if (!isDeclined(error)) throw error;
      });
      if (found?.spec?.service === undefined) omitted.delete(groupVersion);
    }
    return omitted;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#monitors.values()].map(async (monitor) => monitor.stop?.()));
  }

  #start(id: string, ref: ResourceRef): void {
    const { informers, clock } = this.#context;
    // If another controller already watches these objects, share its informer.
    const source = informers.has(ref) ? { informer: informers.informer<KubeObject>(ref) } : this.#own(ref);
    const monitor = { ...source, startedMs: clock.monotonicMs(), isSynced: false };
    this.#monitors.set(id, monitor);
    void this.#noteSynced(id, monitor);
    monitor.informer.addHandlers(this.#handlersOf(ref));
  }

  async #noteSynced(id: string, monitor: Monitor): Promise<void> {
    try {
      await monitor.informer.synced();
      monitor.isSynced = true;
    } catch (error) {
      this.#log.debug(
        { resource: id, error: messageOf(error) },
        'a monitor stopped before its first list was complete',
      );
    }
  }

  #own(ref: ResourceRef): Pick<Monitor, 'informer' | 'stop'> {
    const { clock, random, log } = this.#context;
    const resource = this.#client.resource<KubeObject>(ref, { metadataOnly: true });
    const informer = new ResourceInformer<KubeObject>(
      resource,
      { metadataOnly: true, transform: metadataOf(ref) },
      { clock, random, log },
    );
    informer.start();
    return { informer, stop: () => informer.stop() };
  }
}

/** Reduces objects to the metadata that the graph needs, because some servers return whole objects. */
const metadataOf =
  (ref: ResourceRef) =>
  ({ metadata }: KubeObject): KubeObject => ({
    apiVersion: apiVersionOf(ref),
    kind: ref.kind,
    metadata: { ...metadata, annotations: undefined, labels: undefined },
  });
