import { claimProtection, volumeProtection } from '../../../api/volumes/binding.ts';
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { persistentVolumeClaims, persistentVolumes, pods, volumeAttributesClasses } from '../../../client/resources.ts';
import { type KubeObject, keyOf } from '../../../client/types.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { protectionController } from '../protection.ts';
import { watch } from '../watch.ts';
import { claimKeysOf, unusedClaimController } from './unused-claims.ts';
import { isClassUsed, isVolumeUsed, useKeysOf, usesOf } from './usage.ts';

/** indexes pods by the claims whose deletion they block */
const blockedIndex = 'blockedClaim';

/**
 * The finalizer `kubernetes.io/pvc-protection` blocks a claim's deletion while a scheduled pod uses it.
 * The claim's Unused condition shows when the last pod stopped referencing it.
 */
export function claimProtectionController(context: ControllerContext): Controller {
  const running = context.informers.informer(pods);
  running.addIndex(blockedIndex, usesOf);
  const claims = context.informers.informer(persistentVolumeClaims).lister;
  /** terminating claims that the server showed as unused. They stay so, because the scheduler places no pod with one */
  const unused = new WeakSet<PersistentVolumeClaim>();
  const protection = protectionController(context, {
    name: 'pvcprotection',
    for: persistentVolumeClaims,
    finalizer: claimProtection,
    async isUsed(claim) {
      const namespace = claim.metadata?.namespace;
      if (useKeysOf(claim).some((key) => running.lister.byIndex(blockedIndex, key).length > 0)) return true;
      if (unused.has(claim)) return false;
      // List the pods from the API server, because the cache may not show a pod that was just scheduled.
      // The result also holds for the namespace's other claims that are already terminating.
      const terminating = [claim, ...claims.list(namespace).filter(({ metadata }) => metadata?.deletionTimestamp)];
      const { items } = await context.client.resource(pods).list({ namespace });
      const used = new Set(items.flatMap(usesOf));
      for (const each of terminating) if (!useKeysOf(each).some((key) => used.has(key))) unused.add(each);
      return !unused.has(claim);
    },
    watches: [
      watch(pods, {
        on: ['updated', 'deleted'],
        when: ({ metadata }, before) => before === undefined || metadata?.deletionTimestamp !== undefined,
        wakes: claimKeysOf,
      }),
    ],
  });
  return combinedController(protection, unusedClaimController(context));
}

/** The finalizer `kubernetes.io/pv-protection` blocks a volume's deletion while it is bound. */
export const volumeProtectionController = (context: ControllerContext): Controller =>
  protectionController(context, {
    name: 'pvprotection',
    for: persistentVolumes,
    finalizer: volumeProtection,
    isUsed: isVolumeUsed,
    usageFields: ['/status/phase'],
  });

/** `kubernetes.io/vac-protection` blocks the deletion of a VolumeAttributesClass while a volume or claim uses it. */
export function classProtectionController(context: ControllerContext): Controller {
  const volumes = context.informers.informer(persistentVolumes).lister;
  const claims = context.informers.informer(persistentVolumeClaims).lister;
  const classes = context.informers.informer(volumeAttributesClasses).lister;
  return protectionController(context, {
    name: 'vacprotection',
    for: volumeAttributesClasses,
    finalizer: 'kubernetes.io/vac-protection',
    isUsed: (object) => isClassUsed(object, volumes.list(), claims.list()),
    watches: [persistentVolumes, persistentVolumeClaims].map((ref) =>
      watch<KubeObject>(ref, { on: ['updated', 'deleted'], wakes: () => classes.list().map(keyOf) }),
    ),
  });
}
