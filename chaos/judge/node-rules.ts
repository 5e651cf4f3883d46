import { isDeepStrictEqual } from 'node:util';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { listedRules } from '../../node/proxy/nftables/listed-rules.ts';
import type { WebLoad } from '../load/web-load.ts';
import type { Run } from '../run.ts';

const timeoutMs = 60_000;
const pollMs = 250;

const tablesIn = (listing: string): readonly string[] => [
  ...new Set([...listing.matchAll(/"table": "(kuorum-[^"]+)"/g)].map(([, name = '']) => name)),
];

const podIdsOf = async (web: WebLoad): Promise<string> =>
  (await web.pods()).map(({ metadata }) => metadata?.uid).join();

/**
 * Call this after the last fault. Restarts the node, and checks that its new proxy recreates the same nftables rules.
 * The new proxy writes a second set of tables, and then deletes the old set. Returns a description of the problem, if
 * there is one.
 */
async function problemOf({ cluster, progress }: Run, web: WebLoad, node: string): Promise<string | undefined> {
  const network = cluster.shellOf(node);
  const podIds = await podIdsOf(web);
  const before = await network.rules();
  const old = tablesIn(before);
  const rules = listedRules(before);
  if (old.length === 0) return `${node} has no rules for Services`;
  await cluster.killNode(node, true);
  await cluster.startAndWait(node);
  const endMs = systemClock.monotonicMs() + timeoutMs;
  for (;;) {
    const now = await network.rules();
    if (!tablesIn(now).some((name) => old.includes(name)) && isDeepStrictEqual(listedRules(now), rules)) break;
    // a slow restart outlasts the node's grace period, and the pods that replace the evicted ones need other rules
    if ((await podIdsOf(web)) !== podIds) {
      progress(`the rules of ${node} are not compared, because pods were replaced during its restart`);
      break;
    }
    if (systemClock.monotonicMs() > endMs) return `the rules of ${node} differ after a restart of its proxy`;
    await sleep(pollMs);
  }
  return web.untilNodeReady(node);
}

/** Restarts each node, and reports those whose nftables rules differ before and after the restart. */
export async function checkNodeRules(run: Run, web: WebLoad): Promise<string[]> {
  const problems = run.cluster.nodeNames.map((node) =>
    problemOf(run, web, node).catch((error: unknown) => `cannot check the rules of ${node}: ${messageOf(error)}`),
  );
  return (await Promise.all(problems)).filter((problem) => problem !== undefined);
}
