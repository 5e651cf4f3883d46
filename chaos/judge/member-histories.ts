import { eventsDifference } from '../../check/difference.ts';
import type { Event, MemberState, RevisionRecord } from '../../check/history.ts';
import type { Violation } from '../../check/index.ts';
import type { HashKVResponse, StatusResponse } from '../../wire/proto/etcd-types.ts';
import { sleep } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ClusterUnderLoad } from '../cluster/chaos-cluster.ts';
import { prefix, prefixEnd } from '../load/draw-request.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { openWatch } from '../load/watch-stream.ts';
import { violation } from './violation.ts';

const convergeMs = 30_000;
const readMs = 20_000;

/**
 * Waits until all members have the same revision and compact revision, because only then are their hashes comparable.
 * After a timeout, it reports a problem, and returns the hashes of the members that answer.
 */
export async function memberStates(cluster: ClusterUnderLoad): Promise<{ states: MemberState[]; problems: string[] }> {
  const clients = cluster.layout.replicas.map((replica) => new StoreClient(cluster.layout, replica));
  const deadline = performance.now() + convergeMs;
  let problem = '';
  try {
    while (performance.now() < deadline) {
      try {
        const states = await Promise.all(clients.map((client) => stateOf(client)));
        const positions = states.map(
          ({ revision, compactRevision }) => `${revision} (compacted to ${compactRevision})`,
        );
        if (new Set(positions).size === 1) return { states, problems: [] };
        problem = states.map(({ member }, i) => `${member} at ${positions[i]}`).join(', ');
      } catch (error) {
        problem = messageOf(error);
      }
      await sleep(100);
    }
    const settled = await Promise.allSettled(clients.map((client) => stateOf(client)));
    const states = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    return { states, problems: [`members did not reach the same revisions within ${convergeMs / 1000} s: ${problem}`] };
  } finally {
    for (const client of clients) client.close();
  }
}

async function stateOf(client: StoreClient): Promise<MemberState> {
  const status = await client.call<StatusResponse>('Maintenance/Status', {}, 2000);
  const revision = status.header?.revision ?? 0;
  const { hash, compactRevision } = await client.call<HashKVResponse>('Maintenance/HashKV', { revision }, 5000);
  return {
    member: client.member,
    revision,
    compactRevision,
    hash: String(hash),
    appliedIndex: status.raftAppliedIndex,
  };
}

/** Reads one member's watch events for the load generator's keys, from revision `from` to revision `until`. */
function historyOf(client: StoreClient, from: number, until: number): Promise<Event[]> {
  let timer: NodeJS.Timeout | undefined;
  return new Promise<Event[]>((resolve, reject) => {
    const found: Event[] = [];
    const request = { key: prefix, rangeEnd: prefixEnd, startRevision: from };
    timer = setTimeout(() => open.cancel(), readMs);
    const open = openWatch(
      client,
      request,
      ({ kind, events = [], reason }) => {
        if (kind === 'canceled') reject(new Error(reason ?? 'cancelled'));
        for (const event of events) found.push(event);
        if ((found.at(-1)?.kv.modRevision ?? 0) < until) return;
        open.cancel();
        resolve(found);
      },
      (reason) =>
        reject(new Error(`the watch ended at revision ${found.at(-1)?.kv.modRevision ?? 0} of ${until}: ${reason}`)),
    );
  }).finally(() => clearTimeout(timer));
}

/**
 * Checks that each member's history has exactly the events in `truth`. These are the events that a watch recorded
 * during the run, for the keys that the load generator writes.
 */
export async function checkMemberHistories(
  cluster: ClusterUnderLoad,
  truth: readonly RevisionRecord[],
  compactRevision: number,
): Promise<Violation[]> {
  const last = truth.at(-1)?.revision ?? 0;
  const from = Math.max(compactRevision + 1, truth[0]?.revision ?? 0);
  const expected = truth.filter(({ revision }) => revision >= from);
  const violations: Violation[] = [];
  const add = (text: string): void => void violations.push(violation('MemberHistory', text));
  for (const replica of cluster.layout.replicas) {
    if (expected.length === 0) break;
    const client = new StoreClient(cluster.layout, replica);
    try {
      const revisions = Map.groupBy(await historyOf(client, from, last), ({ kv }) => kv.modRevision);
      const known = new Set(expected.map(({ revision }) => revision));
      for (const { revision, events } of expected) {
        const difference = eventsDifference(events, revisions.get(revision) ?? []);
        if (difference !== undefined) add(`${replica.name}, revision ${revision}: ${difference}`);
      }
      for (const revision of revisions.keys()) {
        if (revision <= last && !known.has(revision))
          add(`${replica.name} has revision ${revision}, which no watch delivered`);
      }
    } catch (error) {
      add(`cannot read the history of ${replica.name}: ${messageOf(error)}`);
    } finally {
      client.close();
    }
  }
  return violations.slice(0, 20);
}
