// To repeat one seed: KUORUM_SEED=17 node apiserver/registry/service-addresses/random-allocation.test.ts
import { deepStrictEqual, ok } from 'node:assert';
import t from 'tap';
import { service } from '../../../api/kinds/core/service.ts';
import { ipAddress } from '../../../api/kinds/networking/ip-address.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { StatusError } from '../../../api/meta/status.ts';
import { featuresOf } from '../../../api/schema/features.ts';
import type { Service, ServiceSpec } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { noAdmission } from '../../objects/admission-chain.ts';
import { changeObject } from '../../objects/change-object.ts';
import { createObject } from '../../objects/create-object.ts';
import { deleteObject } from '../../objects/delete-object.ts';
import type { ObjectServices, ObjectWrite } from '../../objects/object-write.ts';
import { Storages } from '../../objects/storages.ts';
import { CachedObject } from '../../storage/cached-object.ts';
import { prefixEnd, type EtcdClient } from '../../storage/etcd-client.ts';
import { SharedLeases } from '../../storage/shared-leases.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import { FlakyLink } from '../../testing/flaky-link.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { clusterIpsOf, isManaged } from './address-object.ts';
import { startAddressRepairer } from './address-repairer.ts';
import { nodePortsOf } from './node-ports.ts';
import { ServiceAddresses } from './service-addresses.ts';
import { ServiceRanges } from './service-ranges.ts';

const onlySeed = process.env['KUORUM_SEED'];
const seedCount = Number(process.env['KUORUM_SEEDS'] ?? 15);
const seeds = onlySeed ? [Number(onlySeed)] : Array.from({ length: seedCount }, (_, i) => i + 1);

const names = Array.from({ length: 10 }, (_, i) => `s${i}`);
const ips = [1, 2, 3, 4, 5, 6].map((last) => `10.96.0.${last}`);
const nodePorts = [30_000, 30_001, 30_002, 30_003];
const servicePrefix = '/registry/services/specs/default/';
const ipPrefix = '/registry/ipaddresses/';
const portPrefix = '/registry/servicenodeports/';
const repairPeriodMs = 180_000;

/** The store at one revision. `held` and `reserved` list cluster IPs and node ports. */
interface State {
  readonly held: readonly string[];
  readonly reserved: readonly string[];
  /** the IPAddresses that a user has created */
  readonly foreign: readonly string[];
}

/** A request that was told, between two revisions, that fewer than `needed` of the `values` are free. */
interface Refusal {
  readonly values: readonly string[];
  readonly needed: number;
  readonly from: number;
  readonly to: number;
}

/** Starts the parts of an API server that write Services and repair their reservations. */
function startServer(client: EtcdClient, clock: TestClock, random: Random): ObjectServices {
  // the caches' clock stands still, so that no wait times out
  const storages = new Storages(client, '/registry', new TestClock(), silentLog);
  const services = storages.of(service);
  const addresses = storages.of(ipAddress);
  for (const { store } of [services, addresses]) store.cache.start();
  startAddressRepairer({ client, storages, clock, log: silentLog });
  const serviceAddresses = new ServiceAddresses({
    client,
    random,
    services: services.store.cache,
    addresses: addresses.store.cache,
    catchUp: () => Promise.all([services.reader.catchUp(), addresses.reader.catchUp()]),
    prefix: storages.prefix,
    ranges: new ServiceRanges('10.96.0.0/29'),
    nodePorts: { first: 30_000, last: 30_003 },
  });
  return {
    clock,
    leases: new SharedLeases(client, clock),
    admission: noAdmission,
    allocators: { serviceAddresses },
    features: featuresOf({}),
    storageOf: (entry) => storages.of(entry),
  };
}

/** Two API servers on one store, and the clients that use them. */
class Run {
  readonly #etcd = new MemoryEtcd();
  readonly #store = this.#etcd.client();
  readonly #clock = new TestClock();
  readonly #random: Random;
  readonly #link: FlakyLink;
  readonly #servers: readonly ObjectServices[];
  readonly #refusals: Refusal[] = [];
  /** the revisions at which a user has deleted an IPAddress */
  readonly #deletions = new Set<number>();

  constructor(random: Random, link: FlakyLink) {
    this.#random = random;
    this.#link = link;
    this.#servers = [1, 2].map(() => startServer(link.wrap(this.#etcd.client()), this.#clock, random));
  }

