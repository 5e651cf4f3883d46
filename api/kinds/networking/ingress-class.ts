import { age, nameOf, none } from '../../columns/cell-text.ts';
import { forbidden, notSupported, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { IngressClass, IngressClassParametersReference } from '../../types/networking-v1.ts';
import { dnsLabel, domainPrefixedPath } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { validateObjectReference } from './object-reference.ts';

const controllerBytesMax = 250;

function validateParameters(parameters: IngressClassParametersReference | undefined): FieldError[] {
  if (!parameters) return [];
  const at = 'spec.parameters';
  const errors = validateObjectReference(parameters, at);
  const { scope, namespace } = parameters;
  if (scope === undefined) return [...errors, required(`${at}.scope`)];
  if (scope !== 'Cluster' && scope !== 'Namespace') {
    return [...errors, notSupported(`${at}.scope`, scope, ['Cluster', 'Namespace'])];
  }
  if (scope === 'Cluster') {
    if (namespace === undefined) return errors;
    return [...errors, forbidden(`${at}.namespace`, "`parameters.scope` is set to 'Cluster'")];
  }
  if (namespace === undefined) {
    return [...errors, required(`${at}.namespace`, "`parameters.scope` is set to 'Namespace'")];
  }
  return [...errors, ...dnsLabel(`${at}.namespace`, namespace)];
}

function validateIngressClass(ingressClass: IngressClass): FieldError[] {
  const controller = ingressClass.spec?.controller ?? '';
  const at = 'spec.controller';
  return [
    ...validateObjectMeta(ingressClass.metadata, false, nameIsDnsSubdomain),
    ...(byteLength(controller) > controllerBytesMax ? [tooLong(at, controllerBytesMax)] : []),
    ...domainPrefixedPath(at, controller),
    ...validateParameters(ingressClass.spec?.parameters),
  ];
}

const validateIngressClassUpdate = (ingressClass: IngressClass, old: IngressClass): FieldError[] => [
  ...validateImmutable(ingressClass.spec?.controller, old.spec?.controller, 'spec.controller'),
  ...validateIngressClass(ingressClass),
];

function ingressClassDefaults({ spec }: IngressClass): void {
  if (spec?.parameters !== undefined) spec.parameters.scope ??= 'Cluster';
}

export const ingressClass = kind<IngressClass>({
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'ingressclasses',
  generationOf: ['spec'],
  validate: validateIngressClass,
  validateUpdate: validateIngressClassUpdate,
  defaults: ingressClassDefaults,
  columns: {
    cells: (object, nowMs) => {
      const parameters = object.spec?.parameters;
      const kind = parameters?.apiGroup ? `${parameters.kind}.${parameters.apiGroup}` : parameters?.kind;
      const isDefault = object.metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true';
      return [
        isDefault ? `${nameOf(object)} (default)` : nameOf(object),
        object.spec?.controller ?? '',
        parameters === undefined ? none : `${kind ?? ''}/${parameters.name}`,
        age(object, nowMs),
      ];
    },
    texts: {
      Controller: 'Controller that is responsible for handling this class',
      Parameters: 'A reference to a resource with additional parameters',
    },
  },
});
