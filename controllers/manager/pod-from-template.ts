import { clone } from '../../api/meta/clone.ts';
import type { Pod, PodTemplateSpec } from '../../api/types/core-v1.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { controllerRef } from './claim.ts';

/** Builds a pod from its owner's template, with the owner's name as the `generateName` prefix. */
export function podFromTemplate<O extends KubeObject>(
  ref: ResourceRef<O>,
  owner: O,
  source: PodTemplateSpec = {},
): Pod {
  const template = clone(source);
  return {
    metadata: {
      generateName: `${owner.metadata?.name ?? ''}-`,
      namespace: owner.metadata?.namespace,
      labels: template.metadata?.labels,
      annotations: template.metadata?.annotations,
      finalizers: template.metadata?.finalizers,
      ownerReferences: [controllerRef(ref, owner)],
    },
    spec: template.spec,
  };
}
