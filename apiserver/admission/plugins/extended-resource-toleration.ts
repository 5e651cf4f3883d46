import { mainAndInit } from '../../../api/pods/containers.ts';
import { isExtended } from '../../../api/validation/resource-names.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

/**
 * Adds a toleration for each extended resource that a pod requests, such as `example.com/gpu`. Administrators can taint
 * nodes with the resource's name, to reserve those nodes for pods that request it.
 */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  resources: ['pods'],
  mutate(request) {
    if (request.operation === 'DELETE' || request.subresource !== '') return;
    const { spec } = request.object as unknown as Pod;
    if (spec === undefined) return;
    const containers = mainAndInit(spec);
    const names = new Set(containers.flatMap(({ resources }) => Object.keys(resources?.requests ?? {})));
    for (const key of [...names].filter(isExtended).sort()) {
      const tolerations = (spec.tolerations ??= []);
      const has = tolerations.some(
        (own) => own.key === key && own.operator === 'Exists' && own.effect === 'NoSchedule',
      );
      if (!has) tolerations.push({ key, operator: 'Exists', effect: 'NoSchedule' });
    }
  },
};
