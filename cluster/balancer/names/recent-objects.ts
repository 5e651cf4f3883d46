import { systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { Waiters } from '../../../base/time/waiters.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { InformerFactory } from '../../../client/informer.ts';
import { endpointSlices, ingresses, services } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { NamedObjects } from './name-route.ts';

/** The informers stop after this time without a request, so the feature costs nothing while it is unused. */
const idleMs = 120_000;

/**
 * A cache of the cluster's Services and Ingresses. Its watches start with the first request, and stop two minutes after
 * the last one.
 */
export class RecentObjects {
  readonly #client: KubeClient;
  readonly #log: Log;
  #informers: InformerFactory | undefined;
  #isSynced = false;
  /** the requests that wait for the first lists. A shared promise would keep aborted requests in memory */
  readonly #requests = new Waiters();
  #cancelIdleTimer = (): void => {};

  constructor(client: KubeClient, log: Log) {
    this.#client = client;
    this.#log = log;
  }

  /** Rejects if no API server answers in time. */
  async get(signal: AbortSignal): Promise<NamedObjects> {
    this.#cancelIdleTimer();
    this.#cancelIdleTimer = systemClock.after(idleMs, () => void this.stop());
    const isFirst = this.#informers === undefined;
    const factory = (this.#informers ??= new InformerFactory(this.#client, { log: this.#log }));
    const known = { services: factory.informer(services), ingresses: factory.informer(ingresses) };
    if (isFirst) void this.#start(factory);
    if (!this.#isSynced) await this.#requests.wait(idleMs, systemClock, signal);
    if (!this.#isSynced) throw new Error('no API server answers');
    return { services: known.services.lister.list(), ingresses: known.ingresses.lister.list() };
  }

  async #start(factory: InformerFactory): Promise<void> {
    factory.start();
    await factory.synced().catch(() => {}); // rejects only after `stop`
    if (this.#informers !== factory) return;
    this.#isSynced = true;
    this.#requests.wakeAll();
  }

  /** Reads the objects directly from the API server, because the informers may lag behind. */
  async latest(signal: AbortSignal): Promise<NamedObjects> {
    const [found, rules] = await Promise.all([
      this.#client.resource(services).list({ signal }),
      this.#client.resource(ingresses).list({ signal }),
    ]);
    return { services: found.items, ingresses: rules.items };
  }

  async slicesOf(name: string, namespace: string): Promise<readonly EndpointSlice[]> {
    const labelSelector = `kubernetes.io/service-name=${name}`;
    return (await this.#client.resource(endpointSlices).list({ namespace, labelSelector })).items;
  }

  async stop(): Promise<void> {
    this.#cancelIdleTimer();
    const informers = this.#informers;
    this.#informers = undefined;
    this.#isSynced = false;
    this.#requests.wakeAll();
    await informers?.stop();
  }
}
