import type { Pod } from '../../../api/types/core-v1.ts';
import type { KubeletSettings, PriorityGrace } from '../configuration/fields.ts';
import { systemCriticalPriority } from '../eviction/rank-pods.ts';

export interface ShutdownStep {
  readonly pods: readonly Pod[];
  /** the grace period of this step's pods. The next step begins when they have stopped, or soon after this period */
  readonly graceMs: number;
}

type ShutdownSettings = Pick<
  KubeletSettings,
  'shutdownGracePeriod' | 'shutdownGracePeriodCriticalPods' | 'shutdownGracePeriodByPodPriority'
>;

/**
 * Returns the grace periods, the lowest priority first.
 * Without `shutdownGracePeriodByPodPriority`, there is one for ordinary pods and one for critical ones.
 */
export function shutdownGraces(settings: ShutdownSettings): readonly PriorityGrace[] {
  const { shutdownGracePeriod, shutdownGracePeriodCriticalPods, shutdownGracePeriodByPodPriority } = settings;
  if (shutdownGracePeriodByPodPriority.length > 0) {
    return [...shutdownGracePeriodByPodPriority].sort((a, b) => a.priority - b.priority);
  }
  if (shutdownGracePeriod === 0) return [];
  const ordinaryMs = shutdownGracePeriod - shutdownGracePeriodCriticalPods;
  return [
    { priority: 0, shutdownGracePeriodSeconds: ordinaryMs / 1000 },
    { priority: systemCriticalPriority, shutdownGracePeriodSeconds: shutdownGracePeriodCriticalPods / 1000 },
  ];
}

/** Returns the sum of all grace periods, or 0 if graceful shutdown is off. */
export const shutdownMs = (settings: ShutdownSettings): number =>
  shutdownGraces(settings).reduce((sum, { shutdownGracePeriodSeconds }) => sum + shutdownGracePeriodSeconds * 1000, 0);

/** Puts each pod in the last step whose priority is at most the pod's. Pods below all steps go in the first one. */
export function planShutdown(pods: readonly Pod[], settings: ShutdownSettings): ShutdownStep[] {
  const graces = shutdownGraces(settings);
  const stepOf = ({ spec }: Pod): number =>
    Math.max(
      0,
      graces.findLastIndex(({ priority }) => (spec?.priority ?? 0) >= priority),
    );
  return graces
    .map(({ shutdownGracePeriodSeconds }, i) => ({
      pods: pods.filter((pod) => stepOf(pod) === i),
      graceMs: shutdownGracePeriodSeconds * 1000,
    }))
    .filter((step) => step.pods.length > 0);
}
