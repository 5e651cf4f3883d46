import type { Layout } from '../layout/layout.ts';
import { stateOf } from '../processes/processes.ts';
import { votersOf } from './replica-roles.ts';

/** Names the replicas to start so that the store can work. Undefined if a majority runs. */
export function missingMajority(layout: Layout): string | undefined {
  const members = votersOf(layout);
  const idle = members.filter((name) => stateOf(layout, name).state !== 'running');
  if (idle.length < members.length / 2) return undefined;
  return `only ${members.length - idle.length} of ${members.length} replicas are running, and the store needs a majority. Start ${idle.join(', ')}`;
}
