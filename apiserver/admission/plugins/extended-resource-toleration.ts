import { mainAndInit } from '../../../api/pods/containers.ts';
import type { Pod, Toleration } from '../../../api/types/core-v1.ts';
import { isFor } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const isExtended = (name: string): boolean =>
  name.includes('/') && !name.includes('kubernetes.io/') && !name.startsWith('requests.');

/**
 * Adds a toleration for each extended resource that a pod requests, such as `example.com/gpu`. Administrators can taint
 * nodes with the resource's name, to reserve those nodes for pods that request it.
 */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  resources: ['pods'],
  mutate(request) {
    if (request.operation === 'DELETE' || request.subresource !== '' || !isFor(request, '', 'pods')) return;
    const { spec } = request.object as unknown as Pod;
    if (spec === undefined) return;
    const containers = mainAndInit(spec);
    const names = new Set(containers.flatMap(({ resources }) => Object.keys(resources?.requests ?? {})));
    for (const key of [...names].filter(isExtended).sort()) {
      const own: Toleration = { key, operator: 'Exists', effect: 'NoSchedule' };
      const others = (spec.tolerations ?? []).filter(
        (toleration) =>
          toleration.key !== key || toleration.operator !== 'Exists' || toleration.effect !== 'NoSchedule',
      );
      spec.tolerations = [...others, own];
    }
  },
};
