import { rfc3339, systemClock } from '../../base/clock.ts';
import { briefOf } from '../../diagnosis/model/brief.ts';
import type { ChangeList, ChangesRequest, ChangeView, Minute } from '../../diagnosis/model/changes.ts';
import { differencesOf } from '../../diagnosis/model/differences.ts';
import type { Handler } from './exchange.ts';
import { changeAgeMsMax, type Change, type ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import type { FeedState } from './record/feed-record.ts';
import { sendChanges } from './send-changes.ts';

const changesMax = 500;
const minuteMs = 60_000;

function viewOf(record: ClusterRecord, change: Change): ChangeView {
  const { before, after } = record.versionsOf(change);
  const shown = after ?? before;
  return {
    id: change.id,
    at: new Date(change.atMs).toISOString(),
    type: change.type,
    link: change.object.link,
    differences: before !== undefined && after !== undefined ? differencesOf(before, after) : [],
    level: shown === undefined ? 'good' : briefOf(shown).level,
  };
}

export function changeList(
  record: ClusterRecord,
  { hasPast }: Pick<FeedState, 'hasPast'>,
  request: ChangesRequest,
  nowMs: number,
): ChangeList {
  const { namespace, uid, isWhole } = request;
  const count = Math.min(request.count, changesMax);
  const found: Change[] = [];
  const lastMinute = Math.floor(nowMs / minuteMs);
  const length = changeAgeMsMax / minuteMs;
  const intended = Array.from({ length }, () => 0);
  const others = Array.from({ length }, () => 0);
  for (const change of record.changes()) {
    const { link } = change.object;
    if (namespace !== '' && link.namespace !== namespace) continue;
    if (uid !== '' && link.uid !== uid) continue;
    const minute = length - 1 - (lastMinute - Math.floor(change.atMs / minuteMs));
    const counts = change.isIntended ? intended : others;
    if (minute >= 0) counts[minute] = (counts[minute] ?? 0) + 1;
    if (found.length <= count && (isWhole || change.isIntended)) found.push(change);
  }
  const minutes: Minute[] = intended.map((each, i) => ({
    at: rfc3339((lastMinute - length + 1 + i) * minuteMs),
    intended: each,
    others: others[i] ?? 0,
  }));
  return {
    changes: found.slice(0, count).map((change) => viewOf(record, change)),
    minutes,
    hasMore: found.length > count,
    since: rfc3339(Math.max(record.beginMs, nowMs - changeAgeMsMax)),
    isComplete: hasPast,
  };
}

/** Sends the most recent changes to the browser, and resends the list when it changes. */
export const showChanges = (record: ClusterRecord, feed: FeedState): Handler<'changes'> =>
  sendChanges(record, {
    read: (request) => changeList(record, feed, request, systemClock.nowMs()),
    againMs: minuteMs,
  });
