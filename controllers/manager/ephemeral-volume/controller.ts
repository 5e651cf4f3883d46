import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { isPodActive } from '../../../api/pods/pod-phase.ts';
import { foreignClaimText, ephemeralClaimName } from '../../../api/pods/pod-references.ts';
import type { PersistentVolumeClaim, Pod, Volume } from '../../../api/types/core-v1.ts';
import { isAlreadyExists, messageOf } from '../../../client/api-errors.ts';
import { persistentVolumeClaims, pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import { controllerRef } from '../claim.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';

/** Returns the claim of an ephemeral volume. The pod owns it, so both are deleted together. */
function claimFor(pod: Pod, volume: Volume): PersistentVolumeClaim {
  const { metadata, spec } = volume.ephemeral?.volumeClaimTemplate ?? { spec: {} };
  return {
    metadata: {
      name: ephemeralClaimName(pod, volume),
      namespace: pod.metadata?.namespace,
      labels: metadata?.labels,
      annotations: metadata?.annotations,
      ownerReferences: [controllerRef(pods, pod)],
    },
    spec,
  };
}

const ephemeralVolumes = ({ spec }: Pod): Volume[] => (spec?.volumes ?? []).filter(({ ephemeral }) => ephemeral);

/** the index of pods by the keys of the claims that their ephemeral volumes need */
const claimIndex = 'ephemeralClaim';

/** Creates the claims of `ephemeral` volumes. */
export function ephemeralVolumeController(context: ControllerContext): Controller {
  const recorder = context.recorder('ephemeral_volume');
  const claims = context.informers.informer(persistentVolumeClaims).lister;
  const users = context.informers.informer(pods);
  users.addIndex(claimIndex, (pod) => ephemeralVolumes(pod).map((volume) => keyOf(claimFor(pod, volume))));
  const usersOf = (claim: PersistentVolumeClaim): string[] => users.lister.byIndex(claimIndex, keyOf(claim)).map(keyOf);

  const createClaim = async (pod: Pod, volume: Volume): Promise<void> => {
    const claim = claimFor(pod, volume);
    const warn = (text: string): void =>
      recorder.event(pods, pod, 'Warning', 'FailedBinding', `ephemeral volume ${volume.name}: ${text}`);
    const found = claims.get(claim.metadata?.name ?? '', pod.metadata?.namespace);
    if (found !== undefined) {
      if (!isControlledBy(found, pod)) warn(foreignClaimText(found, pod));
      return;
    }
    try {
      await context.client.resource(persistentVolumeClaims).create(claim, pod.metadata?.namespace);
    } catch (error) {
      // if the claim exists but is not cached yet, the next reconcile checks its owner
      if (!isAlreadyExists(error)) warn(`create PVC ${claim.metadata?.name}: ${messageOf(error)}`);
      throw error;
    }
  };

  return reconciler(context, {
    name: 'ephemeral_volume',
    for: pods,
    only: (pod) => ephemeralVolumes(pod).length > 0 && isPodActive(pod),
    when: (_, before) => before === undefined,
    watches: [watch(persistentVolumeClaims, { on: ['deleted'], wakes: usersOf })],
    async reconcile(pod) {
      for (const volume of ephemeralVolumes(pod)) await createClaim(pod, volume);
    },
  });
}
