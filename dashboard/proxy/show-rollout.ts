import { rolloutOf, type ObjectHistory, type Rollout } from '../../diagnosis/model/rollout.ts';
import type { ObjectRef } from '../model/drafts.ts';
import type { Handler } from './exchange.ts';
import type { ClusterRecord, Recorded } from '../../diagnosis/record/cluster-record.ts';
import { podsOwnedBy } from '../../diagnosis/record/pods-below.ts';
import { sendChanges } from './send-changes.ts';

const podsMax = 100;
const againMs = 60_000;

function readRollout(record: ClusterRecord, of: ObjectRef): Rollout {
  const top = record.named(of);
  if (top === undefined) return { since: '', frames: [] };
  const lifeOf = (object: Recorded): ObjectHistory => ({ link: object.link, versions: record.lifeOf(object) });
  const sets = record.ownedBy(top.link.uid).filter(({ link }) => link.kind === 'replicasets.apps');
  const pods = podsOwnedBy(record, of, true).sort((a, b) => a.createdMs - b.createdMs);
  const workload = lifeOf(top);
  const owners = sets.length > 0 ? sets.sort((a, b) => a.createdMs - b.createdMs).map(lifeOf) : [workload];
  return rolloutOf(workload, owners, pods.slice(-podsMax).map(lifeOf), record.beginMs);
}

/** Sends the last rollout of a workload, and sends updates while it is in progress. */
export const showRollout = (record: ClusterRecord): Handler<'rollout'> =>
  sendChanges(record, { read: (of) => readRollout(record, of), againMs });
