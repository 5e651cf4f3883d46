import { discoverResources, isGroupIncomplete, resourceId } from '../../../client/discovery.ts';
import { ResourceInformer } from '../../../client/informer.ts';
import type { Informer, KubeObject, ResourceRef } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';

/** the minimum interval between API discoveries while a quota names an unknown resource */
export const refreshMsMin = 10_000;
/** how long to wait for an informer's initial list. The wait is short because it blocks a worker */
const firstListMsMax = 2_000;

interface Watched {
  readonly informer: Informer<KubeObject>;
  /** resolves after the first list or a timeout; all callers share this one timeout */
  readonly listed: Promise<void>;
  isListed: boolean;
  readonly stop?: () => Promise<void>;
}

/**
 * Watches the metadata of resources that quotas count. A resource's watch starts when a quota first names it, so other
 * resources cost nothing.
 */
export class CountedResources {
  readonly #context: ControllerContext;
  readonly #deleted: (group: string, resource: string, object: KubeObject) => void;
  readonly #informers = new Map<string, Watched>();
  readonly #pruner: Controller;
  #known: Promise<ReadonlyMap<string, ResourceRef>> | undefined;
  #askedMs = -Infinity;
  #stopped = false;

  constructor(context: ControllerContext, deleted: (group: string, resource: string, object: KubeObject) => void) {
    this.#context = context;
    this.#deleted = deleted;
    this.#pruner = periodicController(context, context.settings.discoveryPeriodMs, (signal) => this.#prune(signal));
  }

  /**
   * Waits for the informer's initial list, then returns the resource's objects in the namespace. Returns undefined if
   * the server does not currently serve the resource. Rejects if the cache is not up to date.
   */
  async list(group: string, resource: string, namespace: string): Promise<readonly KubeObject[] | undefined> {
    const watched = await this.#watched(group, resource);
    if (watched === undefined) return undefined;
    await watched.listed;
    if (!watched.isListed) throw new Error('the initial list has not arrived yet');
    if (!watched.informer.isWatching) throw new Error('the watch is interrupted');
    return watched.informer.lister.list(namespace);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#pruner.stop();
    await Promise.all([...this.#informers.values()].map(async ({ stop }) => stop?.()));
  }

  /** Stops our informers of versions that are no longer served. The next `list` looks the resource up again. */
  async #prune(signal: AbortSignal): Promise<void> {
    const own = [...this.#informers].filter(([, { stop }]) => stop);
    if (own.length === 0) return;
    const discovery = await discoverResources(this.#context.client, signal);
    for (const [id, watched] of own) {
      const { ref } = watched.informer;
      const isServed = discovery.resources.some((served) => resourceId(served) === resourceId(ref));
      if (isServed || isGroupIncomplete(discovery, ref.group)) continue;
      this.#informers.delete(id);
      this.#known = undefined;
      this.#askedMs = -Infinity;
      await watched.stop?.();
    }
  }

  async #watched(group: string, resource: string): Promise<Watched | undefined> {
    const id = `${resource}.${group}`;
    const existing = this.#informers.get(id);
    if (existing !== undefined) return existing;
    const ref = await this.#refOf(id);
    if (ref === undefined || !ref.namespaced || this.#stopped) return undefined;
    const started = this.#informers.get(id) ?? this.#start(ref);
    if (!this.#informers.has(id)) {
      this.#informers.set(id, started);
      started.informer.addHandlers({ deleted: (object) => this.#deleted(group, resource, object) });
    }
    return started;
  }

  #start(ref: ResourceRef): Watched {
    const { client, informers, clock, random, log } = this.#context;
    // Another controller already watches these objects, so share its informer.
    if (informers.has(ref)) return this.#waitedFor(informers.informer<KubeObject>(ref));
    const options = { metadataOnly: true, transform: metadataOf };
    const informer = new ResourceInformer<KubeObject>(client.resource<KubeObject>(ref, options), options, {
      clock,
      random,
      log,
    });
    informer.start();
    this.#pruner.start();
    return this.#waitedFor(informer, () => informer.stop());
  }

  #waitedFor(informer: Informer<KubeObject>, stop?: () => Promise<void>): Watched {
    const late = new Promise<void>((resolve) => this.#context.clock.after(firstListMsMax, resolve));
    const synced = informer.synced().then(
      () => void (watched.isListed = true),
      () => {}, // the informer was stopped
    );
    const watched: Watched = { informer, listed: Promise.race([synced, late]), isListed: false, ...(stop && { stop }) };
    return watched;
  }

  async #refOf(id: string): Promise<ResourceRef | undefined> {
    const known = this.#known;
    const found = (await known?.catch(() => undefined))?.get(id);
    if (found === undefined && known !== this.#known) return this.#refOf(id); // another caller has started a discovery
    const nowMs = this.#context.clock.monotonicMs();
    if (found !== undefined || nowMs - this.#askedMs < refreshMsMin) return found;
    this.#askedMs = nowMs;
    this.#known = discoverResources(this.#context.client).then(
      ({ resources }) => new Map(resources.map((ref) => [`${ref.resource}.${ref.group}`, ref])),
    );
    return (await this.#known).get(id);
  }
}

const metadataOf = ({ apiVersion, kind, metadata }: KubeObject): KubeObject => ({
  apiVersion,
  kind,
  metadata: { ...metadata, annotations: undefined, labels: undefined },
});
