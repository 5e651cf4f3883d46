/**
 * Runs the Service proxy (nft or iptables) in the network that `networks.sh` builds. Prints what clients see as JSON.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { silentLog } from '../../../base/log.ts';
import type { Family } from '../endpoint-places.ts';
import { IptablesServices } from '../iptables/iptables-services.ts';
import { KernelServices, type ServiceBackend } from '../kernel-services.ts';
import { runNft } from '../nftables/nft.ts';
import { Places, type PlaceName } from './places.ts';

const places = new Places();
const addresses = {
  IPv4: { a: '10.244.1.3', b: '10.244.1.4', c: '10.244.1.5', r: '10.244.2.3', node: '10.95.0.2', x: '198.51.100.7' },
  IPv6: {
    a: 'fd00:244:1::3',
    b: 'fd00:244:1::4',
    c: 'fd00:244:1::5',
    r: 'fd00:244:2::3',
    node: 'fd00:95::2',
    x: 'fd00:99::7',
  },
} as const;
const clusterIps = { IPv4: '10.96.0.50', IPv6: 'fd00:96::50' } as const;
const podCidrs = ['10.244.0.0/16', 'fd00:244::/32'];
const nodeIps = [addresses.IPv4.node, addresses.IPv6.node];
const view = { nodeName: 'node', zone: '', podCidrs, nodeIps, isSimulated: () => false };

type Spec = NonNullable<Service['spec']>;

const mode = process.argv[2] === 'iptables' ? 'iptables' : 'nft';

interface Known {
  readonly service: Service;
  readonly slice: EndpointSlice;
}

class Services {
  readonly #family: Family;
  readonly #known = new Map<string, Known>();
  #backend: ServiceBackend;

  constructor(family: Family) {
    this.#family = family;
    this.#backend = this.#newBackend();
  }

  #newBackend(): ServiceBackend {
    const options = { families: [this.#family], podCidrs, log: silentLog };
    return mode === 'nft' ? new KernelServices({ ...options, run: runNft }) : new IptablesServices(options);
  }

  /** Creates or updates a Service. Each endpoint is a pod name such as `a`, or `a!` for a terminating pod. */
  async set(
    spec: Partial<Spec>,
    endpoints: readonly string[],
    status: Service['status'] = {},
    name = 'web',
  ): Promise<void> {
    const ports: ServicePort[] = spec.ports ?? [
      { port: 80, protocol: 'TCP' },
      { name: 'udp', port: 80, protocol: 'UDP' },
    ];
    const clusterIP = spec.clusterIP ?? clusterIps[this.#family];
    const service: Service = {
      metadata: { namespace: 'x', name },
      spec: { type: 'ClusterIP', clusterIP, ...spec, ports },
      status,
    };
    const slice: EndpointSlice = {
      addressType: this.#family,
      ports: ports.map((port) => ({ name: port.name ?? '', port: 8080, protocol: port.protocol ?? 'TCP' })),
      endpoints: endpoints.map((each): Endpoint => {
        const at = each.replace('!', '') as PlaceName;
        const isEnding = each.endsWith('!');
        return {
          addresses: [addresses[this.#family][at]],
          nodeName: at === 'r' ? 'other' : 'node',
          conditions: { ready: !isEnding, serving: true, terminating: isEnding },
        };
      }),
    };
    this.#known.set(name, { service, slice });
    await this.#write(name);
  }

  async #write(...changed: readonly string[]): Promise<void> {
    const known = (service: Service): Known | undefined => this.#known.get(service.metadata?.name ?? '');
    await this.#backend.write(
      changed.map((name) => `x/${name}`),
      {
        view,
        services: [...this.#known.values()].map(({ service }) => service),
        service: (key) => this.#known.get(key.slice(2))?.service,
        slicesOf: (service) => [known(service)?.slice ?? { addressType: this.#family }],
      },
    );
  }

  async remove(name = 'web'): Promise<void> {
    this.#known.delete(name);
    await this.#write(name);
  }

  /** Starts a new proxy, which does not know the existing rules. */
  async restart(): Promise<void> {
    this.#backend = this.#newBackend();
    await this.#write();
  }

  /** Returns the proxy's rules in the kernel, normalized for comparison. */
  async rules(): Promise<string> {
    if (mode === 'iptables') {
      const { stdout } = await promisify(execFile)(this.#family === 'IPv4' ? 'iptables-save' : 'ip6tables-save');
      return stdout.replaceAll(/^#.*\n/gm, '').replaceAll(/\[\d+:\d+\]/g, '');
    }
    const ip = this.#family === 'IPv4' ? 'ip' : 'ip6';
    const tables = await runNft('list tables\n');
    const [table = ''] = tables.split('\n').filter((line) => line.startsWith(`table ${ip} kuorum-proxy-`));
    const text = await runNft(`list ${table}\n`);
    const blocks = text.replace(/^table .*\n/, '').split(/\n(?=\t(?:chain|map|set) )/);
    return blocks
      .map((block) =>
        block
          .split('\n')
          .map((line) => line.trim())
          .filter((line) => line !== '' && line !== '}')
          .join('\n'),
      )
      .sort()
      .join('\n');
  }
}

/** Returns the endpoints that answer, such as `a,b`. */
async function answersOf(ask: () => Promise<string>, times = 24): Promise<string> {
  const all = await Promise.all(Array.from({ length: times }, ask));
  return [...new Set(all.map((text) => text.split(' ')[0] ?? ''))].sort().join();
}

async function play(family: Family): Promise<Record<string, string>> {
  const seen: Record<string, string> = {};
  const services = new Services(family);
  const at = addresses[family];
  const ip = clusterIps[family];
  await services.set({}, ['a', 'b']);
  seen['each endpoint answers'] = await answersOf(() => places.tcp('c', ip, 80));
  seen['the node itself reaches the Service'] = await answersOf(() => places.tcp('node', ip, 80));
  seen['other ports of the address are refused'] = await places.tcp('c', ip, 81);
  await services.set({}, ['r']);
  seen['an endpoint on another node sees the client’s address'] = await places.tcp('c', ip, 80);
  seen['a node with two cards reaches an endpoint on another node'] = await places.tcp('node', ip, 80);
  await services.set({}, ['a']);
  seen['a pod reaches itself through its Service'] = await answersOf(() => places.tcp('a', ip, 80), 3);
  await services.set({}, []);
  seen['a Service without endpoints refuses TCP'] = await places.tcp('c', ip, 80);
  seen['a Service without endpoints refuses UDP'] = await places.udp('c', ip, 80);
  await services.set({}, ['a!']);
  seen['a terminating endpoint serves if none is ready'] = await answersOf(() => places.tcp('c', ip, 80), 3);
  await services.set({ internalTrafficPolicy: 'Local' }, ['a', 'r']);
  seen['internalTrafficPolicy: Local'] = await answersOf(() => places.tcp('c', ip, 80));
  await services.set({ internalTrafficPolicy: 'Local' }, ['r']);
  seen['internalTrafficPolicy: Local drops traffic without a local endpoint'] = await places.tcp('c', ip, 80);

  await services.set({ sessionAffinity: 'ClientIP' }, ['a', 'b', 'r']);
  const first = await answersOf(() => places.tcp('c', ip, 80), 1);
  seen['ClientIP affinity keeps the endpoint'] = String((await answersOf(() => places.tcp('c', ip, 80))) === first);
  await services.restart();
  seen['affinity survives a proxy restart'] = String((await answersOf(() => places.tcp('c', ip, 80))) === first);
  await services.set(
    { sessionAffinity: 'ClientIP' },
    ['a', 'b', 'r'].filter((each) => each !== first),
  );
  seen['affinity ends when its endpoint is removed'] = String(
    !(await answersOf(() => places.tcp('c', ip, 80))).includes(first),
  );

  const nodePort = { type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] };
  await services.set(nodePort, ['a', 'r']);
  seen['a node port routes to all nodes'] = await answersOf(() => places.tcp('x', at.node, 30080));
  await services.set(nodePort, ['a']);
  seen['a node port masquerades the client'] = String(!(await places.tcp('x', at.node, 30080)).includes(at.x));
  await services.set({ ...nodePort, externalTrafficPolicy: 'Local' }, ['a', 'r']);
  seen['externalTrafficPolicy: Local keeps the client’s address'] = await places.tcp('x', at.node, 30080);
  await services.set({ ...nodePort, externalTrafficPolicy: 'Local' }, ['r']);
  seen['Local drops external traffic without a local endpoint'] = await places.tcp('x', at.node, 30080);
  seen['externalTrafficPolicy: Local does not apply to traffic from pods (kubernetes#131765)'] = await answersOf(
    () => places.tcp('c', at.node, 30080),
    3,
  );

  const balancer = family === 'IPv4' ? '203.0.113.9' : 'fd00:203::9';
  await playBalancer(services, family, balancer, seen);
  await playMasquerading(services, family, seen);
  await playFlows(services, ip, seen);
  await services.set({}, ['a']);
  await places.hold('c', ip, 80, ip);
  await places.hold('x', at.a, 8080, `x ${ip}`);
  await promisify(execFile)('ip', ['route', 'delete', at.a]);
  seen['open connections to a removed pod end'] = await places.hold('c', ip, 80, ip);
  seen['external connections to a removed pod end'] = await places.hold('x', at.a, 8080, `x ${ip}`);
  seen['new connections to a removed pod fail at once'] = await places.tcp('c', ip, 80);
  await promisify(execFile)('ip', ['route', 'add', at.a, 'dev', 'to-a']);
  await services.set({ externalIPs: [balancer], sessionAffinity: 'ClientIP' }, ['a', 'b', 'r'], {}, 'other');
  const rules = await services.rules();
  await services.restart();
  seen['the updated rules equal those computed from scratch'] = String((await services.rules()) === rules);
  await services.remove();
  await services.remove('other');
  seen['a deleted Service leaves no rules'] = String(/x\/(web|other)/.exec(await services.rules()));
  return seen;
}

async function playBalancer(
  services: Services,
  family: Family,
  ip: string,
  seen: Record<string, string>,
): Promise<void> {
  const allow = (...loadBalancerSourceRanges: string[]): Promise<void> =>
    services.set({ type: 'LoadBalancer', loadBalancerSourceRanges }, ['a'], { loadBalancer: { ingress: [{ ip }] } });
  await allow();
  seen['a load balancer’s address answers'] = await answersOf(() => places.tcp('x', ip, 80), 3);
  await allow(...podCidrs);
  seen['loadBalancerSourceRanges blocks unlisted sources'] = await places.tcp('x', ip, 80);
  seen['loadBalancerSourceRanges admits listed sources'] = await answersOf(() => places.tcp('c', ip, 80), 3);
  await promisify(execFile)('ip', ['address', 'add', ip, 'dev', 'lo', ...(family === 'IPv6' ? ['nodad'] : [])]);
  seen['an unlisted node that holds the load balancer’s address is blocked'] = await places.tcp('node', ip, 80);
  await allow('10.95.0.0/24', 'fd00:95::/64');
  seen['a listed node that holds the load balancer’s address is admitted'] = await answersOf(
    () => places.tcp('node', ip, 80),
    3,
  );
  seen['a listed node does not admit other sources'] = await places.tcp('x', ip, 80);
  await allow('0.0.0.0/0', '::/0');
  seen['a source range may contain the load balancer’s address'] = await answersOf(() => places.tcp('node', ip, 80), 3);
  await promisify(execFile)('ip', ['address', 'delete', `${ip}/${family === 'IPv6' ? 128 : 32}`, 'dev', 'lo']);
}

/** Counts packets to the endpoint after they are masqueraded. */
async function playMasquerading(services: Services, family: Family, seen: Record<string, string>): Promise<void> {
  await services.set({ type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] }, ['a']);
  await runNft(`table inet observer {
    counter marked {}
    counter moved {}
    chain out {
      type filter hook postrouting priority 200
      meta mark != 0 counter name marked
      oifname to-a tcp sport != 32768-60999 counter name moved
    }
  }\n`);
  // Linux gives clients ports in the range above. More than half of all random ports are outside of it
  await answersOf(() => places.tcp('x', addresses[family].node, 30080));
  const hasCounted = async (name: string): Promise<boolean> =>
    !(await runNft(`list counter inet observer ${name}\n`)).includes('packets 0 ');
  seen['masquerading clears the mark'] = String(!(await hasCounted('marked')));
  seen['masquerading chooses random ports'] = String(await hasCounted('moved'));
  await runNft('delete table inet observer\n');
}

/** Runs eight UDP clients, each with a fixed source port. */
async function playFlows(services: Services, ip: string, seen: Record<string, string>): Promise<void> {
  const flows = ['1', '2', '3', '4', '5', '6', '7', '8'];
  const ask = async (): Promise<string[]> => {
    const all = await Promise.all(flows.map((flow) => places.udp('c', ip, 80, `${ip} ${flow}`)));
    return all.map((text) => text.split(' ')[0] ?? '');
  };
  await services.set({}, ['a', 'b', 'r']);
  const before = await ask();
  seen['UDP flows keep their endpoints'] = String((await ask()).join() === before.join());
  await services.restart();
  seen['UDP flows survive a proxy restart (kubernetes#122740)'] = String((await ask()).join() === before.join());
  const gone = before[0] ?? '';
  await services.set(
    {},
    ['a', 'b', 'r'].filter((each) => each !== gone),
  );
  const after = await ask();
  seen['UDP flows of a removed endpoint move to another one'] = String(!after.includes(gone));
  seen['other UDP flows do not move'] = String(after.every((each, i) => before[i] === gone || each === before[i]));
  await services.set({}, []);
  seen['UDP flows are refused without endpoints (kubernetes#139628)'] = [...new Set(await ask())].join();
  await services.set({}, ['b']);
  seen['UDP flows resume when an endpoint is added'] = [...new Set(await ask())].join();
}

await places.listen();
const results: Record<string, unknown> = {};
for (const family of ['IPv4', 'IPv6'] as const) results[family] = await play(family);
places.end();
process.stdout.write(`${JSON.stringify(results)}\n`);
