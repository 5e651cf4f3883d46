import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { humanDuration } from '../../columns/human-duration.ts';
import { invalid } from '../../meta/field-error.ts';
import { fieldPaths } from '../../meta/fields.ts';
import { specOf } from '../../meta/spec-of.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition as Condition,
} from '../../types/certificates-v1.ts';
import { kind } from '../kind.ts';
import type { WriteContext } from '../write-context.ts';
import { validateRequest, validateRequestUpdate } from './certificate-signing-request-validation.ts';
import { requestProblem } from './request-problem.ts';

const conditionsOf = (object: CertificateSigningRequest): Condition[] => object.status?.conditions ?? [];

/** Records the authenticated user as the requester, and drops any requester that the body names. */
function setRequester(object: CertificateSigningRequest, { user }: WriteContext): void {
  const spec = specOf(object);
  for (const field of ['username', 'uid', 'groups', 'extra'] as const) delete spec[field];
  if (user === undefined) return;
  spec.username = user.name;
  if (user.uid) spec.uid = user.uid;
  if (user.groups.length > 0) spec.groups = [...user.groups];
  if (user.extra && Object.keys(user.extra).length > 0)
    spec.extra = structuredClone(user.extra) as Record<string, string[]>;
}

/** Fills in missing times. A condition with the same status as before keeps its transition time. */
function fillTimes(object: CertificateSigningRequest, old: CertificateSigningRequest, { nowMs }: WriteContext): void {
  const now = rfc3339(nowMs);
  const idOf = ({ type, status }: Condition): string => `${status}/${type}`;
  const stored = Map.groupBy(conditionsOf(old), idOf);
  for (const condition of conditionsOf(object)) {
    condition.lastUpdateTime ??= now;
    condition.lastTransitionTime ??= stored.get(idOf(condition))?.[0]?.lastTransitionTime ?? now;
  }
}

/**
 * Reverts any edits that a `/status` request makes to Approved and Denied conditions. If the request adds or removes
 * such a condition, validation refuses it later.
 */
function keepApprovals(object: CertificateSigningRequest, old: CertificateSigningRequest): void {
  const conditions = conditionsOf(object);
  for (const type of ['Approved', 'Denied']) {
    const before = conditionsOf(old).filter((condition) => condition.type === type);
    const indexes = conditions.flatMap((condition, index) => (condition.type === type ? [index] : []));
    if (indexes.length !== before.length) continue;
    for (const [i, position] of indexes.entries()) conditions[position] = structuredClone(before[i] as Condition);
  }
}

function requestCondition(request: CertificateSigningRequest): string {
  const holds = new Set((request.status?.conditions ?? []).map((condition) => condition.type));
  const texts = [holds.has('Denied') ? 'Denied' : holds.has('Approved') ? 'Approved' : 'Pending'];
  if (holds.has('Failed')) texts.push('Failed');
  if (request.status?.certificate) texts.push('Issued');
  return texts.join(',');
}

export const certificateSigningRequest = kind<CertificateSigningRequest>({
  group: 'certificates.k8s.io',
  version: 'v1',
  plural: 'certificatesigningrequests',
  validate: (request) => validateRequest(request, undefined),
  validateUpdate: (request, old) => validateRequestUpdate(request, old, { certificate: false, approval: false }),
  validateStatusUpdate: (request, old) => validateRequestUpdate(request, old, { certificate: true, approval: false }),
  validateSubresource: {
    approval: (request, old) => validateRequestUpdate(request, old, { certificate: false, approval: true }),
  },
  async checkNew(object) {
    const request = object.spec?.request;
    const problem = await requestProblem(request ?? '');
    return problem === undefined ? [] : [invalid('spec.request', request, problem)];
  },
  prepareForCreate(object, context) {
    setRequester(object, context);
    object.status = {};
  },
  prepareForUpdate(object, old) {
    object.spec = old.spec;
  },
  prepareForStatusUpdate(object, old, context) {
    keepApprovals(object, old);
    fillTimes(object, old, context);
  },
  prepareForSubresource: {
    approval(object, old, context) {
      fillTimes(object, old, context);
      const conditions = conditionsOf(object);
      object.status = { ...old.status, conditions };
    },
  },
  resetFields: {
    '': ['spec', 'status'],
    status: ['spec', 'status.conditions'],
    approval: ['spec', 'status.certificate'],
  },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      age(object, nowMs),
      object.spec?.signerName,
      object.spec?.username ?? '',
      object.spec?.expirationSeconds === undefined ? '<none>' : humanDuration(object.spec?.expirationSeconds * 1000),
      requestCondition(object),
    ],
    texts: {
      SignerName: ['certificates.v1.CertificateSigningRequestSpec', 'signerName'],
      Requestor: ['certificates.v1.CertificateSigningRequestSpec', 'request'],
      RequestedDuration: ['certificates.v1.CertificateSigningRequestSpec', 'expirationSeconds'],
      Condition: ['certificates.v1.CertificateSigningRequestStatus', 'conditions'],
    },
  },
  fieldLabels: fieldPaths('metadata.name', 'spec.signerName'),
});
