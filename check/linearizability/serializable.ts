import type { Claims } from './by-revision.ts';
import { resultDifference } from '../difference.ts';
import { evaluate } from '../evaluate.ts';
import { isSerializable, type Operation } from '../history.ts';
import type { Findings } from '../report.ts';
import { sightingsIn } from '../sightings.ts';
import type { Timeline } from '../timeline.ts';

/**
 * Checks serializable reads. They may be stale, but each must show the true state at its revision, and that revision
 * must exist when the read returns. Until a member restarts (a new `session`), its reads must not go back in time.
 */
export function checkSerializable(
  timeline: Timeline,
  operations: readonly Operation[],
  claims: Claims,
  findings: Findings,
): void {
  const reads = operations.filter(({ request }) => isSerializable(request));
  const sessions = new Map<string, Operation[]>();
  for (const operation of reads) {
    const { outcome, member, session } = operation;
    if (outcome.status !== 'ok') continue;
    const text = problemOf(timeline, operation, claims);
    if (text !== undefined) findings.addAbout('Serializable', text, operation);
    if (session !== undefined) sessions.getOrInsert(`${member ?? ''}/${session}`, []).push(operation);
  }
  for (const list of sessions.values()) checkSession(list, findings);
}

const revisionOf = ({ outcome }: Operation): number => (outcome.status === 'ok' ? outcome.response.revision : 0);

function problemOf(timeline: Timeline, operation: Operation, claims: Claims): string | undefined {
  const { outcome, request } = operation;
  if (outcome.status !== 'ok') return undefined;
  const { revision } = outcome.response;
  if (revision < timeline.first || revision > timeline.last)
    return `read from revision ${revision}, which never existed`;
  const effect = evaluate(timeline.view(revision), request);
  if ('error' in effect) return `should be refused as ${effect.error}`;
  const text = resultDifference(effect.result, outcome.response);
  if (text !== undefined) return `wrong answer at revision ${revision}: ${text}`;
  const maker = claims.get(revision);
  if (maker === undefined || maker === 'lease-end' || maker.call <= (operation.return ?? Infinity)) return undefined;
  return `read from the future: revision ${revision} was made by #${maker.id}, called later`;
}

function checkSession(reads: readonly Operation[], findings: Findings): void {
  const sightings = sightingsIn(reads);
  for (const read of reads) {
    const highest = sightings.highestBefore(read.call)?.operation;
    if (highest === undefined || revisionOf(highest) <= revisionOf(read)) continue;
    const text = `a member went back in time, from revision ${revisionOf(highest)} to ${revisionOf(read)}`;
    findings.addAbout('Serializable', text, highest, read);
  }
}
