import { describeKv } from '../describe.ts';
import {
  mayBeApplied,
  type History,
  type LeaseName,
  type Operation,
  type RevisionRecord,
  type Time,
} from '../history.ts';
import type { LeaseTimes } from '../lease-times.ts';
import type { Findings } from '../report.ts';
import type { Timeline } from '../timeline.ts';

interface Life {
  /** the start time of the first call that may have revoked the lease */
  revokedFrom: Time;
  /** the revision in which the lease ended; absent if the lease had no keys */
  end?: RevisionRecord & { readonly time: Time };
}

function livesOf({ operations, revisions }: History): Map<LeaseName, Life> {
  const lives = new Map<LeaseName, Life>();
  const lifeOf = (lease: LeaseName): Life => lives.getOrInsert(lease, { revokedFrom: Infinity });
  for (const { request, outcome, call } of operations) {
    if (request.kind !== 'lease-revoke' || !mayBeApplied(outcome)) continue;
    const life = lifeOf(request.lease);
    life.revokedFrom = Math.min(life.revokedFrom, call);
  }
  for (const record of revisions) {
    const { leaseEnd, time } = record;
    if (leaseEnd !== undefined && time !== undefined) lifeOf(leaseEnd).end ??= { ...record, time };
  }
  return lives;
}

/**
 * Compares the recorded ends of leases (`RevisionRecord.leaseEnd`) with the answers that clients got:
 *
 *     keep-alive |---|ok, 3 s                 the lease must live for 3 s from the call, unless it is revoked
 *     end                  * revision 7
 *     keep-alive              |---|ok         too late: the lease had ended (etcd issue 20271)
 *
 * It is always a violation if a lease expires during a successful keep-alive: either the keep-alive came first and
 * should have prevented the expiry, or it came second and should have failed. A lease that is gone must have no keys.
 * Keep-alives are not checked if the lease's id was granted twice.
 */
export function checkLeaseLives(history: History, timeline: Timeline, leases: LeaseTimes, findings: Findings): void {
  const lives = livesOf(history);
  for (const operation of history.operations) {
    const { request, outcome } = operation;
    if (outcome.status !== 'ok') continue;
    const { response } = outcome;
    const add = (text: string): void => findings.addAbout('Lease', text, operation);
    if (request.kind === 'lease-revoke') {
      const left = keysOf(timeline, request.lease, response.revision);
      if (left !== undefined) add(`${left} survives lease ${request.lease}, which was revoked`);
    } else if (request.kind === 'lease-keep-alive' && response.kind === 'lease-keep-alive' && response.ttlSeconds > 0) {
      const life = lives.get(request.lease);
      if (life === undefined || leases.of(request.lease).length !== 1) continue;
      const text = keptAlive(history, operation, response.ttlSeconds, life);
      if (text !== undefined) add(text);
    }
  }
  for (const { revision, leaseEnd } of history.revisions) {
    const left = leaseEnd === undefined ? undefined : keysOf(timeline, leaseEnd, revision);
    if (left !== undefined)
      findings.add('Lease', `${left} survives the end of lease ${leaseEnd} in revision ${revision}`);
  }
}

function keptAlive(
  { unitsPerSecond }: History,
  { request, call }: Operation,
  ttlSeconds: number,
  { end, revokedFrom }: Life,
): string | undefined {
  if (end === undefined) return undefined;
  const { lease } = request as { lease: LeaseName };
  if (call > end.time) return `lease ${lease} had ended in revision ${end.revision} when it was kept alive`;
  if (unitsPerSecond === undefined || revokedFrom < end.time) return undefined;
  if (end.time >= call + ttlSeconds * unitsPerSecond) return undefined;
  return `lease ${lease} ended in revision ${end.revision}, less than one TTL after a keep-alive`;
}

/** Describes one key that is attached to `lease` at `revision`; undefined if there is none. */
function keysOf(timeline: Timeline, lease: LeaseName, revision: number): string | undefined {
  if (revision > timeline.last) return undefined;
  const kv = timeline.list('\0', '\0', revision).find((found) => found.lease === lease);
  return kv && describeKv(kv);
}
