import { alarmsIn } from '../../../client/store-alarms.ts';
import type { KubeClient } from '../../../client/types.ts';
import { askTimeoutMs } from '../../members/status/api-readiness.ts';
import { etcdProblems } from '../../members/status/ask-etcd.ts';
import { describeMember } from '../../members/status/describe.ts';
import { unreadableObjects } from '../../members/status/stalled-loops.ts';
import { isKnownToBe } from '../../processes/processes.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import type { Layout } from '../../state/layout/layout.ts';

async function storeProblems(layout: Layout): Promise<readonly string[]> {
  if (!hasOwnStore(layout.config)) return etcdProblems(layout.config, askTimeoutMs);
  const replica = layout.replicas.find(({ name }) => isKnownToBe(layout, name, 'running'));
  return replica === undefined ? [] : (await describeMember(layout, replica, askTimeoutMs)).errors;
}

/** Returns the faults of the store that leave all components ready. Never rejects. */
export async function storeWarnings(layout: Layout, client: KubeClient, started: readonly string[]): Promise<string[]> {
  // a node that starts runs into an alarm by itself, so save the connection to the store
  const problems = layout.nodes.some(({ name }) => started.includes(name)) ? [] : storeProblems(layout).catch(() => []);
  return [
    ...(await unreadableObjects(client)).map(
      ({ name, why, repair }) => `${name} is blocked: ${why}. Then run \`${repair}\``,
    ),
    ...alarmsIn(await problems).map(({ text, advice }) => `${text}. ${advice}`),
  ];
}
