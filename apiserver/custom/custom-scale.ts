import { setAtPath, valueAtPath, wrongTypeAt } from '../../api/crd/scale-paths.ts';
import { newBadRequest } from '../../api/meta/status.ts';
import type { CustomResourceSubresourceScale } from '../../api/types/apiextensions-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ScaleAccess } from '../../api/kinds/kind.ts';

function read(object: KubeObject, path: string, wanted: 'int64' | 'string'): unknown {
  const wrong = wrongTypeAt(object, path, wanted);
  if (wrong !== undefined) throw newBadRequest(wrong);
  return valueAtPath(object, path);
}

/** Implements `/scale` of a custom resource with the field paths that its CRD specifies. */
export const scaleAccessOf = (paths: CustomResourceSubresourceScale): ScaleAccess<KubeObject> => ({
  replicas: (object) => Number(read(object, paths.specReplicasPath, 'int64') ?? 0),
  statusReplicas: (object) => Number(read(object, paths.statusReplicasPath, 'int64') ?? 0),
  selector: (object) => {
    const selector = paths.labelSelectorPath ? read(object, paths.labelSelectorPath, 'string') : '';
    return typeof selector === 'string' ? selector : '';
  },
  replicasPath: paths.specReplicasPath
    .replace(/^\./, '')
    .split('.')
    .map((part) => `f:${part}`),
  missingPath: (object) =>
    valueAtPath(object, paths.specReplicasPath) === undefined ? paths.specReplicasPath : undefined,
  setReplicas: (object, replicas) => setAtPath(object, paths.specReplicasPath, replicas),
});
