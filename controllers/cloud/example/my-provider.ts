import type { Service } from '../../../api/types/core-v1.ts';
import type { CloudProvider, ProviderContext } from '../provider.ts';

/** Each rack is a zone. */
const racks = new Map([
  ['node-1', 'rack-a'],
  ['node-2', 'rack-b'],
]);
/** The network routes these addresses to the nodes. */
const pool = Array.from({ length: 50 }, (_, i) => `192.0.2.${i + 1}`);

const keyOf = ({ metadata }: Service): string => `${metadata?.namespace}/${metadata?.name}`;
const statusOf = (ip: string) => ({ ingress: [{ ip, ipMode: 'VIP' }] });
/** Returns the pool address in the Service's status, if any. This provider may have assigned it before a restart. */
const addressOf = ({ status }: Service): string | undefined =>
  status?.loadBalancer?.ingress?.find(({ ip = '' }) => pool.includes(ip))?.ip;

export default function myProvider({ services, log }: ProviderContext): CloudProvider {
  const given = new Map<string, string>();

  const choose = (service: Service): string => {
    const others = services().filter((other) => keyOf(other) !== keyOf(service));
    const taken = new Set([...given.values(), ...others.map(addressOf)]);
    const free = addressOf(service) ?? pool.find((ip) => !taken.has(ip));
    if (free === undefined) throw new Error('all addresses of the pool are in use');
    return free;
  };

  return {
    name: 'racks',
    instances: {
      exists: async ({ metadata }) => racks.has(metadata?.name ?? ''),
      isShutDown: async () => false,
      async metadata({ metadata }) {
        const name = metadata?.name ?? '';
        const zone = racks.get(name);
        return zone === undefined ? undefined : { providerId: `racks://${zone}/${name}`, zone, addresses: [] };
      },
    },
    loadBalancers: {
      async get(service) {
        const ip = given.get(keyOf(service));
        return ip === undefined ? undefined : statusOf(ip);
      },
      async ensure(service) {
        const ip = given.get(keyOf(service)) ?? choose(service);
        given.set(keyOf(service), ip);
        log.info({ service: keyOf(service), ip }, 'load balancer');
        return statusOf(ip);
      },
      async update() {}, // nothing to do: the network routes to all nodes
      async delete(service) {
        given.delete(keyOf(service));
      },
    },
  };
}
