import { describeKv } from '../describe.ts';
import type { LockTaken } from '../history.ts';
import type { Findings } from '../report.ts';
import type { Timeline } from '../timeline.ts';

/**
 * Checks that at the revision of each Lock response, the client's key is the oldest under the lock's prefix. Nobody
 * else can hold the lock before that key is deleted, since no older key can appear later.
 */
export function checkLocks(locks: readonly LockTaken[], timeline: Timeline, findings: Findings): void {
  for (const { name, key, revision, member, created } of locks) {
    const waiters = timeline.list(`${name}/`, `${name}0`, revision);
    const own = created ?? waiters.find((kv) => kv.key === key)?.createRevision;
    const older = waiters.find((kv) => own !== undefined && kv.createRevision < own);
    if (own !== undefined && older === undefined) continue;
    const why = older === undefined ? 'its key does not exist' : `${describeKv(older)} is older`;
    findings.add('Exclusive', `${member} gave lock ${name} to ${key} at revision ${revision}, but ${why}`);
  }
}
