import { conditionOf } from '../../meta/conditions.ts';
import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { base64Length } from '../../meta/base64.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { goQuote } from '../../meta/go-text.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { isDns1035Label, isPortNumber, nameIsPathSegment } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { APIService, APIServiceSpec } from '../../types/apiregistration-v1.ts';
import { dnsSubdomain, each, named } from '../../validation/field-checks.ts';
import { serviceReferenceDefaults } from '../admissionregistration/part-defaults.ts';
import { kind } from '../kind.ts';

const groupPriorityMax = 20_000;
const versionPriorityMax = 1_000;
const conditionStatuses = ['True', 'False', 'Unknown'];

function validateService(spec: APIServiceSpec): FieldError[] {
  const { service, caBundle, insecureSkipTLSVerify: insecure } = spec;
  const errors: FieldError[] = [];
  const bundleBytes = base64Length(caBundle ?? '');
  if (!service) {
    if (bundleBytes > 0) {
      errors.push(invalid('spec.caBundle', `${bundleBytes} bytes`, 'local APIServices may not have a caBundle'));
    }
    if (insecure) {
      const why = 'local APIServices may not have insecureSkipTLSVerify';
      errors.push(invalid('spec.insecureSkipTLSVerify', insecure, why));
    }
    return errors;
  }
  if (!service.namespace) errors.push(required('spec.service.namespace'));
  if (!service.name) errors.push(required('spec.service.name'));
  const port = isPortNumber(service.port ?? 0);
  if (port.length > 0) {
    errors.push(invalid('spec.service.port', service.port ?? 0, `port is not valid: ${port.join(', ')}`));
  }
  if (insecure && bundleBytes > 0) {
    errors.push(invalid('spec.insecureSkipTLSVerify', insecure, 'may not be true if caBundle is present'));
  }
  return errors;
}

function validateApiService({ metadata, spec }: APIService): FieldError[] {
  const { group = '', version = '', groupPriorityMinimum: groupPriority = 0, versionPriority = 0 } = spec ?? {};
  const wanted = `${version}.${group}`;
  const errors = validateObjectMeta(metadata, false, (name, prefix) => {
    const messages = nameIsPathSegment(name, prefix);
    if (messages.length > 0 || name === wanted) return messages;
    return [`must be \`spec.version+"."+spec.group\`: ${goQuote(wanted)}`];
  });
  if (group === '' && version !== 'v1') {
    errors.push(required('spec.group', 'only v1 may have an empty group and it better be legacy kube'));
  }
  if (group !== '') errors.push(...dnsSubdomain('spec.group', group));
  errors.push(...named('spec.version', version, isDns1035Label(version)));
  if (groupPriority <= 0 || groupPriority > groupPriorityMax) {
    const why = `must be positive and less than ${groupPriorityMax}`;
    errors.push(invalid('spec.groupPriorityMinimum', groupPriority, why));
  }
  if (versionPriority <= 0 || versionPriority > versionPriorityMax) {
    const why = `must be positive and less than ${versionPriorityMax}`;
    errors.push(invalid('spec.versionPriority', versionPriority, why));
  }
  return [...errors, ...validateService(spec ?? ({} as APIServiceSpec))];
}

const validateStatusUpdate = (service: APIService): FieldError[] =>
  each(service.status?.conditions, 'status.conditions', ({ status }, at) =>
    conditionStatuses.includes(status) ? [] : [notSupported(`${at}.status`, status, conditionStatuses)],
  );

const localAvailableCondition = {
  type: 'Available',
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
};

export const apiService = kind<APIService>({
  group: 'apiregistration.k8s.io',
  version: 'v1',
  plural: 'apiservices',
  storage: 'apiregistration.k8s.io/apiservices',
  unconditionalUpdate: false,
  validate: validateApiService,
  validateUpdate: validateApiService,
  validateStatusUpdate: validateStatusUpdate,
  partDefaults: { ServiceReference: serviceReferenceDefaults },
  /** A local APIService is Available at once. For remote ones, a controller sets the condition. */
  prepareForCreate(object, { nowMs }) {
    const { service } = (object.spec ?? {}) as { service?: unknown };
    object.status = service ? {} : { conditions: [{ ...localAvailableCondition, lastTransitionTime: rfc3339(nowMs) }] };
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => {
      const { service } = object.spec ?? {};
      const available = conditionOf(object, 'Available');
      const reasonSuffix = available?.status !== 'True' && available?.reason ? ` (${available.reason})` : '';
      return [
        nameOf(object),
        service ? `${service.namespace ?? ''}/${service.name ?? ''}` : 'Local',
        available === undefined ? 'Unknown' : available.status + reasonSuffix,
        age(object, nowMs),
      ];
    },
    texts: {
      Service: 'The reference to the service that hosts this API endpoint.',
      Available: 'Whether this service is available.',
    },
  },
});
