import { serviceNameLabel } from '../../api/meta/annotations.ts';
import type { Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { Log } from '../../base/log.ts';
import { systemClock } from '../../base/clock.ts';
import { memoized } from '../../base/memoized.ts';
import { Waiters } from '../../base/time/waiters.ts';
import { InformerFactory } from '../../client/informer.ts';
import { endpointSlices, services } from '../../client/resources.ts';
import type { Informer, KubeClient } from '../../client/types.ts';
import { clusterIps, type NameSource } from './cluster-names.ts';

const byService = 'service';
const byAddress = 'address';
/** How long a query waits for the names to load. It is less than the 5 s after which resolvers retry. */
const readyWithinMs = 3000;

const sharedMax = 1000;
const parseOnce = memoized(sharedMax, (text: string): unknown => JSON.parse(text));

/**
 * Interns a value: equal values get the same object. That saves memory, because many Services have the same ports and
 * status.
 */
const shared = <T>(value: T): T => (value === undefined ? value : (parseOnce(JSON.stringify(value)) as T));

/**
 * Fields of Services that are dropped to save memory. They are needed neither for DNS nor for opening Service ports on
 * this machine.
 */
const unused: ReadonlySet<string> = new Set([
  'selector',
  'sessionAffinity',
  'sessionAffinityConfig',
  'internalTrafficPolicy',
  'ipFamilies',
  'ipFamilyPolicy',
]);

const smallService = ({ metadata, spec = {}, status }: Service): Service => {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata ?? {};
  const isSingle = spec.clusterIPs?.length === 1 && spec.clusterIPs[0] === spec.clusterIP;
  const kept = Object.entries(spec).filter(([key]) => !unused.has(key) && !(isSingle && key === 'clusterIPs'));
  return {
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { ...(Object.fromEntries(kept) as Service['spec']), ...(spec.ports && { ports: shared(spec.ports) }) },
    status: shared(status),
  };
};

const smallSlice = ({ metadata, addressType, ports, endpoints }: EndpointSlice): EndpointSlice => {
  const { name, namespace, uid, resourceVersion, labels = {} } = metadata ?? {};
  return {
    metadata: { name, namespace, uid, resourceVersion, labels: { [serviceNameLabel]: labels[serviceNameLabel] ?? '' } },
    addressType,
    ports: shared(ports),
    endpoints: (endpoints ?? []).map(({ addresses, hostname, conditions }) => ({
      addresses,
      ...(hostname !== undefined && { hostname }),
      ...(conditions?.ready === false && { conditions: { ready: false } }),
    })),
  };
};

/** The cluster's DNS names, kept up to date by watching Services and EndpointSlices. */
export class KnownNames implements NameSource {
  readonly #factory: InformerFactory;
  readonly services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  /** the queries that wait for `synced`. A callback on that promise would stay in memory during a whole API outage */
  readonly #queries = new Waiters();
  /** resolves when all names are loaded */
  readonly synced: Promise<void>;
  isSynced = false;
  revision = 1;

  constructor(client: KubeClient, log: Log) {
    this.#factory = new InformerFactory(client, { log });
    this.services = this.#factory.informer(services, { transform: smallService });
    this.services.addIndex(byAddress, (service) => clusterIps(service).filter((address) => address !== 'None'));
    this.#slices = this.#factory.informer(endpointSlices, { transform: smallSlice });
    this.#slices.addIndex(byService, ({ metadata }) => [
      `${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`,
    ]);
    this.#slices.addIndex(byAddress, ({ metadata, endpoints }) =>
      metadata?.labels?.[serviceNameLabel] ? (endpoints ?? []).flatMap(({ addresses }) => addresses) : [],
    );
    const changed = (): void => void this.revision++;
    const handlers = { added: changed, updated: changed, deleted: changed };
    this.services.addHandlers(handlers);
    this.#slices.addHandlers(handlers);
    this.#factory.start();
    this.synced = this.#factory.synced().then(() => void (this.isSynced = true));
    const wake = (): void => this.#queries.wakeAll();
    this.synced.then(wake, wake); // an early `stop()` rejects it, and not every caller awaits it
  }

  /** Resolves with false if the names are not loaded in time. */
  async ready(): Promise<boolean> {
    if (!this.isSynced) await this.#queries.wait(readyWithinMs, systemClock);
    return this.isSynced;
  }

  service(namespace: string, name: string): Service | undefined {
    return this.services.lister.get(name, namespace);
  }

  slicesOf(namespace: string, service: string): EndpointSlice[] {
    return this.#slices.lister.byIndex(byService, `${namespace}/${service}`);
  }

  hasServicesIn(namespace: string): boolean {
    return this.services.lister.list(namespace).length > 0;
  }

  serviceAt(address: string): Service | undefined {
    return this.services.lister.byIndex(byAddress, address)[0];
  }

  slicesAt(address: string): EndpointSlice[] {
    return this.#slices.lister.byIndex(byAddress, address);
  }

  async stop(): Promise<void> {
    await this.#factory.stop();
  }
}
