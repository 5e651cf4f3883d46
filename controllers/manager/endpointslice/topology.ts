/**
 * Spreads the endpoints of a Service over the zones in proportion to their CPUs, for the annotation
 * `service.kubernetes.io/topology-mode: Auto`:
 * https://kubernetes.io/docs/concepts/services-networking/topology-aware-routing/
 *
 *     zones a and b with 8 CPUs each, endpoints in zones a, a, a, b  →  hints for a, a, b, b
 */
import { hintsAnnotation, topologyModeAnnotation } from '../../../api/kinds/core/service-annotations.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { parseQuantity } from '../../../api/meta/quantity.ts';
import type { Node, Service } from '../../../api/types/core-v1.ts';
import type { Endpoint } from '../../../api/types/discovery-v1.ts';

/**
 * Each zone's share of all CPUs (0 to 1). Undefined if a node has no zone or CPU, or there are fewer than two zones.
 */
export type ZoneShares = ReadonlyMap<string, number> | undefined;

export const zoneLabel = 'topology.kubernetes.io/zone';
const excludedLabels = ['node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master'];
/** The fraction by which one endpoint's traffic may exceed the average of all endpoints. */
const overloadMax = 0.2;
/** A zone that is short by less than half an endpoint gets no more endpoints. */
const deficitMin = 0.5;

export function isSpread({ metadata }: Service): boolean {
  const { [hintsAnnotation]: older, [topologyModeAnnotation]: mode } = metadata?.annotations ?? {};
  return ['Auto', 'auto'].includes(older ?? mode ?? '');
}

export function zoneSharesOf(nodes: readonly Node[]): ZoneShares {
  const nanos = new Map<string, bigint>();
  let all = 0n;
  for (const node of nodes) {
    const labels = node.metadata?.labels ?? {};
    if (!isReady(node) || excludedLabels.some((label) => labels[label] !== undefined)) continue;
    const zone = labels[zoneLabel] ?? '';
    const { nano } = parseQuantity(node.status?.allocatable?.['cpu'] ?? '0');
    if (zone === '' || nano === 0n) return undefined;
    nanos.set(zone, (nanos.get(zone) ?? 0n) + nano);
    all += nano;
  }
  if (nanos.size < 2) return undefined;
  return new Map([...nanos].map(([zone, nano]) => [zone, Number(nano) / Number(all)] as const));
}

/** The zone that each endpoint serves, in the order of the endpoints, or the reason why no zones can be assigned. */
export type SpreadZones = { readonly zones: readonly string[] } | { readonly problem: string };

export function spreadOver(shares: ZoneShares, endpoints: readonly Pick<Endpoint, 'zone'>[]): SpreadZones {
  if (shares === undefined) {
    return {
      problem: 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes',
    };
  }
  const counts = `(${endpoints.length} endpoints, ${shares.size} zones)`;
  if (shares.size > endpoints.length) return { problem: `Insufficient number of endpoints ${counts}` };
  const least = (share: number): number => Math.ceil((share * endpoints.length) / (1 + overloadMax));
  if ([...shares.values()].reduce((sum, share) => sum + least(share), 0) > endpoints.length) {
    const why = 'Unable to allocate minimum required endpoints to each zone without exceeding overload threshold';
    return { problem: `${why} ${counts}` };
  }
  const zones = endpoints.map(({ zone = '' }) => zone);
  if (zones.includes('')) return { problem: 'One or more endpoints do not have a zone specified' };
  /** each zone's deficit of endpoints; negative for a surplus */
  const deficits = new Map(
    [...new Set([...shares.keys(), ...zones])].map((zone) => {
      const share = shares.get(zone) ?? 0;
      const wanted = Math.max(share * endpoints.length, least(share));
      return [zone, wanted - zones.filter((each) => each === zone).length] as const;
    }),
  );
  for (;;) {
    const sorted = [...deficits].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1));
    const [from, surplus] = sorted[0] ?? ['', 0];
    const [to, deficit] = sorted.at(-1) ?? ['', 0];
    if (Math.min(-surplus, deficit) < deficitMin || Math.max(-surplus, deficit) < 1) return { zones };
    zones[zones.lastIndexOf(from)] = to;
    deficits.set(from, surplus + 1).set(to, deficit - 1);
  }
}
