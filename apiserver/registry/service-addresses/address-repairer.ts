import type { Service } from '../../../api/types/core-v1.ts';
import type { IPAddress } from '../../../api/types/networking-v1.ts';
import { service } from '../../../api/kinds/core/service.ts';
import { ipAddress } from '../../../api/kinds/networking/ip-address.ts';
import { StatusError } from '../../../api/meta/status.ts';
import { systemClock, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import type { EtcdClient, Guard } from '../../storage/etcd-client.ts';
import type { Storage } from '../../storage/storage.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';
import type { ResourceEntry } from '../resource-entry.ts';
import { addressOf } from './address-object.ts';
import { planRepairs, type AddressRepair } from './address-repair.ts';
import { nodePortKeys, nodePortsOf } from './node-ports.ts';

/** the interval between periodic checks, as in kube-apiserver */
const periodMs = 3 * 60_000;
/**
 * The delay between the deletion of an IPAddress and the next check. The delay batches deletions, most of which come
 * from deleted Services and need no repair.
 */
const deletionDelayMs = 1_000;

export interface AddressRepairerOptions {
  readonly client: EtcdClient;
  readonly storages: { readonly prefix: string; of(entry: ResourceEntry): Storage };
  /** a restore writes Services and their reservations separately, so nothing may be repaired meanwhile */
  readonly gate?: { newPass(): (write: () => Promise<void>) => Promise<void> };
  readonly clock?: Clock;
  readonly log: Log;
}

const objectsOf = (cache: WatchCache) => [...cache.range(cache.prefix)].map(({ object }) => object);
const guardOf = (cache: WatchCache, key: string): Guard => ({ key, modRevision: cache.get(key)?.modRevision ?? 0 });

/** False if the cache may lack a Service. Its reservations then look unused, but must stay. */
const hasAll = (services: WatchCache): boolean => services.ready && services.unreadable(services.prefix) === undefined;

/** Releases the node ports that no Service has, as after the forced deletion of an unreadable one. */
async function releaseNodePorts({ client, storages, log }: AddressRepairerOptions): Promise<void> {
  const services = storages.of(service).store.cache;
  const range = nodePortKeys(storages.prefix);
  const { kvs } = await client.range({ ...range, keysOnly: true, serializable: true });
  if (!hasAll(services)) return;
  const used = new Set((objectsOf(services) as Service[]).flatMap(nodePortsOf));
  const { revision } = services;
  for (const { key, modRevision } of kvs) {
    const port = Number(key.slice(range.key.length));
    if (used.has(port) || modRevision > revision) continue;
    const { succeeded } = await client.write({ guards: [{ key, modRevision }], operations: [{ delete: { key } }] });
    if (succeeded) log.warn({ port }, 'released a node port that no Service has');
  }
}

/**
 * Keeps IPAddress objects in sync with the Services' IPs, even if a user deletes an IPAddress, and releases unused node
 * ports. Runs in each API server.
 */
export function startAddressRepairer(options: AddressRepairerOptions): () => void {
  const { client, storages, gate, clock = systemClock, log } = options;
  const services = storages.of(service).store.cache;
  const addresses = storages.of(ipAddress).store.cache;
  let unsubscribe: (() => void) | undefined;
  let cancelCheck: (() => void) | undefined;

  /** Returns a function that makes the repair, unless the store differs from what the caches show now. */
  const prepare = ({ ip, service: owner }: AddressRepair): (() => Promise<void>) => {
    const key = `${addresses.prefix}${ip}`;
    const parent = (addresses.get(key)?.object as IPAddress | undefined)?.spec?.parentRef;
    const { namespace, name } = owner?.metadata ?? parent ?? {};
    const guards = [guardOf(addresses, key), guardOf(services, `${services.prefix}${namespace}/${name}`)];
    const operation = owner ? { put: { key, value: encodeForStore(addressOf(ip, owner)) } } : { delete: { key } };
    return async () => {
      if (!(await client.write({ guards, operations: [operation] })).succeeded) return;
      if (owner) log.warn({ ip, service: `${namespace}/${name}` }, 'reserved the address of a Service again');
      else log.warn({ ip }, 'released an address that no Service has');
    };
  };

  const check = async (): Promise<void> => {
    if (!services.ready || !addresses.ready) return checkSoon();
    unsubscribe ??= addresses.subscribe({
      event: ({ type }) => {
        if (type === 'DELETED') checkSoon();
      },
      reset: () => {
        unsubscribe = undefined;
        checkSoon();
      },
    });
    await (gate?.newPass()(repairAll) ?? repairAll());
  };
  const repairAll = async (): Promise<void> => {
    const all = [objectsOf(services) as Service[], objectsOf(addresses) as IPAddress[]] as const;
    const repairs = planRepairs(...all, clock.nowMs()).filter((each) => each.service !== undefined || hasAll(services));
    for (const repair of repairs.map(prepare)) await repair();
    await releaseNodePorts(options);
  };
  const checkSoon = (): void => void (cancelCheck ??= clock.after(deletionDelayMs, run));
  const run = (): void => {
    cancelCheck?.();
    cancelCheck = undefined;
    check().catch((error: unknown) => {
      if (error instanceof StatusError && error.code === 409) checkSoon(); // the gate is closed
      else log.warn({ err: error }, 'could not repair addresses; trying again later');
    });
  };

  const stopPeriod = clock.every(periodMs, run);
  checkSoon();
  return () => {
    stopPeriod();
    cancelCheck?.();
    unsubscribe?.();
  };
}
