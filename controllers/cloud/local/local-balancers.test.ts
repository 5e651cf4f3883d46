import t from 'tap';
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import { portId, type HostPort } from '../../../node/ports/plan-host-ports.ts';
import { providerChecks } from '../provider-conformance.ts';
import { balancerAddress, nodeAddress } from './addresses.ts';
import { localProvider } from './local-provider.ts';
import { nextPorts } from './open-ports.ts';

const service = (name: string, ports: ServicePort[], ip?: string): Service => ({
  metadata: { name, namespace: 'shop' },
  spec: { type: 'LoadBalancer', clusterIP: '10.96.0.7', ports },
  status: { loadBalancer: ip === undefined ? {} : { ingress: [{ ip }] } },
});

/** Fakes the cluster's balancer process, which opens ports on this machine. It refuses the ports in `taken`. */
function fakeBalancer(taken: readonly string[] = [], code = 'EACCES') {
  const open = new Map<string, readonly HostPort[]>();
  const refusals: Error[] = [];
  let lose = (): void => {};
  const openPorts = (onLost: () => void) => {
    lose = onLost;
    return {
      ask: (ports: readonly HostPort[], owner: string) => {
        const refusal = refusals.shift();
        if (refusal !== undefined) return Promise.reject(refusal);
        const refused = ports
          .filter((port) => code === 'EACCES' || port.address === undefined)
          .map(portId)
          .filter((id) => taken.includes(id));
        open.set(
          owner,
          ports.filter((port) => !refused.includes(portId(port))),
        );
        return Promise.resolve(Object.fromEntries(refused.map((id) => [id, code])));
      },
      close: () => {},
    };
  };
  const listening = (): string[] =>
    [...open.values()].flat().map((port) => `${port.address ?? 'localhost'}:${portId(port)}`);
  const restart = (...failures: Error[]): void => {
    open.clear();
    refusals.push(...failures);
    lose();
  };
  return { openPorts, listening, restart };
}

function start(balancer: ReturnType<typeof fakeBalancer>, known: readonly Service[] = []) {
  const warnings: string[] = [];
  const provider = localProvider({
    clusterName: 'test',
    log: silentLog,
    apiPort: 6443,
    services: () => known,
    warn: (_service, reason, message) => warnings.push(`${reason}: ${message}`),
    openPorts: balancer.openPorts,
  });
  t.teardown(() => provider.stop?.());
  return { provider, balancers: provider.loadBalancers!, warnings };
}

void t.test('balancerAddress gives each Service its own address, and shares addresses once all are taken', (t) => {
  const first = service('first', [{ port: 80 }], '127.25.43.51');
  const addressOf = (wanted: Service, all: Service[]): string => balancerAddress(wanted, all, new Map(), 6443);
  t.equal(addressOf(first, [first]), '127.25.43.51');
  t.equal(addressOf(service('second', [{ port: 80 }]), [first]), '127.25.43.52');
  t.equal(addressOf(service('old', [{ port: 80 }], '127.0.0.1'), [first]), '127.25.43.52');
  t.equal(
    balancerAddress(service('x', []), [], new Map(), 7443),
    '127.29.19.51',
    'another cluster has other addresses',
  );
  const all = Array.from({ length: 204 }, (_, i) =>
    service(`s${i}`, [{ port: i === 7 ? 81 : 80 }], `127.25.43.${51 + i}`),
  );
  t.equal(addressOf(service('new', [{ port: 80 }]), all), '127.25.43.58');
  t.throws(() => addressOf(service('new', [{ port: 80 }, { port: 81 }]), all), /no load balancer address is free/);
  t.end();
});

void t.test('nextPorts tries each higher port once, and then gives up', (t) => {
  const web = service('web', [{ port: 80 }]);
  const tried: number[] = [];
  let open = nextPorts(web, '127.25.43.51');
  while (open?.[0] !== undefined && tried.length < 10) {
    tried.push(open[0].listen.port);
    open = nextPorts(web, '127.25.43.51', { [portId(open[0].listen)]: 'EADDRINUSE' }, open);
  }
  t.strictSame(tried, [80, 8080, 9080, 10_080, 20_080]);
  t.end();
});

void t.test('nodeAddress gives each node with real containers its own address', (t) => {
  const node = (name: string, ip: string) => ({
    metadata: { name },
    status: { addresses: [{ type: 'InternalIP', address: ip }] },
  });
  t.equal(nodeAddress(node('node-2', '10.95.0.3'), 6443), '127.25.43.2');
  t.equal(nodeAddress(node('node-2', '10.95.0.3'), 7443), '127.29.19.2', 'another cluster has other node addresses');
  t.equal(nodeAddress(node('node-2', '127.0.0.1'), 6443), undefined, 'a simulated node gets no address');
  t.equal(nodeAddress(node('node-2', '::1'), 6443), undefined, 'a simulated IPv6 node gets no address');
  t.equal(nodeAddress(node('node-51', '10.95.0.52'), 6443), undefined, 'addresses from .51 on are for load balancers');
  t.equal(nodeAddress(node('laptop', '192.0.2.7'), 6443), undefined, 'a node that is not named node-N gets none');
  t.end();
});

