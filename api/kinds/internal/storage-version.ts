import { age, firstFew, nameOf, unset } from '../../columns/cell-text.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { StorageVersion } from '../../types/apiserverinternal-v1alpha1.ts';
import { kind } from '../kind.ts';
import { isStorageVersionName, validateReports } from './storage-version-validation.ts';

const shownMax = 3;

/** Lists the version in which each API server stores a resource. Needs the feature gate StorageVersionAPI. */
export const storageVersion = kind<StorageVersion>({
  group: 'internal.apiserver.k8s.io',
  version: 'v1alpha1',
  plural: 'storageversions',
  unconditionalUpdate: false,
  validate: ({ metadata }) => validateObjectMeta(metadata, false, isStorageVersionName),
  validateStatusUpdate: ({ status }) => validateReports(status),
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => {
      const reports = object.status?.storageVersions ?? [];
      return [
        nameOf(object),
        object.status?.commonEncodingVersion ?? unset,
        firstFew(
          reports.map(({ apiServerID, encodingVersion }) => `${apiServerID}=${encodingVersion}`),
          shownMax,
          unset,
        ),
        age(object, nowMs),
      ];
    },
  },
});
