import { nameOf, none } from '../../columns/cell-text.ts';
import { since } from '../../columns/human-duration.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { PoolStatus, ResourcePoolStatusRequest } from '../../types/resource-v1alpha3.ts';
import { kind } from '../kind.ts';
import { validatePoolQuery, validatePoolStatus } from './pool-status-validation.ts';

type Count = 'totalDevices' | 'availableDevices' | 'allocatedDevices' | 'unavailableDevices';
const counts: readonly Count[] = ['totalDevices', 'availableDevices', 'allocatedDevices', 'unavailableDevices'];

const sumOf = (pools: readonly PoolStatus[], count: Count): string =>
  String(pools.reduce((sum, pool) => sum + (pool[count] ?? 0), 0));

/** A one-time query for the devices in a driver's pools, and how many of them are free. */
export const resourcePoolStatusRequest = kind<ResourcePoolStatusRequest>({
  group: 'resource.k8s.io',
  version: 'v1alpha3',
  plural: 'resourcepoolstatusrequests',
  returnsDeleted: true,
  unconditionalUpdate: false,
  validate: ({ metadata, spec }) => [
    ...validateObjectMeta(metadata, false, nameIsDnsSubdomain),
    ...validatePoolQuery(spec ?? { driver: '' }),
  ],
  validateUpdate: (request, old) => validateImmutable(request.spec, old.spec, 'spec', null),
  validateStatusUpdate: validatePoolStatus,
  prepareForCreate(object) {
    delete object.status;
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: ({ metadata, spec, status }, nowMs) => {
      const { pools = [], poolCount = 0, conditions = [] } = status ?? {};
      const end = conditions.find((each) => ['Complete', 'Failed'].includes(each.type) && each.status === 'True');
      const isTruncated = end?.type === 'Complete' && poolCount > pools.length;
      const hasCounts = status !== undefined && end?.type !== 'Failed';
      return [
        nameOf({ metadata }),
        spec?.driver ?? '',
        ...counts.map((count) => (hasCounts ? sumOf(pools, count) : '-')),
        hasCounts ? String(pools.filter(({ validationError }) => validationError !== undefined).length) : '-',
        poolCount,
        isTruncated ? `Complete (${pools.length}/${poolCount} pools)` : (end?.type ?? 'Pending'),
        end?.type === 'Complete' ? since(end.lastTransitionTime, nowMs) : none,
      ];
    },
  },
});
