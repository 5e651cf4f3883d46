import type { Pod } from '../../../api/types/core-v1.ts';
import type { CriClient } from '../../cri/client.ts';
import { containerState } from '../../cri/types.ts';
import { podLabels } from '../plan/observed-pod.ts';

/** Removes the containers of ended pods. Their logs stay. */
export async function removeEndedContainers(cri: Pick<CriClient, 'call'>, ended: readonly Pod[]): Promise<void> {
  const uids = new Set(ended.map(({ metadata }) => metadata?.uid));
  const filter = { state: { state: containerState.exited } };
  const { containers } = await cri.call('ListContainers', { filter });
  for (const { id, labels } of containers) {
    if (uids.has(labels[podLabels.uid])) await cri.call('RemoveContainer', { containerId: id });
  }
}
