import { systemClock } from '../../base/clock.ts';
import { haltedNodeProblems, replicaProblems } from '../../diagnosis/model/replica-problems.ts';
import type { ReplicasView } from '../../diagnosis/model/replicas.ts';
import type { Handler } from './exchange.ts';
import { ProblemFinder } from '../../diagnosis/problem-finder.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import type { FeedState } from './record/feed-record.ts';
import { sendChanges } from './send-changes.ts';
import { type KnownReplicas } from './show-replicas.ts';

const brokenMax = 20;
const problemsMax = 200;
/** Recheck this often even if no object changes, because some states count as a problem only after a timeout. */
const recheckMs = 5000;

const momentOf = (at: string): number => (at === '' ? Infinity : Date.parse(at));

/**
 * Returns a getter for the last known state of the replicas and nodes. A call also starts a refresh in the
 * background, at most once per `recheckMs`.
 */
function replicaWatch(source: KnownReplicas | undefined): () => ReplicasView | undefined {
  let readMs: number = -Infinity;
  return () => {
    const nowMs = systemClock.monotonicMs();
    if (source !== undefined && nowMs - readMs >= recheckMs) {
      readMs = nowMs;
      // do not await: a replica that does not answer must not delay the first list of problems
      source.read().catch(() => {});
    }
    return source?.latest();
  };
}

function whyUnchecked(feed: FeedState, namespace: string): string | undefined {
  const isOutside = feed.inNamespace.has('pods') && namespace !== '' && namespace !== feed.namespace;
  return isOutside
    ? `You may not list the pods of all namespaces, so the dashboard checks only your context's namespace, ${feed.namespace}.`
    : feed.podsRefusal;
}

/** Sends the list of problems, and again when it changes. */
export function showProblems(
  record: ClusterRecord,
  feed: FeedState,
  replicas: KnownReplicas | undefined,
): Handler<'problems'> {
  const ownState = replicaWatch(replicas);
  const finder = new ProblemFinder(record, feed.knows);
  return sendChanges(record, {
    read: async ({ namespace, at }) => {
      const isWhole = at === '' && namespace === '';
      const { problems: found, objects } = await finder.find(namespace, systemClock.nowMs(), momentOf(at));
      const own = isWhole ? ownState() : undefined;
      const more = own ? [...replicaProblems(own.replicas), ...haltedNodeProblems(own.halted, record, found)] : [];
      const problems = [...more, ...found];
      return {
        problems: problems.slice(0, problemsMax).map((each) => ({ ...each, broken: each.broken.slice(0, brokenMax) })),
        more: Math.max(0, problems.length - problemsMax),
        objects,
        pods: feed.pods,
        isReady: feed.isReady,
        unchecked: whyUnchecked(feed, namespace),
        ...(feed.inNamespace.has('pods') && { onlyNamespace: feed.namespace }),
      };
    },
    againMs: recheckMs,
  });
}
