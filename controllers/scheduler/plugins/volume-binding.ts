import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import { storageClassOf } from '../../../api/volumes/binding.ts';
import { scoreMax, type FilterPlugin, type ScorePlugin } from '../framework.ts';
import { decideClaims, podVolumesOf, reachesBoundVolumes, freeCapacityOn, type PodVolumes } from '../pod-volumes.ts';
import { shapeScore, type ShapePoint } from './resource-scores.ts';

/** Accepts a node if the pod's bound volumes are accessible there, and each unbound claim can get a volume there. */
export const volumeBinding: FilterPlugin<PodVolumes> = {
  name: 'VolumeBinding',
  wakenBy: ['node-added', 'node-changed', 'storage-changed'],
  prepareFilter: ({ pod }, { storage }) => podVolumesOf(pod, storage),
  refusesAll: ({ refusal }) => refusal,
  filter(state, { node }) {
    const found = decideClaims(state, node);
    const reason = typeof found === 'string' ? found : undefined;
    if (reachesBoundVolumes(state, node)) return reason;
    return ["node(s) didn't match PersistentVolume's node affinity", ...(reason === undefined ? [] : [reason])];
  },
};

interface Use {
  wanted: number;
  capacity: number;
}

const bytesOf = (quantity: string | undefined): number => amountOf('storage', quantity ?? '0');

/**
 * Returns the requested bytes and the capacity per storage class for the pod's unbound claims. If any claims match
 * existing volumes, only those claims and volumes count. Otherwise the capacity is what the CSI driver can provision.
 */
function usesOf(state: PodVolumes, node: Node): Use[] {
  const found = decideClaims(state, node);
  const decisions = typeof found === 'string' ? [] : found;
  const isStatic = decisions.some(({ volume }) => volume !== undefined);
  const uses = new Map<string, Use>();
  for (const { claim, volume } of decisions) {
    const wanted = state.waiting.find((one) => one.claim === claim);
    if (wanted === undefined || (isStatic && volume === undefined)) continue;
    const room = isStatic ? undefined : freeCapacityOn(node, wanted);
    if (room === 'unknown') continue;
    const use = uses.getOrInsert(storageClassOf(claim), { wanted: 0, capacity: 0 });
    use.wanted += bytesOf(claim.spec?.resources?.requests?.['storage']);
    // count a driver's free capacity once, because all claims share it. For existing volumes, sum the sizes
    use.capacity = room ? bytesOf(room.capacity) : use.capacity + bytesOf(volume?.spec?.capacity?.['storage']);
  }
  return [...uses.values()];
}

const mostFree: readonly ShapePoint[] = [
  { utilization: 0, score: 10 },
  { utilization: 100, score: 0 },
];

/** Prefers nodes where the pod's new volumes leave the most free capacity. */
export const volumeBindingScore = (shape = mostFree): ScorePlugin<PodVolumes> => ({
  name: 'VolumeBinding',
  weight: 1,
  prepareScore({ pod }, { storage }) {
    const found = podVolumesOf(pod, storage);
    return found?.waiting.length ? found : undefined;
  },
  score(state, { node }) {
    const uses = usesOf(state, node);
    if (uses.length === 0) return 0;
    const scores = uses.map(({ wanted, capacity }) =>
      shapeScore(shape, capacity === 0 || wanted > capacity ? scoreMax : Math.floor((wanted * scoreMax) / capacity)),
    );
    return Math.round(scores.reduce((sum, score) => sum + score, 0) / scores.length);
  },
});
