import { setImmediate } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { ipAddress } from '../../../api/kinds/networking/ip-address.ts';
import { service } from '../../../api/kinds/core/service.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { ChangeGate } from '../../change-gate.ts';
import { Storages } from '../../objects/storages.ts';
import type { Operation } from '../../storage/etcd-client.ts';
import { encodeForStore } from '../../storage/stored-json.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { addressOf } from './address-object.ts';
import { startAddressRepairer } from './address-repairer.ts';

const serviceKey = (id: number): string => `/registry/services/specs/default/s${id}`;
const keysOf = (id: number): [address: string, port: string] => [
  `/registry/ipaddresses/10.96.0.${id}`,
  `/registry/servicenodeports/3000${id}`,
];

/** Returns the operations that create a Service with its reservations. */
function created(id: number): Operation[] {
  const ip = `10.96.0.${id}`;
  const object = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name: `s${id}`, namespace: 'default', creationTimestamp: '1970-01-01T00:00:00Z' },
    spec: { clusterIPs: [ip], ports: [{ port: 80, nodePort: 30_000 + id }] },
  };
  const [address, port] = keysOf(id);
  return [
    { put: { key: serviceKey(id), value: encodeForStore(object) } },
    { put: { key: address, value: encodeForStore(addressOf(ip, object)) } },
    { put: { key: port, value: Buffer.from('{}') } },
  ];
}

/** Starts a repairer on a store with these writes. `repaired` runs a check, and returns the reservations. */
async function start(t: Test, ...writes: Operation[][]) {
  const client = new MemoryEtcd().client();
  const write = (operations: Operation[]) => client.write({ guards: [], operations });
  for (const operations of writes) await write(operations);
  const clock = new TestClock();
  const storages = new Storages(client, '/registry', clock, silentLog);
  t.teardown(() => storages.stop());
  const caches = [service, ipAddress].map((entry) => storages.of(entry).store.cache);
  for (const cache of caches) cache.start();
  await Promise.all(caches.map((cache) => cache.waitFor(0, Infinity)));
  clock.advance(3_600_000);
  const gate = new ChangeGate(storages, { catchUp: async () => {} }, systemClock);
  t.teardown(startAddressRepairer({ client, storages, gate, clock, log: silentLog }));
  const repaired = async (): Promise<string[]> => {
    await setImmediate();
    clock.advance(180_000);
    await setImmediate();
    const { kvs } = await client.range({ key: '/registry/ip', rangeEnd: '/registry/services' });
    return kvs.map(({ key }) => key);
  };
  return { write, repaired, gate };
}

void t.test('the first check waits for the caches, but not for the next period', async (t) => {
  const client = new MemoryEtcd().client();
  await client.write({ guards: [], operations: created(1).slice(0, 1) });
  const clock = new TestClock();
  const storages = new Storages(client, '/registry', clock, silentLog);
  t.teardown(() => storages.stop());
  t.teardown(startAddressRepairer({ client, storages, clock, log: silentLog }));
  clock.advance(5000);
  const caches = [service, ipAddress].map((entry) => storages.of(entry).store.cache);
  for (const cache of caches) cache.start();
  await Promise.all(caches.map((cache) => cache.waitFor(0, Infinity)));
  clock.advance(1000);
  await setImmediate();
  t.equal((await client.range({ key: keysOf(1)[0] })).kvs.length, 1);
});

void t.test('an unreadable Service keeps its reservations', async (t) => {
  const { repaired } = await start(t, created(1), [{ put: { key: serviceKey(1), value: Buffer.from('k8s:enc:') } }]);
  t.strictSame(await repaired(), keysOf(1));
});

void t.test('a Service that is removed from the store alone loses its reservations', async (t) => {
  const { write, repaired } = await start(t, created(1), created(2));
  await write([{ delete: { key: serviceKey(1) } }]);
  t.strictSame(await repaired(), keysOf(2));
});

void t.test('a node port that is newer than the cache of Services stays reserved', async (t) => {
  const { write, repaired } = await start(t);
  await write(created(1).slice(-1));
  t.strictSame(await repaired(), keysOf(1).slice(-1));
});

void t.test('nothing is repaired while a snapshot is restored', async (t) => {
  const { write, repaired, gate } = await start(t, created(1));
  await gate.close();
  await write([...keysOf(1).map((key) => ({ delete: { key } })), ...created(2).slice(1)]);
  await write(created(3));
  t.strictSame(await repaired(), [...keysOf(2), ...keysOf(3)].sort());
  await gate.open(0);
  t.strictSame(await repaired(), [keysOf(1)[0], ...keysOf(3)]);
});
