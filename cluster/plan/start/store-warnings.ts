import { alarmsIn } from '../../../client/store-alarms.ts';
import type { KubeClient } from '../../../client/types.ts';
import { askTimeoutMs } from '../../members/status/api-readiness.ts';
import { etcdProblems } from '../../members/status/ask-etcd.ts';
import { describeMember, problemsOf } from '../../members/status/describe.ts';
import { unreadableObjects } from '../../members/status/stalled-loops.ts';
import { isKnownToBe } from '../../processes/processes.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import type { Layout } from '../../state/layout/layout.ts';

async function storeProblems(layout: Layout): Promise<readonly string[]> {
  if (!hasOwnStore(layout.config)) return etcdProblems(layout.config, askTimeoutMs);
  const replica = layout.replicas.find(({ name }) => isKnownToBe(layout, name, 'running'));
  return replica === undefined ? [] : problemsOf(await describeMember(layout, replica, askTimeoutMs));
}

/** Returns warnings about store faults that no readiness check reveals, such as alarms. Never rejects. */
export async function storeWarnings(layout: Layout, client: KubeClient, started: readonly string[]): Promise<string[]> {
  // skip the call to the store if a node has just started, because an alarm would have failed that node's start
  const problems = layout.nodes.some(({ name }) => started.includes(name)) ? [] : storeProblems(layout).catch(() => []);
  return [
    ...(await unreadableObjects(client)).map(
      ({ name, why, repair }) => `${name} is blocked: ${why}. Then run \`${repair}\``,
    ),
    ...alarmsIn(await problems).map(({ text, advice }) => `${text}. ${advice}`),
  ];
}
