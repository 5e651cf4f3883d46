import type {
  CSIPersistentVolumeSource,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../api/types/core-v1.ts';
import type { CSIDriver, VolumeAttachment } from '../../../api/types/storage-v1.ts';
import { claimNamesOf } from '../../../api/pods/pod-references.ts';
import { ifFound, isAlreadyExists } from '../../../client/api-errors.ts';
import {
  csiDrivers,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  volumeAttachments,
} from '../../../client/resources.ts';
import { attachmentName, uniqueVolumeName } from '../../../client/volume-attachment.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { isPodFinished } from '../pod-state.ts';
import { changed, watch } from '../watch.ts';

export interface AttachmentInput {
  readonly pods: readonly Pod[];
  readonly claimNamed: (namespace: string, name: string) => PersistentVolumeClaim | undefined;
  readonly volumeNamed: (name: string) => PersistentVolume | undefined;
  readonly driverNamed: (name: string) => CSIDriver | undefined;
  readonly volumesInUseOn: (nodeName: string) => readonly string[];
}

const attachmentFor = (source: CSIPersistentVolumeSource, volume: string, nodeName: string): VolumeAttachment => ({
  metadata: { name: attachmentName(source, nodeName) },
  spec: { attacher: source.driver, nodeName, source: { persistentVolumeName: volume } },
});

/**
 * The wanted attachments by name, one for each volume of a pod on a node. A pod disappears only after its node has
 * unmounted its volumes. A finished pod that still exists keeps an attachment only while the node's `volumesInUse`
 * lists the volume.
 */
function wantedAttachments(input: AttachmentInput): Map<string, VolumeAttachment> {
  const wanted = new Map<string, VolumeAttachment>();
  for (const pod of input.pods) {
    const nodeName = pod.spec?.nodeName;
    if (!nodeName) continue;
    for (const name of claimNamesOf(pod)) {
      const volumeName = input.claimNamed(pod.metadata?.namespace ?? '', name)?.spec?.volumeName ?? '';
      const csi = input.volumeNamed(volumeName)?.spec?.csi;
      if (!csi || input.driverNamed(csi.driver)?.spec.attachRequired === false) continue;
      const uniqueName = uniqueVolumeName(csi.driver, csi.volumeHandle);
      if (isPodFinished(pod) && !input.volumesInUseOn(nodeName).includes(uniqueName)) continue;
      const attachment = attachmentFor(csi, volumeName, nodeName);
      wanted.set(attachment.metadata?.name ?? '', attachment);
    }
  }
  return wanted;
}

const everything = 'all';

/** Asks the attachers of CSI drivers to attach the volumes of pods to their nodes, and to detach them. */
export function attachDetachController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const running = informers.informer(pods).lister;
  const claims = informers.informer(persistentVolumeClaims).lister;
  const volumes = informers.informer(persistentVolumes).lister;
  const drivers = informers.informer(csiDrivers).lister;
  const hosts = informers.informer(nodes).lister;
  const attachments = informers.informer(volumeAttachments).lister;
  const wakes = (): string => everything;
  return keyReconciler(context, {
    name: 'attachdetach',
    watches: [
      watch(pods, {
        when: changed((pod) => [pod.spec?.nodeName, isPodFinished(pod)]),
        wakes: (pod) => (claimNamesOf(pod).length > 0 ? everything : undefined),
      }),
      watch(persistentVolumeClaims, { on: ['updated'], when: changed(({ spec }) => spec?.volumeName), wakes }),
      watch(persistentVolumes, { on: ['added'], when: ({ spec }) => spec?.csi !== undefined, wakes }),
      watch(nodes, { when: changed(({ status }) => status?.volumesInUse), wakes }),
      watch(csiDrivers, { wakes }),
      watch(volumeAttachments, { on: ['added', 'deleted'], wakes }),
    ],
    async reconcile() {
      const wanted = wantedAttachments({
        pods: running.list(),
        claimNamed: (namespace, name) => claims.get(name, namespace),
        volumeNamed: (name) => volumes.get(name),
        driverNamed: (name) => drivers.get(name),
        volumesInUseOn: (name) => hosts.get(name)?.status?.volumesInUse ?? [],
      });
      const resource = client.resource(volumeAttachments);
      for (const { metadata } of attachments.list()) {
        const name = metadata?.name ?? '';
        // a name without `csi-` belongs to another program's attachment
        if (wanted.has(name) || !name.startsWith('csi-') || metadata?.deletionTimestamp) continue;
        await ifFound(resource.delete(name));
      }
      for (const [name, attachment] of wanted) {
        if (attachments.get(name) !== undefined) continue;
        await resource.create(attachment).catch((error: unknown) => {
          if (!isAlreadyExists(error)) throw error;
        });
      }
    },
  });
}
