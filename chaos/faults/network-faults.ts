import type { LinkMode, PeerNetwork } from '../../cluster/cluster.ts';
import { othersThan, victimOf, type Inject, type InjectionContext } from './injector.ts';

type Link = readonly [from: string, to: string];

const across = (a: readonly string[], b: readonly string[]): Link[] =>
  a.flatMap((from) => b.map((to): Link => [from, to]));
const bothWays = (a: readonly string[], b: readonly string[]): Link[] => [...across(a, b), ...across(b, a)];

interface LinkFault {
  readonly links: readonly Link[];
  readonly mode: LinkMode;
  readonly delayMs: number;
}

const activeFaults = new WeakMap<PeerNetwork, Set<LinkFault>>();
const strongestFirst: readonly LinkMode[] = ['drop', 'reset', 'delay'];

/**
 * Sets each link to the mode of its strongest active fault. A link can have several faults at once, because the replica
 * at each end can be the victim of one.
 */
function updateLinks(network: PeerNetwork, links: readonly Link[], active: ReadonlySet<LinkFault>): void {
  const faults = [...active].sort((a, b) => strongestFirst.indexOf(a.mode) - strongestFirst.indexOf(b.mode));
  for (const [from, to] of links) {
    const fault = faults.find((each) => each.links.some(([a, b]) => a === from && b === to));
    network.set(from, to, fault?.mode ?? 'pass', fault?.delayMs);
  }
}

/** Returns a fault that sets the mode of the links that `which` selects. */
const onLinks =
  (
    which: (injection: InjectionContext) => Link[],
    mode: LinkMode,
    delayMsOf: (strength: number) => number = () => 0,
  ): Inject =>
  async (injection) => {
    const network = injection.cluster.network!; // always set: these faults need a cluster that `kuorum chaos` started
    const links = which(injection);
    const delayMs = delayMsOf(injection.scheduled.strength);
    const fault = { links, mode, delayMs };
    const active = activeFaults.getOrInsertComputed(network, () => new Set<LinkFault>());
    active.add(fault);
    updateLinks(network, links, active);
    return {
      detail: delayMs > 0 ? `${mode} ${delayMs} ms` : mode,
      heal: async () => {
        active.delete(fault);
        updateLinks(network, links, active);
      },
    };
  };

const others = ({ cluster, victims }: InjectionContext): string[] => othersThan(cluster, victims);
const otherReplicaOf = (injection: InjectionContext): string => {
  const candidates = others(injection);
  return candidates[Math.floor(injection.scheduled.strength * candidates.length)] ?? victimOf(injection);
};

const dropBothWays = onLinks((injection) => bothWays(injection.victims, others(injection)), 'drop');

/**
 * Cuts the victims off from the other replicas. If no fault-injecting proxies sit between the replicas, the victim
 * drops the messages itself.
 */
export const partition: Inject = async (injection) => {
  const { cluster } = injection;
  if (cluster.network !== undefined) return dropBothWays(injection);
  cluster.setCutOff(victimOf(injection), true);
  return { detail: 'drop', heal: () => cluster.setCutOff(victimOf(injection), false) };
};
export const deaf = onLinks((injection) => across(others(injection), injection.victims), 'drop');
export const mute = onLinks((injection) => across(injection.victims, others(injection)), 'drop');
export const noLink = onLinks((injection) => bothWays([victimOf(injection)], [otherReplicaOf(injection)]), 'drop');
export const slowLink = onLinks(
  (injection) => bothWays(injection.victims, others(injection)),
  'delay',
  (strength) => 20 + Math.round(strength * 380),
);
export const resetLinks = onLinks((injection) => bothWays(injection.victims, others(injection)), 'reset');
