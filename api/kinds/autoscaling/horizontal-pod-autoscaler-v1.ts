import { autoscalerFromV1, autoscalerToV1, keepAnnotatedFields } from '../../autoscaling/conversion.ts';
import type { KubeObject } from '../../meta/kube-object.ts';
import { specOf } from '../../meta/spec-of.ts';
import type { HorizontalPodAutoscaler } from '../../types/autoscaling-v1.ts';
import { kind } from '../kind.ts';
import {
  validateAutoscaler,
  validateAutoscalerStatus,
  validateAutoscalerUpdate,
} from './horizontal-pod-autoscaler-validation.ts';
import { autoscalerCells } from './horizontal-pod-autoscaler.ts';

/** The same objects as in v2, with older fields. The store keeps them as v2. */
export const horizontalPodAutoscalerV1 = kind<HorizontalPodAutoscaler>({
  group: 'autoscaling',
  version: 'v1',
  plural: 'horizontalpodautoscalers',
  generationOf: ['spec'],
  generationFeature: 'HPAGeneration',
  validate: (object) => validateAutoscaler(autoscalerFromV1(object)),
  validateUpdate: (object, old) => validateAutoscalerUpdate(autoscalerFromV1(object), autoscalerFromV1(old)),
  validateStatusUpdate: (object) => validateAutoscalerStatus(autoscalerFromV1(object)),
  // no default metric here: annotations may hold other metrics, so the conversion to v2 sets it after parsing them
  defaults(object) {
    specOf(object).minReplicas ??= 1;
  },
  prepareForCreate(object) {
    object.status = { currentReplicas: 0, desiredReplicas: 0 };
    keepAnnotatedFields('status', object, undefined);
  },
  prepareForUpdate: (object, old) => keepAnnotatedFields('status', object, old),
  prepareForStatusUpdate: (object, old) => keepAnnotatedFields('spec', object, old),
  conversion: {
    group: 'autoscaling',
    version: 'v2',
    kind: 'HorizontalPodAutoscaler',
    toStored: (object) => autoscalerFromV1(object) as unknown as KubeObject,
    fromStored: (object) => autoscalerToV1(object) as unknown as KubeObject,
  },
  columns: { cells: (object, nowMs) => autoscalerCells(autoscalerFromV1(object), nowMs) },
});
