import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { nodes } from '../../../client/resources.ts';
import { startTestServer, testLog } from '../../../testing/api-server.ts';
import { eventually } from '../../../testing/eventually.ts';
import { NodeAgent } from './node-agent.ts';

const internal = (address: string) => ({ type: 'InternalIP', address });
const external = { type: 'ExternalIP', address: '192.0.2.1' };
const ips = ['10.95.0.2', 'fd00::2'];
const cases = [
  { name: 'added', waitsForCloud: false, given: [external, ...ips.map(internal)] },
  { name: 'replaced', waitsForCloud: true, given: [internal('10.1.0.7'), internal('10.2.0.7')] },
];

void t.test("a cloud provider's addresses stay, and cause no status updates", async (t) => {
  const server = await startTestServer();
  t.teardown(server.stop);
  const client = await server.kubeClient();
  for (const { name, waitsForCloud, given } of cases) {
    const versions = { machineId: '', bootId: '', kernelVersion: '', osImage: '' };
    const machine = { ...versions, operatingSystem: 'linux', architecture: 'amd64' };
    const input = {
      name,
      waitsForCloud,
      ips,
      machine,
      runtimeVersion: '',
      port: 10_250,
      images: [],
      pressures: new Set(),
      nowMs: 0,
    };
    const periods = { statusUpdateMs: 10_000, leaseMs: 10_000 };
    const agent = new NodeAgent({
      ...periods,
      client,
      clock: systemClock,
      log: testLog,
      input: () => input as never,
      observed() {},
    });
    await agent.updateStatus();
    const addresses = [...given, { type: 'Hostname', address: name }];
    const patched = await client.resource(nodes).patch(name, 'merge', { status: { addresses } }, '', 'status');
    await client.resource(nodes).list(); // a list waits until the server's cache is current
    input.nowMs += 10_000;
    await agent.updateStatus();
    t.strictSame(await client.resource(nodes).get(name), patched, name);
  }
});

void t.test('while the API server is away, heartbeats back off and log each error once', async (t) => {
  const clock = new TestClock();
  const warnings: string[] = [];
  let isAway = false;
  let requests = 0;
  const answer = async (): Promise<object> => {
    requests++;
    if (isAway) throw new Error('connection refused');
    return {};
  };
  const agent = new NodeAgent({
    statusUpdateMs: 10_000,
    leaseMs: 10_000,
    client: {
      request: answer,
      resource: () => ({ create: answer, get: answer, update: answer, patch: answer }),
    } as never,
    clock,
    log: { info() {}, warn: ({ error }: { error: string }) => warnings.push(error) } as never,
    input: () =>
      ({ name: 'n', ips, machine: {}, runtimeVersion: '', images: [], pressures: new Set(), nowMs: 0 }) as never,
    observed() {},
  });
  t.teardown(() => agent.stop());
  await agent.start();
  const requestsIn = async (seconds: number): Promise<number> => {
    requests = 0;
    for (let i = 0; i < seconds; i++) {
      await new Promise(setImmediate);
      clock.advance(1000);
    }
    return requests;
  };
  for (const outage of [1, 2]) {
    await requestsIn(20);
    isAway = true;
    await requestsIn(30);
    t.equal(await requestsIn(70), 20, 'the lease and the status are each tried once in 7 s');
    t.equal(warnings.length, 2 * outage);
    isAway = false;
  }
});

void t.test('a kubelet whose first status is refused still renews its Lease', async (t) => {
  let renewals = 0;
  const answer = async (): Promise<object> => ({});
  const update = async (): Promise<object> => (renewals++, {});
  const patch = () => Promise.reject(new Error('denied'));
  const agent = new NodeAgent({
    statusUpdateMs: 10_000,
    leaseMs: 10_000,
    client: { request: answer, resource: () => ({ create: answer, get: answer, update, patch }) } as never,
    clock: new TestClock(),
    log: silentLog,
    input: () =>
      ({ name: 'n', ips, machine: {}, runtimeVersion: '', images: [], pressures: new Set(), nowMs: 0 }) as never,
    observed() {},
  });
  t.teardown(() => agent.stop());
  void agent.start();
  await t.resolves(eventually('a renewal', () => renewals > 0));
});
