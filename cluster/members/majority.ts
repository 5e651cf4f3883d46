import { counted } from '../../base/text/counted.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { linkName } from '../state/config/machine-table.ts';
import { pausedText } from '../state/layout/component-names.ts';
import type { Layout } from '../state/layout/layout.ts';
import { awaitedMachines, awaitedText, machineWith, mayAnswer } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';
import { votersOf } from './replica-roles.ts';

/** Returns how many of the voting replicas must work: a majority, or just one if the store is an external etcd. */
export const quorumOf = (config: ClusterConfig, voters: readonly string[]): number =>
  hasOwnStore(config) ? Math.floor(voters.length / 2) + 1 : 1;

/**
 * Returns a message that names the replicas to resume or start, or the machines to reach. Undefined if a majority runs.
 */
export function missingMajority(layout: Layout): string | undefined {
  const members = votersOf(layout);
  const idle = members.filter((name) => !mayAnswer(layout, name));
  if (members.length - idle.length >= quorumOf(layout.config, members)) return undefined;
  const awaited = awaitedMachines(layout);
  if (awaited.length > 0) {
    const hasLink = stateOf(layout, linkName).state === 'running';
    return `${awaitedText(awaited)}. ${hasLink ? 'Check that they are running and reachable' : 'Start the link with `kuorum up`'}`;
  }
  const paused = idle.filter((name) => stateOf(layout, name).state === 'paused');
  const places = idle
    .filter((name) => !paused.includes(name))
    .map((name) => [name, machineWith(layout, name)?.name].filter(Boolean).join(' on '));
  const advice = [...paused.map(pausedText), ...(places.length > 0 ? [`Start ${places.join(', ')}`] : [])];
  const need = hasOwnStore(layout.config) ? ', and the store needs a majority' : '';
  return `only ${members.length - idle.length} of ${members.length} replicas are running${need}. ${advice.join('. ')}`;
}

/**
 * Returns why restarting `component` would cause an outage; undefined if it would not. Restarting the link process cuts
 * all replicas of this machine off from the other machines.
 */
export function restartObstacle(
  layout: Layout,
  component: string,
  voters: readonly string[],
  healthy: readonly string[],
): string | undefined {
  const isQuorum = (names: readonly string[]): boolean =>
    names.filter((name) => healthy.includes(name)).length >= quorumOf(layout.config, voters);
  const own = voters.filter((name) => machineWith(layout, name) === undefined);
  const missing = component === linkName && !isQuorum(own) ? own : [component];
  const others = voters.filter((name) => !missing.includes(name));
  if (others.length === voters.length || isQuorum(others)) return undefined;
  const down = others.filter((name) => !healthy.includes(name));
  const why =
    down.length > 0
      ? `${down.join(', ')} ${down.length > 1 ? 'are' : 'is'} not healthy`
      : `the cluster has ${counted(voters.length, 'replica')}`;
  return `a restart of ${component} would leave too few replicas running, because ${why}`;
}

export const outageAdvice = (voters: readonly string[]): string =>
  `${voters.length < 3 ? 'Add' : 'First run `kuorum up` on machines with stopped replicas, or add'} --allow-outage to \`kuorum upgrade\` to accept downtime`;
