import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { since } from '../../columns/human-duration.ts';
import { tooMany, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { DeviceTaint, DeviceTaintRule } from '../../types/resource-v1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { csiDriverName } from '../../validation/csi-driver-name.ts';
import { dnsLabel } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { poolName } from './device-claim-validation.ts';
import { validateTaint } from './resource-slice-validation.ts';

const conditionsMax = 8;

function validateSpec({ spec }: DeviceTaintRule): FieldError[] {
  const { driver, pool, device } = spec?.deviceSelector ?? {};
  const at = 'spec.deviceSelector';
  return [
    ...(driver === undefined ? [] : csiDriverName(`${at}.driver`, driver)),
    ...(pool === undefined ? [] : poolName(`${at}.pool`, pool)),
    ...(device === undefined ? [] : dnsLabel(`${at}.device`, device)),
    ...validateTaint(spec?.taint ?? ({} as DeviceTaint), 'spec.taint'),
  ];
}

function validateStatus(rule: DeviceTaintRule): FieldError[] {
  const at = 'status.conditions';
  const conditions = rule.status?.conditions ?? [];
  return [
    ...validateConditions(conditions, at),
    ...(conditions.length > conditionsMax ? [tooMany(at, conditions.length, conditionsMax)] : []),
  ];
}

export const deviceTaintRule = kind<DeviceTaintRule>({
  group: 'resource.k8s.io',
  version: 'v1',
  plural: 'devicetaintrules',
  storageVersion: 'resource.k8s.io/v1beta2',
  generationOf: ['spec'],
  unconditionalUpdate: false,
  validate: (rule) => [...validateObjectMeta(rule.metadata, false, nameIsDnsSubdomain), ...validateSpec(rule)],
  validateUpdate: validateSpec,
  validateStatusUpdate: validateStatus,
  prepareForCreate(object, { nowMs }) {
    object.status = {};
    if (object.spec?.taint) object.spec.taint.timeAdded ??= rfc3339(nowMs);
  },
  // changing the taint's effect resets `timeAdded`, from which the `tolerationSeconds` of pods are counted
  prepareForUpdate(object, old, { nowMs }) {
    const taint = object.spec?.taint;
    const before = old.spec?.taint;
    if (taint && (!taint.timeAdded || (taint.effect !== before?.effect && taint.timeAdded === before?.timeAdded))) {
      taint.timeAdded = rfc3339(nowMs);
    }
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells(object, nowMs) {
      const { key = '', value = '', effect = '', timeAdded } = object.spec?.taint ?? {};
      return [nameOf(object), key, value, effect, timeAdded ? since(timeAdded, nowMs) : '', age(object, nowMs)];
    },
  },
});