void t.test('a port that cannot be opened is replaced by a higher one, and an event reports that', async (t) => {
  const balancer = fakeBalancer(['80', '8080']);
  const { balancers, warnings } = start(balancer);
  const status = await balancers.ensure(service('web', [{ port: 80 }, { port: 53, protocol: 'UDP' }]), []);
  t.strictSame(balancer.listening(), [
    '127.25.43.51:9080',
    '127.25.43.51:53/udp',
    'localhost:9080',
    'localhost:53/udp',
  ]);
  t.strictSame(status.ingress?.[0]?.ports, [
    { port: 80, protocol: 'TCP', error: 'kuorum.dev/open-at-9080' },
    { port: 53, protocol: 'UDP' },
  ]);
  t.strictSame(warnings, [
    'PortMoved: port 80 opens at 127.25.43.51:9080, because this machine lets only root open the port',
  ]);
});

void t.test('a new leader never gives up a moved port on localhost, where another Service could take it', async (t) => {
  const balancer = fakeBalancer(['80']);
  const web = service('web', [{ port: 80 }]);
  await start(balancer).balancers.ensure(web, []);
  const held = new Set<boolean>();
  const openPorts = (onLost: () => void) => {
    const opener = balancer.openPorts(onLost);
    const note = () => held.add(balancer.listening().includes('localhost:8080'));
    return { ...opener, ask: (ports: readonly HostPort[], owner: string) => opener.ask(ports, owner).finally(note) };
  };
  await start({ ...balancer, openPorts }).balancers.ensure(web, []);
  t.strictSame([...held], [true]);
});

void t.test('ports reopen after a balancer restart, and an address from another provider is kept', async (t) => {
  const balancer = fakeBalancer();
  const { balancers } = start(balancer);
  await balancers.ensure(service('web', [{ port: 80 }]), []);
  balancer.restart(new Error('the balancer is not running'));
  await eventually('the port is open again', () => balancer.listening().join() === '127.25.43.51:80,localhost:80');
  const foreign = service('foreign', [{ port: 80 }], '192.0.2.7');
  t.strictSame(await balancers.ensure(foreign, []), foreign.status?.loadBalancer);
  t.strictSame(balancer.listening(), ['127.25.43.51:80', 'localhost:80']);
});

void t.test('the local provider passes the provider checks', async (t) => {
  const { provider } = start(fakeBalancer());
  const node = { metadata: { name: 'node-1' }, status: { addresses: [{ type: 'InternalIP', address: '10.95.0.2' }] } };
  for (const { title, run } of providerChecks(provider, { node })) await t.resolves(run(), title);
});

void t.test(
  'a port that is taken on localhost opens there once it is free, until the Service is deleted',
  async (t) => {
    const timers = new Set<() => void>();
    t.capture(
      systemClock,
      'after',
      (_: number, action: () => void) => (timers.add(action), () => timers.delete(action)),
    );
    const taken = ['8080'];
    const balancer = fakeBalancer(taken, 'EADDRINUSE');
    const { balancers } = start(balancer);
    const web = service('web', [{ port: 8080 }]);
    await balancers.ensure(web, []);
    t.equal(balancer.listening().length, 1);
    taken.pop();
    for (const action of timers) action();
    t.match(balancer.listening()[1], /^localhost:8080/);
    await balancers.delete(web);
    t.strictSame([balancer.listening(), timers.size], [[], 0]);
  },
);

void t.test('the oldest Service has a port on localhost, in whatever order Services come and go', async (t) => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = seededRandom(seed);
    let holder: string | undefined;
    const ask = async (ports: readonly HostPort[], owner: string) => {
      if (!owner.endsWith('localhost')) return {};
      if (holder !== undefined && holder !== owner) return ports.length > 0 ? { 5432: 'EADDRINUSE' } : {};
      holder = ports.length > 0 ? owner : undefined;
      return {};
    };
    const { balancers } = start({ openPorts: () => ({ ask, close: () => {} }) } as never);
    const existing = new Set<string>();
    for (let step = 0; step < 10; step++) {
      const changes = ['a', 'b', 'c', 'd']
        .filter(() => random.below(3) === 0)
        .map((name) => {
          const db = service(name, [{ port: 5432 }]);
          db.metadata!.creationTimestamp = `2026-01-0${'dcba'.indexOf(name) + 1}T00:00:00Z`;
          if (existing.delete(name)) return balancers.delete(db);
          existing.add(name);
          return balancers.ensure(db, []);
        });
      await Promise.all(changes);
      const oldest = [...existing].sort().at(-1);
      t.equal(holder, oldest && `shop/${oldest} at localhost`, `seed ${seed}, step ${step}`);
    }
  }
});
