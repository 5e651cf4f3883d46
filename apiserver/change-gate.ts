import { sleep, type Clock } from '../base/clock.ts';
import { seenVersionHeader } from '../api/extensions/seen-header.ts';
import { StatusError } from '../api/meta/status.ts';
import type { Storages } from './objects/storages.ts';
import type { ResourceCatalog } from './registry/catalog.ts';
import { isLongRunning } from './request/long-running.ts';
import type { NonResourceRoute } from './request/non-resource-route.ts';
import type { GatePass, RequestContext } from './request/request-context.ts';
import type { RequestInfo } from './request/request-info.ts';
import type { Stage } from './request/stage.ts';
import { Waiters } from '../base/time/waiters.ts';

/**
 * The endpoint that closes and opens the ChangeGate during the restore of a snapshot. Only administrators may use it.
 */
export const changeGatePath = '/kuorum/change-gate';

/** The gate opens by itself after this time, because the program that closed it may have died. */
const closedMsMax = 10_000;
/** How long closing the gate waits for writes that are in flight. */
const drainMsMax = 1_000;
/** How long watch clients get to process the restored state. The time is fixed, as we cannot see their progress. */
const watchersCatchUpMs = 20;
const cachesCatchUpMs = 5_000;

const changingVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);
/** The gate lets these API groups through, as their objects are never stored. Token requests and Leases pass too. */
const unstoredGroups: ReadonlySet<string> = new Set(['authentication.k8s.io', 'authorization.k8s.io']);

const changesObjects = (info: RequestInfo): boolean =>
  info.isResourceRequest &&
  changingVerbs.has(info.verb) &&
  !isLongRunning(info) &&
  info.subresource !== 'token' &&
  !(info.group === 'coordination.k8s.io' && info.resource === 'leases') &&
  !unstoredGroups.has(info.group);

const newRestoreConflict = (): StatusError =>
  new StatusError(409, 'Conflict', 'a snapshot is being restored; read the object again and retry');

/**
 * Refuses writes while a snapshot is restored. Kuorum's own clients are refused until they have seen the whole restore.
 * Otherwise a controller that has seen a restored ReplicaSet, but not its pods yet, would create more pods.
 *
 *     close            new writes get 409; single writes in flight may finish, but a deletecollection is aborted
 *     (the store is written)
 *     open(42)         all watches get their events and a bookmark with at least version 42; then writes pass again,
 *                      except from clients whose informers have not seen version 42 yet
 */
export class ChangeGate {
  readonly #storages: Storages;
  readonly #catalog: Pick<ResourceCatalog, 'catchUp'>;
  readonly #clock: Clock;
  #running = 0;
  readonly #drained = new Waiters();
  #isClosed = false;
  #closings = 0;
  #cancelOpening: () => void = () => {};
  #restoredVersion = 0;

  constructor(storages: Storages, catalog: Pick<ResourceCatalog, 'catchUp'>, clock: Clock) {
    this.#storages = storages;
    this.#catalog = catalog;
    this.#clock = clock;
  }

  readonly stage: Stage = async (ctx, next) => {
    if (!changesObjects(ctx.info)) return next();
    if (this.#isClosed) throw newRestoreConflict();
    if (this.#hasStaleView(ctx)) {
      // send bookmarks again: a watch that was reconnecting when the gate opened has missed its bookmark, and would
      // wait a minute for the next regular one
      for (const cache of this.#storages.caches()) cache.announceProgress();
      throw newRestoreConflict();
    }
    if (ctx.info.verb === 'deletecollection') ctx.gatePass = this.newPass();
    await this.#run(next);
  };

  /** Returns a pass for a series of writes that begins now. It is valid only if the gate is open and stays open. */
  newPass(): GatePass {
    const closings = this.#isClosed ? undefined : this.#closings;
    return (write) => (closings === this.#closings ? this.#run(write) : Promise.reject(newRestoreConflict()));
  }

  get routes(): readonly NonResourceRoute[] {
    const handle = async (ctx: RequestContext): Promise<void> => {
      const version = Number(ctx.query.get('resourceVersion') ?? 0);
      if (ctx.method === 'PUT') await this.close();
      else await this.open(version);
      ctx.reply.json(200, {});
    };
    return [{ path: changeGatePath, match: 'exact', methods: ['PUT', 'DELETE'], handle }];
  }

  /** Closes the gate. Resolves when no write is in flight, or after `drainMsMax`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#closings++;
    this.#cancelOpening();
    this.#cancelOpening = this.#clock.after(closedMsMax, () => (this.#isClosed = false));
    if (this.#running > 0) await this.#drained.wait(drainMsMax, this.#clock);
  }

  /**
   * Opens the gate, and resolves when writes are accepted again.
   * `version` is the resourceVersion of the last restored object, or 0 if nothing was written.
   */
  async open(version: number): Promise<void> {
    if (version > 0) {
      await this.#catalog.catchUp(); // creates the watch caches for restored CRDs
      const caches = [...this.#storages.caches()];
      await Promise.all(caches.map((cache) => cache.waitFor(version, cachesCatchUpMs)));
      for (const cache of caches) cache.announceProgress();
      await sleep(watchersCatchUpMs, this.#clock);
    }
    this.#restoredVersion = Math.max(this.#restoredVersion, version);
    this.#cancelOpening();
    this.#isClosed = false;
  }

  async #run(write: () => unknown): Promise<void> {
    this.#running++;
    try {
      await write();
    } finally {
      this.#running--;
      if (this.#running === 0) this.#drained.wakeAll();
    }
  }

  #hasStaleView({ headers }: RequestContext): boolean {
    const seen = headers[seenVersionHeader];
    return typeof seen === 'string' && Number(seen) < this.#restoredVersion;
  }
}
