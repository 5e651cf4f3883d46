import type { Pod } from '../../../api/types/core-v1.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const hostname = 'kubernetes.io/hostname';

/**
 * Allows required anti-affinity only with the hostname as topology key, because otherwise one pod could block a whole
 * zone.
 */
export const limitPodHardAntiAffinityTopology: AdmissionPlugin = {
  name: 'LimitPodHardAntiAffinityTopology',
  resources: ['pods'],
  validate(request) {
    if (request.operation === 'DELETE' || request.subresource !== '') return;
    const { spec } = request.object as unknown as Pod;
    const terms = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const wide = terms.find(({ topologyKey }) => topologyKey !== hostname);
    if (wide === undefined) return;
    const what = 'affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey';
    throw refusal(request, `${what} ${wide.topologyKey} but only key ${hostname} is allowed`);
  },
};
