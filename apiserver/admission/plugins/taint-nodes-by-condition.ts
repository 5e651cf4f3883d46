import type { Node } from '../../../api/types/core-v1.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

const taint = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' } as const;

/** Adds a taint to new nodes, so that they get no pods until they are ready. */
export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  resources: ['nodes'],
  mutate(request) {
    if (request.operation !== 'CREATE' || request.subresource !== '') return;
    const node = request.object as unknown as Node;
    const own = node.spec?.taints ?? [];
    if (own.some(({ key, effect }) => key === taint.key && effect === taint.effect)) return;
    node.spec = { ...node.spec, taints: [...own, { ...taint }] };
  },
};
