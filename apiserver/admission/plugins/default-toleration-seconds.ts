import type { Pod, Toleration } from '../../../api/types/core-v1.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';

/** How long a pod stays on a not-ready or unreachable node, unless it has its own toleration for that. */
export interface TolerationSeconds {
  readonly notReady: number;
  readonly unreachable: number;
}

const secondsDefault: TolerationSeconds = { notReady: 300, unreachable: 300 };

const tolerates = (toleration: Toleration, key: string): boolean =>
  (toleration.key === key || !toleration.key) && (toleration.effect === 'NoExecute' || !toleration.effect);

export const defaultTolerationSeconds = (seconds = secondsDefault): AdmissionPlugin => ({
  name: 'DefaultTolerationSeconds',
  resources: ['pods'],
  mutate(request) {
    const { operation, subresource } = request;
    // this also runs on updates, because reapplying a pod's manifest would otherwise drop the default tolerations
    if (subresource !== '' || operation === 'DELETE') return;
    const { spec } = request.object as unknown as Pod;
    if (spec === undefined) return;
    const own = spec.tolerations ?? [];
    const missing = [
      { key: 'node.kubernetes.io/not-ready', tolerationSeconds: seconds.notReady },
      { key: 'node.kubernetes.io/unreachable', tolerationSeconds: seconds.unreachable },
    ].filter(({ key }) => !own.some((toleration) => tolerates(toleration, key)));
    const added = missing.map(({ key, tolerationSeconds }): Toleration => ({
      key,
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds,
    }));
    if (added.length > 0) spec.tolerations = [...own, ...added];
  },
});
