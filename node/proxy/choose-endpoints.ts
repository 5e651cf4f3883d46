/**
 * Chooses the endpoints of a Service for a node:
 * https://kubernetes.io/docs/reference/networking/virtual-ips/#traffic-policies
 */
import type { EndpointPlace, NodeView } from './endpoint-places.ts';

export interface ChosenEndpoints {
  /** for the traffic policy Cluster */
  readonly cluster: readonly EndpointPlace[];
  /** for the traffic policy Local */
  readonly local: readonly EndpointPlace[];
}

/**
 * Returns the ready endpoints. Terminating ones are used only if no endpoint is ready, so that a rollout loses no
 * request.
 */
function usable(places: readonly EndpointPlace[]): readonly EndpointPlace[] {
  const ready = places.filter(({ isReady }) => isReady);
  return ready.length > 0 ? ready : places.filter(({ isLeaving }) => isLeaving);
}

/**
 * Applies topology hints. They are used only if every endpoint has a hint, and some hint names this node or its zone.
 * Using incomplete hints would give some endpoints too much traffic, or none.
 */
function hinted(
  places: readonly EndpointPlace[],
  namesOf: (place: EndpointPlace) => readonly string[],
  own: string,
): readonly EndpointPlace[] | undefined {
  if (!places.every((place) => namesOf(place).length > 0)) return undefined;
  const near = places.filter((place) => namesOf(place).includes(own));
  return near.length > 0 ? near : undefined;
}

export function chooseEndpoints(
  places: readonly EndpointPlace[],
  { nodeName, zone }: Pick<NodeView, 'nodeName' | 'zone'>,
): ChosenEndpoints {
  const all = usable(places);
  const isReady = all[0]?.isReady === true;
  const near = isReady
    ? (hinted(all, ({ forNodes }) => forNodes, nodeName) ?? hinted(all, ({ forZones }) => forZones, zone))
    : undefined;
  return { cluster: near ?? all, local: usable(places.filter(({ isLocal }) => isLocal)) };
}
