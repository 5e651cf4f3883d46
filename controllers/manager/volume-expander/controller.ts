import { isVolumeFor, provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { wantedGrowth } from '../local-volume/expansion.ts';
import { reconciler } from '../reconciler.ts';
import { changed } from '../watch.ts';
import { expanderOf } from './plan.ts';

const resizerAnnotation = 'volume.kubernetes.io/storage-resizer';

/**
 * Records an event on each claim that waits for expansion.
 * If a CSI driver replaced the volume's in-tree plugin, it also annotates the claim for that driver's resizer.
 */
export function volumeExpanderController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const recorder = context.recorder('volume_expand');
  const volumes = informers.informer(persistentVolumes).lister;
  return reconciler(context, {
    name: 'volume_expand',
    for: persistentVolumeClaims,
    only: (claim) => wantedGrowth(claim) !== undefined,
    when: changed(wantedGrowth),
    async reconcile(claim) {
      const volume = volumes.get(claim.spec?.volumeName ?? '');
      // Skip local volumes: `local-volume-provisioner-controller` expands them.
      const isLocal = volume?.metadata?.annotations?.[provisionedBy] === localProvisioner;
      if (volume === undefined || isLocal || !isVolumeFor(volume, claim)) return;
      const { message, driver } = expanderOf(volume);
      recorder.event(persistentVolumeClaims, claim, 'Normal', 'ExternalExpanding', message);
      if (driver === undefined || claim.metadata?.annotations?.[resizerAnnotation] === driver) return;
      const { name = '', namespace, uid } = claim.metadata ?? {};
      const change = { metadata: { uid, annotations: { [resizerAnnotation]: driver } } };
      await client.resource(persistentVolumeClaims).patch(name, 'merge', change, namespace);
    },
  });
}
