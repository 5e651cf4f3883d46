import { age, nameOf, unset } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { duplicate, invalid, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { specOf } from '../../meta/spec-of.ts';
import type { CSIDriver, TokenRequest } from '../../types/storage-v1.ts';
import { each, oneOfIfSet, tokenLifetime } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const fsGroupPolicies = ['File', 'None', 'ReadWriteOnceWithFSType'];
const lifecycleModes = ['Persistent', 'Ephemeral'];

function validateTokenRequests(requests: TokenRequest[] | undefined, path: string): FieldError[] {
  const audiences = new Set<string>();
  return each(requests, path, ({ audience, expirationSeconds: seconds }, at) => {
    if (audiences.has(audience)) return [duplicate(`${at}.audience`, audience)];
    audiences.add(audience);
    return seconds === undefined ? [] : tokenLifetime(`${at}.expirationSeconds`, seconds);
  });
}

function validateDriverSpec({ spec }: CSIDriver): FieldError[] {
  const { nodeAllocatableUpdatePeriodSeconds: period, serviceAccountTokenInSecrets: inSecrets } = spec ?? {};
  const errors = [
    ...oneOfIfSet('spec.fsGroupPolicy', spec?.fsGroupPolicy, fsGroupPolicies),
    ...validateTokenRequests(spec?.tokenRequests, 'spec.tokenRequests'),
    ...(spec?.volumeLifecycleModes ?? []).flatMap((mode) =>
      oneOfIfSet('spec.volumeLifecycleModes', mode, lifecycleModes),
    ),
  ];
  if (period !== undefined && period < 10) {
    const at = 'spec.nodeAllocatableUpdatePeriodSeconds';
    errors.push(invalid(at, period, 'must be greater than or equal to 10 seconds'));
  }
  if (inSecrets !== undefined && !spec?.tokenRequests?.length) {
    const why = 'serviceAccountTokenInSecrets is set but no tokenRequests are specified';
    errors.push(invalid('spec.serviceAccountTokenInSecrets', inSecrets, why));
  }
  return errors;
}

const validateDriverUpdate = (driver: CSIDriver, old: CSIDriver): FieldError[] => [
  ...validateDriverSpec(driver),
  ...validateImmutable(driver.spec?.attachRequired, old.spec?.attachRequired, 'spec.attachedRequired'),
  ...validateImmutable(
    driver.spec?.volumeLifecycleModes,
    old.spec?.volumeLifecycleModes,
    'spec.volumeLifecycleModes',
    driver.spec?.volumeLifecycleModes,
  ),
];

const inSecrets =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible ' +
  'logging of tokens in volume attributes';

function csiDriverDefaults(driver: CSIDriver): void {
  const spec = specOf(driver);
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  if (!spec.volumeLifecycleModes?.length) spec.volumeLifecycleModes = ['Persistent'];
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
  spec.preventPodSchedulingIfMissing ??= false;
}

export const csiDriver = kind<CSIDriver>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'csidrivers',
  generationOf: ['spec'],
  firstGeneration: 0,
  unconditionalUpdate: false,
  returnsDeleted: true,
  validate: (driver) => [
    ...validateObjectMeta(driver.metadata, false, nameIsDnsSubdomain),
    ...validateDriverSpec(driver),
  ],
  validateUpdate: validateDriverUpdate,
  warnings(object, old) {
    const { spec } = object;
    const before = old?.spec?.tokenRequests;
    if (!spec?.tokenRequests?.length || spec.serviceAccountTokenInSecrets !== undefined) return [];
    return old !== undefined && semanticEqual(spec.tokenRequests, before) ? [] : [inSecrets];
  },
  defaults: csiDriverDefaults,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.attachRequired ?? true,
      object.spec?.podInfoOnMount ?? false,
      object.spec?.storageCapacity ?? false,
      object.spec?.tokenRequests?.map((request) => request.audience).join(',') || unset,
      object.spec?.requiresRepublish ?? false,
      object.spec?.volumeLifecycleModes?.join(',') || '<none>',
      age(object, nowMs),
    ],
    texts: {
      AttachRequired: ['storage.v1.CSIDriverSpec', 'attachRequired'],
      PodInfoOnMount: ['storage.v1.CSIDriverSpec', 'podInfoOnMount'],
      StorageCapacity: ['storage.v1.CSIDriverSpec', 'storageCapacity'],
    },
  },
});
