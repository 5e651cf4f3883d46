import type { Pod } from '../../api/types/core-v1.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { nodes } from '../../client/resources.ts';
import { ClusterCache } from '../../controllers/scheduler/cache/cluster-cache.ts';
import { clusterListers, type ListerOf } from '../../controllers/scheduler/cache/cluster-listers.ts';
import { PodFilter } from '../../controllers/scheduler/pod-filter.ts';
import { podInfoOf } from '../../controllers/scheduler/cache/pod-info.ts';
import type { NodeVerdict } from '../../diagnosis/model/evidence.ts';
import { refusalText } from '../../diagnosis/model/causes/scheduling-causes.ts';
import { kindId } from '../../diagnosis/model/kinds.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { objectsAt } from '../../diagnosis/record/past.ts';
import { recordLister } from './record/record-lister.ts';

/** The number of pods to read before yielding to the event loop. */
const sliceObjects = 300;
const verdictsMax = 200;

/** Nodes and pods, as the scheduler sees them. */
async function clusterOf(record: ClusterRecord, atMs: number): Promise<ClusterCache> {
  const lister: ListerOf = ({ resource, group }) => recordLister(record, kindId(resource, group), atMs);
  const cache = new ClusterCache(clusterListers(lister));
  for (const node of lister(nodes).list()) cache.setNode(node);
  let count = 0;
  for (const object of objectsAt(record, 'pods', '', atMs)) {
    if (++count % sliceObjects === 0) await nextTurn();
    const pod = record.versionAt(object, atMs) as Pod | undefined;
    if (pod?.spec?.nodeName) cache.setPod(pod);
  }
  return cache;
}

export interface Verdicts {
  readonly nodes: readonly NodeVerdict[];
  /** the number of nodes that pass all filters for the pod */
  readonly suitable: number;
}

/**
 * Returns why each node refuses the pod, by running the scheduler's own filters. A pending pod's message says only how
 * many nodes refused it for each reason, not which nodes.
 */
export async function nodeVerdicts(record: ClusterRecord, pod: Pod, atMs: number): Promise<Verdicts> {
  const cluster = await clusterOf(record, atMs);
  const filter = new PodFilter(podInfoOf(pod), cluster);
  const verdicts: NodeVerdict[] = [];
  let suitable = 0;
  for (const node of cluster.nodes) {
    const refusal = filter.refusal(node);
    if (refusal === undefined) suitable++;
    else if (verdicts.length < verdictsMax) {
      verdicts.push({ node: node.name, filter: refusal.plugin.name, reasons: refusal.reasons.map(refusalText) });
    }
  }
  return { nodes: verdicts.sort((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true })), suitable };
}
