import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { fieldPaths } from '../../meta/fields.ts';
import { goQuote } from '../../meta/go-text.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { ResourceSlice } from '../../types/resource-v1.ts';
import { kind } from '../kind.ts';
import { specOf, validateSpec } from './resource-slice-validation.ts';

/** Sets `timeAdded` to the current time on each taint that lacks it. */
function fillTaintTimes(object: ResourceSlice, nowMs: number): void {
  const { spec } = object;
  for (const { taints } of spec?.devices ?? []) {
    for (const taint of taints ?? []) taint.timeAdded ??= rfc3339(nowMs);
  }
}

/** Drivers should have lowercase names. A name with uppercase letters is accepted with a warning. */
function resourceSliceWarnings({ spec }: ResourceSlice): string[] {
  const driver = spec?.driver ?? '';
  if (driver === driver.toLowerCase()) return [];
  return [`spec.driver: driver names should be lowercase; ${goQuote(driver)} contains uppercase characters`];
}

export const resourceSlice = kind<ResourceSlice>({
  group: 'resource.k8s.io',
  version: 'v1',
  plural: 'resourceslices',
  generationOf: ['spec'],
  returnsDeleted: true,
  validate: (slice) => [
    ...validateObjectMeta(slice.metadata, false, nameIsDnsSubdomain),
    ...validateSpec(specOf(slice), undefined),
  ],
  validateUpdate: (slice, old) => validateSpec(specOf(slice), specOf(old)),
  warnings: resourceSliceWarnings,
  prepareForCreate: (object, { nowMs }) => fillTaintTimes(object, nowMs),
  prepareForUpdate: (object, _old, { nowMs }) => fillTaintTimes(object, nowMs),
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.nodeName ?? '',
      object.spec?.driver ?? '',
      object.spec?.pool?.name ?? '',
      age(object, nowMs),
    ],
    texts: {
      Node: ['resource.v1.ResourceSliceSpec', 'nodeName'],
      Driver: ['resource.v1.ResourceSliceSpec', 'driver'],
      Pool: ['resource.v1.ResourcePool', 'name'],
    },
  },
  fieldLabels: fieldPaths('metadata.name', 'spec.nodeName', 'spec.driver', 'spec.pool.name'),
});
