import { hostPort } from '../../../base/net/host-port.ts';
import type { EndpointPlace, Family } from '../endpoint-places.ts';
import { slotOwners, zoneFor } from '../flow-slots.ts';
import { familyKeywords, type RulePart } from './rule-part.ts';
import { splitChain } from './split-chain.ts';

export interface Pool {
  /** the name of the pool's chain: the traffic policy and the port's id, as in `cluster/default/web/tcp/http` */
  readonly id: string;
  /** such as `default/web/tcp/http`. Used in the names of the per-endpoint chains, which all pools of a port share */
  readonly portId: string;
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  readonly places: readonly EndpointPlace[];
  /** for session affinity: how long after its last connection a client is still sent to the same endpoint */
  readonly affinitySeconds: number | undefined;
  /** true if a UDP flow must switch endpoints when its endpoint is removed. Requires the kernel module nft_hash */
  readonly followsFlows: boolean;
}

/** Tests for the kernel module nft_hash: this transaction changes nothing, and fails if the module is missing. */
export const hashProbe = [
  'add table ip kuorum-probe',
  'add chain ip kuorum-probe c',
  'add rule ip kuorum-probe c ct original zone set jhash ip saddr mod 2 map { 0 : 1, 1 : 2 }',
  'delete table ip kuorum-probe\n',
].join('\n');

type Parts = Pick<RulePart, 'chains' | 'sets'>;

const hashSeed = '0x6b756f72';

const target = ({ ip, port }: EndpointPlace): string => hostPort(ip, port);

const choices = (items: readonly string[]): string => `{ ${items.map((item, i) => `${i} : ${item}`).join(', ')} }`;

/** Returns the rule that gives each new connection a random endpoint. */
function balanced({ protocol, places }: Pool, ip: string): string {
  const match = `meta l4proto ${protocol}`;
  const [only] = places;
  if (places.length === 1 && only !== undefined) return `${match} dnat to ${target(only)}`;
  const all = choices(places.map((place) => `${place.ip} . ${place.port}`));
  return `${match} dnat ${ip} addr . port to numgen random mod ${places.length} map ${all}`;
}

/**
 * Returns the rules that choose a UDP flow's endpoint and conntrack zone. UDP flows never close, so conntrack would
 * keep sending one to a removed endpoint. To avoid that, each flow hashes to a slot, and its zone is derived from the
 * slot's endpoint. When that endpoint changes, so does the zone, and the next packet starts a new conntrack entry.
 */
function flowRules({ places, affinitySeconds }: Pool, ip: string): { readonly pick: string; readonly zone: string } {
  const zoneOf = (place: EndpointPlace): string => String(zoneFor(target(place)));
  const [only] = places;
  if (places.length === 1 && only !== undefined) {
    return { pick: `meta l4proto udp dnat to ${target(only)}`, zone: `ct original zone set ${zoneOf(only)}` };
  }
  const owners = slotOwners(places.map(target)).map((index) => places[index] as EndpointPlace);
  const source = affinitySeconds === undefined ? `${ip} saddr . udp sport` : `${ip} saddr`;
  const slot = `jhash ${source} mod ${owners.length} seed ${hashSeed} map`;
  return {
    pick: `meta l4proto udp dnat ${ip} addr . port to ${slot} ${choices(owners.map((place) => `${place.ip} . ${place.port}`))}`,
    zone: `ct original zone set ${slot} ${choices(owners.map(zoneOf))}`,
  };
}

/** Returns the rules for session affinity: each endpoint has a set of its recent clients, and they stick to it. */
function affineRules(pool: Pool, family: Family, seconds: number): Parts {
  const { ip, addressType } = familyKeywords[family];
  const { portId, protocol, places } = pool;
  const nameOf = (place: EndpointPlace): string => `${portId}/${place.ip.replaceAll(':', '.')}/${place.port}`;
  // the timeout of a set cannot change, so it is part of the name
  const setOf = (place: EndpointPlace): string => `clients/${nameOf(place)}/${seconds}`;
  const goto = places.map((place) => `goto endpoint/${nameOf(place)}`);
  return {
    sets: Object.fromEntries(
      places.map((place) => [
        setOf(place),
        `type ${addressType} ; size 65535 ; flags dynamic,timeout ; timeout ${seconds}s ;`,
      ]),
    ),
    chains: {
      ...Object.fromEntries(
        places.map((place) => [
          `endpoint/${nameOf(place)}`,
          [`update @${setOf(place)} { ${ip} saddr }`, `meta l4proto ${protocol} dnat to ${target(place)}`],
        ]),
      ),
      ...splitChain(pool.id, [
        ...places.map((place, i) => `${ip} saddr @${setOf(place)} ${goto[i]}`),
        `numgen random mod ${places.length} vmap ${choices(goto)}`,
      ]),
    },
  };
}

/**
 * Returns the chain `pool.id`, which sends new connections to one of the endpoints.
 * For UDP, also returns the chain `zone/…`, which sets the conntrack zone before conntrack runs.
 */
export function poolRules(pool: Pool, family: Family): Parts {
  const { ip } = familyKeywords[family];
  if (pool.followsFlows) {
    const { pick, zone } = flowRules(pool, ip);
    return { sets: {}, chains: { [pool.id]: [pick], [`zone/${pool.id}`]: [zone] } };
  }
  if (pool.affinitySeconds !== undefined) return affineRules(pool, family, pool.affinitySeconds);
  return { sets: {}, chains: { [pool.id]: [balanced(pool, ip)] } };
}
