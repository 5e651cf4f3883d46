import { nameOf, none } from '../../columns/cell-text.ts';
import { fieldPaths } from '../../meta/fields.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { ClusterTrustBundle } from '../../types/certificates-v1.ts';
import { validateSignerName } from '../../validation/signer-name.ts';
import { kind } from '../kind.ts';
import { trustBundleErrors } from './trust-bundle-errors.ts';

/**
 * Bundles of the signer `example.com/s` have names like `example.com:s:name`.
 * If a bundle has no signer, its name must not contain a colon.
 */
const nameCheck =
  (signerName: string) =>
  (name: string, isPrefix: boolean): string[] => {
    if (signerName === '') {
      return name.includes(':')
        ? ['ClusterTrustBundle without signer name must not have ":" in its name']
        : nameIsDnsSubdomain(name, isPrefix);
    }
    const prefix = `${signerName.replaceAll('/', ':')}:`;
    return name.startsWith(prefix)
      ? nameIsDnsSubdomain(name.slice(prefix.length), isPrefix)
      : [`ClusterTrustBundle for signerName ${signerName} must be named with prefix ${prefix}`];
  };

function validateBundle({ metadata, spec }: ClusterTrustBundle): FieldError[] {
  const signerName = spec?.signerName ?? '';
  return [
    ...validateObjectMeta(metadata, false, nameCheck(signerName)),
    ...(signerName === '' ? [] : validateSignerName('spec.signerName', signerName)),
  ];
}

export const clusterTrustBundle = kind<ClusterTrustBundle>({
  group: 'certificates.k8s.io',
  version: 'v1',
  plural: 'clustertrustbundles',
  storageVersion: 'certificates.k8s.io/v1beta1',
  unconditionalUpdate: false,
  validate: validateBundle,
  validateUpdate: (bundle, old) => [
    ...validateBundle(bundle),
    ...validateImmutable(bundle.spec?.signerName, old.spec?.signerName, 'spec.signerName'),
  ],
  checkNew: ({ spec }) => trustBundleErrors(spec?.trustBundle ?? ''),
  // an unchanged bundle is not validated again
  checkChange: async ({ spec }, old) =>
    spec?.trustBundle === old.spec?.trustBundle ? [] : trustBundleErrors(spec?.trustBundle ?? ''),
  columns: {
    cells: (object) => [nameOf(object), object.spec?.signerName || none],
  },
  fieldLabels: fieldPaths('metadata.name', 'spec.signerName'),
});