  /** Lets four clients work at the same time. */
  async round(): Promise<void> {
    await this.#link.idle();
    const start = this.#etcd.revision;
    const work = async (): Promise<void> => {
      for (let i = 0; i < 5; i++) await (this.#random.below(4) > 0 ? this.#request() : this.#interfere(start));
    };
    const ended = Promise.all([work(), work(), work(), work()]).then(() => true);
    ok(await Promise.race([ended, this.#link.idle()]), 'every request ends');
  }

  async check(): Promise<void> {
    this.#link.losesResponses = false;
    await this.#link.idle();
    this.#clock.advance(repairPeriodMs);
    await this.#link.idle();
    const states: State[] = [{ held: [], reserved: [], foreign: [] }];
    for (let revision = 1; revision <= this.#etcd.revision; revision++) {
      const before = states[revision - 1]!;
      const { held, reserved } = (states[revision] = await this.#stateAt(revision));
      deepStrictEqual(held, [...new Set(held)], `two Services share a value at revision ${revision}: ${held.join()}`);
      const lost = held.filter((value) => before.reserved.includes(value) && !reserved.includes(value));
      ok(lost.length === 0 || this.#deletions.has(revision), `${lost.join()} is released while a Service has it`);
    }
    for (const { values, needed, from, to } of this.#refusals) {
      const taken = states.slice(from, to + 1).flatMap(({ held, reserved }) => [...held, ...reserved]);
      const free = values.filter((value) => !taken.includes(value));
      ok(free.length < needed, `refused, although ${free.join()} is free from revision ${from} to ${to}`);
    }
    const { held, reserved, foreign } = states.at(-1)!;
    deepStrictEqual(reserved.toSorted(), [...held, ...foreign].sort(), 'the repair leaves wrong reservations');
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  #spec(): ServiceSpec {
    const type = this.#pick(['ExternalName', 'ClusterIP', 'ClusterIP', 'NodePort', 'NodePort', 'LoadBalancer']);
    if (type === 'ExternalName') return { type, externalName: 'example.org' };
    const sometimes = (): boolean => this.#random.below(4) === 0;
    const ports = this.#pick([[80], [81], [80, 81]]).map((port) => ({
      name: `p${port}`,
      port,
      ...(type !== 'ClusterIP' && sometimes() && { nodePort: this.#pick(nodePorts) }),
    }));
    return {
      type,
      ports,
      ...(sometimes() && { clusterIP: this.#pick(ips) }),
      ...(type === 'LoadBalancer' && { externalTrafficPolicy: this.#pick(['Local', 'Cluster']) }),
    };
  }

  async #request(): Promise<void> {
    const services = this.#pick(this.#servers);
    const name = this.#pick(names);
    const write: ObjectWrite = {
      entry: service,
      services,
      storage: services.storageOf(service),
      namespace: 'default',
      name,
      subresource: '',
      user: undefined,
      fieldManager: 'test',
      dryRun: this.#random.below(8) === 0,
      bodyBytes: 0,
      warn: () => {},
    };
    const spec = this.#spec();
    const object = (): KubeObject => ({ apiVersion: 'v1', kind: 'Service', metadata: { name }, spec });
    const create = () => createObject(write, structuredClone(object()));
    const update = () => changeObject(write, ({ metadata }) => structuredClone({ ...object(), metadata }));
    const from = this.#etcd.revision;
    try {
      await this.#pick<() => Promise<unknown>>([create, create, update, update, () => deleteObject(write)])();
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      const refused = (values: readonly unknown[], needed = 1): void =>
        void this.#refusals.push({ values: values.map(String), needed, from, to: this.#etcd.revision });
      const portCount = (spec.ports?.length ?? 0) + (spec.externalTrafficPolicy === 'Local' ? 1 : 0);
      if (error.message.includes('serviceIP: range is full')) refused(ips);
      else if (error.message.includes('nodePort: range is full')) refused(nodePorts, portCount);
      else if (error.message.includes('IP is already allocated')) refused([spec.clusterIP]);
      else if (error.code >= 500 || error.reason === 'Conflict') throw error;
    }
  }

  /**
   * Changes the store behind the allocator's back, or starts a repair. A user deletes only IPAddresses from before
   * `start`, because a server cannot protect a Service that has no reservation and is not in its cache yet.
   */
  async #interfere(start: number): Promise<void> {
    await this.#link.delay(10);
    const name = this.#pick(ips);
    const key = ipPrefix + name;
    const kind = this.#pick(['create address', 'delete address', 'delete Service', 'repair']);
    if (kind === 'repair') this.#clock.advance(repairPeriodMs);
    else if (kind === 'delete Service') {
      await this.#store.write({ guards: [], operations: [{ delete: { key: servicePrefix + this.#pick(names) } }] });
    } else if (kind === 'create address') {
      const spec = { parentRef: { resource: 'gateways', name: 'edge' } };
      const value = encodeForStore({ kind: 'IPAddress', apiVersion: 'networking.k8s.io/v1', metadata: { name }, spec });
      await this.#store.write({ guards: [{ key, modRevision: 0 }], operations: [{ put: { key, value } }] });
    } else {
      for (const guard of (await this.#store.range({ key, revision: start })).kvs) {
        const { succeeded, revision } = await this.#store.write({ guards: [guard], operations: [{ delete: { key } }] });
        if (succeeded) this.#deletions.add(revision);
      }
    }
  }

  async #stateAt(revision: number): Promise<State> {
    const read = async (key: string) => (await this.#store.range({ key, rangeEnd: prefixEnd(key), revision })).kvs;
    const services = (await read(servicePrefix)).map((kv) => CachedObject.decode(kv).object as Service);
    const addresses = await read(ipPrefix);
    const valueOf = ({ key }: { key: string }): string => key.slice(key.lastIndexOf('/') + 1);
    return {
      held: services.flatMap((each) => [...clusterIpsOf(each), ...nodePortsOf(each).map(String)]),
      reserved: [...addresses, ...(await read(portPrefix))].map(valueOf),
      foreign: addresses.filter((kv) => !isManaged(CachedObject.decode(kv).object)).map(valueOf),
    };
  }
}

for (const seed of seeds) {
  void t.test(`two servers allocate each cluster IP and node port once (KUORUM_SEED=${seed})`, async (t) => {
    const random = seededRandom(seed);
    const link = new FlakyLink(random);
    // shorten the pause after a lost response
    t.capture(systemClock, 'after', (_delayMs: number, action: () => void) => {
      void link.delay(6).then(action);
      return () => {};
    });
    const run = new Run(random, link);
    for (let round = 0; round < 15; round++) await run.round();
    await t.resolves(run.check());
  });
}
