import { labelsText, nameOf } from '../../columns/cell-text.ts';
import { fieldPaths } from '../../meta/fields.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { validateImmutable } from '../../meta/object-meta.ts';
import type { GroupVersionKind } from '../../schema/schema.ts';
import type { PodCertificateRequest, PodCertificateRequestSpec } from '../../types/certificates-v1beta1.ts';
import { kind } from '../kind.ts';
import { normalizedAs } from '../unstable-kind.ts';
import { olderKeyErrors } from './older-key-errors.ts';
import { issuedErrors, stubRequestErrors } from './pod-certificate-errors.ts';
import {
  hasOlderKey,
  hasStub,
  isIssued,
  stateOf,
  validateRequest,
  validateStatusUpdate,
} from './pod-certificate-request-validation.ts';

const versioned = (version: string): GroupVersionKind => ({
  group: 'certificates.k8s.io',
  version,
  kind: 'PodCertificateRequest',
});

/**
 * These rules apply to both v1 and v1beta1. Objects are stored as v1beta1, because v1 lacks the field `pkixPublicKey`.
 */
export const podCertificateRequest = kind<PodCertificateRequest>({
  group: 'certificates.k8s.io',
  version: 'v1',
  plural: 'podcertificaterequests',
  unconditionalUpdate: false,
  validate: validateRequest,
  validateUpdate: (request, old) => validateImmutable(request.spec, old.spec, 'spec'),
  validateStatusUpdate,
  async checkNew({ spec }) {
    if (spec && hasStub(spec)) return stubRequestErrors(spec.stubPKCS10Request);
    return spec && hasOlderKey(spec) ? olderKeyErrors(spec) : [];
  },
  checkChange: async (request, before, subresource, nowMs) =>
    subresource === 'status' && isIssued(request) && stateOf(before) === 'Pending'
      ? issuedErrors(request, before, nowMs)
      : [],
  conversion: {
    group: 'certificates.k8s.io',
    version: 'v1beta1',
    kind: 'PodCertificateRequest',
    toStored(object, replaced) {
      const { pkixPublicKey, proofOfPossession } = (replaced?.['spec'] ?? {}) as Partial<PodCertificateRequestSpec>;
      const spec = { ...(object['spec'] as PodCertificateRequestSpec), pkixPublicKey, proofOfPossession };
      return normalizedAs(versioned('v1beta1'), { ...object, spec });
    },
    fromStored: (object) => normalizedAs(versioned('v1'), object),
  },
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object) => [
      nameOf(object),
      object.spec?.podName ?? '',
      object.spec?.serviceAccountName ?? '',
      object.spec?.nodeName ?? '',
      object.spec?.signerName ?? '',
      stateOf(object),
      labelsText(object.spec?.unverifiedUserAnnotations),
    ],
  },
  fieldLabels: fieldPaths('metadata.name', 'spec.signerName', 'spec.podName', 'spec.nodeName'),
});
