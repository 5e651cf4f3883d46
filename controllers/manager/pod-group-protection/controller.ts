import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { podGroups, pods } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { protectionController } from '../protection.ts';
import { changed, watch } from '../watch.ts';

/** The finalizer `scheduling.k8s.io/podgroup-protection` keeps a pod group until all its pods have ended. */
export function podGroupProtectionController(context: ControllerContext): Controller {
  const members = context.informers.informer(pods).lister;
  return protectionController(context, {
    name: 'podgroupprotection',
    for: podGroups,
    finalizer: 'scheduling.k8s.io/podgroup-protection',
    isOptional: true,
    isUsed: ({ metadata }) =>
      members
        .list(metadata?.namespace)
        .some((pod) => pod.spec?.schedulingGroup?.podGroupName === metadata?.name && !isPodFinished(pod)),
    watches: [
      watch(pods, {
        on: ['updated', 'deleted'],
        when: changed(isPodFinished),
        wakes: ({ metadata, spec }) =>
          spec?.schedulingGroup && `${metadata?.namespace}/${spec.schedulingGroup.podGroupName}`,
      }),
    ],
  });
}
