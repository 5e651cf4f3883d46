import type { Scale } from '../types/autoscaling-v1.ts';
import { age, nameOf } from './cell-text.ts';
import type { Columns } from './columns.ts';

/** The table columns for `/scale`. They are here because Scale, a subresource, has no definition in api/kinds. */
export const scaleColumns: Columns<Scale> = {
  cells: (object, nowMs) => [
    nameOf(object),
    object.spec?.replicas ?? 0,
    object.status?.replicas ?? 0,
    age(object, nowMs),
  ],
  texts: { Desired: ['autoscaling.v1.ScaleSpec', 'replicas'], Available: ['autoscaling.v1.ScaleStatus', 'replicas'] },
};
