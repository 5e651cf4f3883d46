import { once } from 'node:events';
import { createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import t, { type Test } from 'tap';
import type { APIService } from '../../api/types/apiregistration-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { TestCa } from '../../testing/certificates.ts';
import { eventually } from '../../testing/eventually.ts';
import { Egress } from '../egress/egress.ts';
import type { InternalObjectStore } from '../objects/internal-object-store.ts';
import type { RequestContext } from '../request/request-context.ts';
import { parseRequestInfo } from '../request/request-info.ts';
import { EtcdError } from '../storage/etcd-client.ts';
import { Aggregator, type AggregatorOptions } from './aggregator.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

function startAggregator(
  services: AggregatorOptions['services'],
  store: Partial<InternalObjectStore>,
  clock = systemClock,
): Aggregator {
  const local: never[] = [];
  const aggregator = new Aggregator({
    services,
    endpointChanges: () => 0,
    store: store as InternalObjectStore,
    egress: new Egress(),
    remove: async () => {},
    identity: undefined,
    forwardsRedirects: false,
    local: () => local,
    isLocalKnown: async () => true,
    clock,
    log: silentLog,
  });
  aggregator.start();
  return aggregator;
}

/** Starts an aggregator with one extension API server. Store calls fail for `stuck.…` and hang for `slow.…`. */
async function start(t: Test, ...groups: string[]) {
  const server = createServer(await (await TestCa.make()).issue('CN=a'), (_, response) => void response.end('{}'));
  server.keepAliveTimeout = 600_000;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const objects = groups.map((group) => ({
    metadata: { name: `v1.${group}` },
    spec: { group, version: 'v1', insecureSkipTLSVerify: true, service: { namespace: 'a', name: 'a', port } },
  })) as APIService[];
  const services = { changes: 0, all: () => objects };
  const ended = new AbortController();
  const store: Partial<InternalObjectStore> = {
    list: async () => (groups.includes('stuck.example.com') ? Promise.reject(new Error('not filled yet')) : []),
    get: async () => ({ spec: { type: 'ExternalName', externalName: '127.0.0.1' } }),
    changeStatus: async (_group, _resource, _namespace, name) => {
      if (name === 'v1.stuck.example.com') throw new EtcdError('no-space', 'database space exceeded');
      if (name === 'v1.slow.example.com') await once(ended.signal, 'abort');
    },
  };
  const aggregator = startAggregator(services, store);
  t.teardown(() => aggregator.stop().finally(() => server.close().closeAllConnections()));
  t.teardown(() => ended.abort());
  return {
    aggregator,
    discovered: (): string[] => aggregator.discovered([]).map(({ group }) => group),
    connections: promisify(server.getConnections.bind(server)),
    deleteAll: (): void => {
      objects.length = 0;
      services.changes++;
    },
  };
}

void t.test('a request goes to the API that its decoded path names', async (t) => {
  const { aggregator } = await start(t, 'a.example.com');
  const remoteOf = (path: string): string | undefined =>
    aggregator.remoteFor({ info: parseRequestInfo('GET', path, new URLSearchParams()) } as RequestContext)?.name;
  for (const path of ['/apis/a.example.com/v1', '/apis/a%2Eexample.com/v1/things', '/apis/a.example.com%2Fv1/things'])
    t.equal(remoteOf(path), 'v1.a.example.com', path);
  t.equal(remoteOf('/apis//a.example.com/v1/things'), undefined, 'this path is authorized for the core group');
});

void t.test('a failure to maintain some APIServices does not hide the others', async (t) => {
  for (const other of ['stuck.example.com', 'slow.example.com']) {
    const { discovered } = await start(t, other, 'a.example.com');
    await eventually('an API is discovered', () => discovered().length > 0);
    t.strictSame(discovered(), ['a.example.com']);
  }
});

void t.test('deleted APIServices leave no connections behind', async (t) => {
  const { discovered, connections, deleteAll } = await start(t, 'a.example.com', 'b.example.com');
  await eventually('both APIs are discovered', () => discovered().length === 2);
  t.not(await connections(), 0);
  deleteAll();
  await eventually('all connections are closed', async () => (await connections()) === 0);
  t.strictSame(discovered(), []);
});

/** Runs an aggregator for 100 s of its clock against a server without TLS. Returns the statuses that it writes. */
async function writesWhileFailing(t: Test, afterWrite: (services: { changes: number }) => void): Promise<string[]> {
  const server = createPlainServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const service = { namespace: 'a', name: 'a', port: (server.address() as AddressInfo).port };
  const object = {
    metadata: { name: 'v1.a.example.com' },
    spec: { group: 'a.example.com', version: 'v1', insecureSkipTLSVerify: true, service },
    // another replica can reach the server, and always restores this status
    status: { conditions: [{ type: 'Available', status: 'True' }] },
  };
  const services = { changes: 0, all: () => [object as APIService] };
  const writes: string[] = [];
  const store: Partial<InternalObjectStore> = {
    list: async () => [],
    get: async (_, resource) =>
      resource === 'services' ? { spec: { type: 'ExternalName', externalName: '127.0.0.1' } } : object,
    changeStatus: async (_group, _resource, _namespace, _name, change) => {
      writes.push(JSON.stringify(change(object)['status']));
      afterWrite(services);
    },
  };
  const clock = new TestClock();
  const aggregator = startAggregator(services, store, clock);
  t.teardown(() => aggregator.stop().finally(() => server.close().closeAllConnections()));
  for (let round = 0; round < 200; round++) {
    // the aggregator has a timer only between two rounds
    while (clock.pendingTimers === 0) await sleep(1);
    clock.advance(500);
  }
  return writes;
}

void t.test('a replica that alone cannot reach a server reports that less and less often', async (t) => {
  const writes = await writesWhileFailing(t, (services) => services.changes++);
  t.ok(writes.length > 3 && writes.length < 10, `${writes.length} writes`);
  t.match(writes[0], /v1: error:.*SSL routines/, "the message lacks OpenSSL's thread ID");
});

void t.test('checks back off while their result cannot be written', async (t) => {
  const writes = await writesWhileFailing(t, () => {
    throw new EtcdError('no-space', 'database space exceeded');
  });
  t.ok(writes.length > 10 && writes.length < 20, `${writes.length} attempts`);
});
