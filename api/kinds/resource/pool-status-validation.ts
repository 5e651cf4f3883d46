import { semanticEqual } from '../../meta/deep-equal.ts';
import { invalid, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength, isDns1123SubdomainCaseless } from '../../meta/names.ts';
import { validateImmutable } from '../../meta/object-meta.ts';
import type {
  PartitionTypeStatus,
  PoolStatus,
  ResourcePoolStatusRequest,
  ResourcePoolStatusRequestSpec,
  ResourcePoolStatusRequestStatus,
  ShareableSummaryStatus,
} from '../../types/resource-v1alpha3.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { dnsSubdomain, named, requiredText, unique } from '../../validation/field-checks.ts';
import { listOf } from './device-claim-validation.ts';
import { validateFullName } from './partition-attribute.ts';

const poolsMax = 1000;
/** the maximum number of partition types or capacities per pool */
export const summaryItemsMax = 32;
const conditionsMax = 10;
/** the maximum length of `validationError` */
export const errorBytesMax = 256;
const nameBytesMax = 253;

const atLeast = (path: string, value: number | undefined, min: number): FieldError[] =>
  value === undefined || value >= min ? [] : [invalid(path, value, `must be greater than or equal to ${min}`)];

const requiredCount = (path: string, value: number | undefined): FieldError[] =>
  value === undefined ? [required(path)] : atLeast(path, value, 0);

const driverName = (path: string, name: string | undefined): FieldError[] =>
  name ? named(path, name, isDns1123SubdomainCaseless(name)) : [required(path)];

/** A pool name consists of DNS subdomains, separated by slashes. */
function poolName(path: string, name: string): FieldError[] {
  const parts = name.split('/').flatMap((part, i) => {
    if (part === '') return [invalid(path, name, `segment ${i}: must not be empty`)];
    return dnsSubdomain(path, part).map((error) => ({ ...error, detail: `segment ${i}: ${error.detail}` }));
  });
  return byteLength(name) > nameBytesMax ? [tooLong(path, nameBytesMax), ...parts] : parts;
}

function validatePartitions(path: string, partitions: readonly PartitionTypeStatus[] | undefined): FieldError[] {
  const seen = new Set<string>();
  return listOf(partitions, path, summaryItemsMax, (partition, at) => {
    const { attribute, type, total, allocatable } = partition;
    return [
      ...unique(seen, at, JSON.stringify([attribute, type]), partition),
      ...requiredText(`${at}.attribute`, attribute),
      ...requiredText(`${at}.type`, type),
      ...requiredCount(`${at}.total`, total),
      ...requiredCount(`${at}.allocatable`, allocatable),
    ];
  });
}

const validateShareable = (path: string, summary: ShareableSummaryStatus): FieldError[] => [
  ...requiredCount(`${path}.fullyAvailableDevices`, summary.fullyAvailableDevices),
  ...requiredCount(`${path}.partiallyAvailableDevices`, summary.partiallyAvailableDevices),
  ...listOf(summary.capacity, `${path}.capacity`, summaryItemsMax, (capacity, at) => [
    ...requiredText(`${at}.name`, capacity.name),
    ...(['total', 'consumed', 'available'] as const).flatMap((name) => requiredText(`${at}.${name}`, capacity[name])),
  ]),
];

const validatePool = (pool: PoolStatus, at: string): FieldError[] => [
  ...driverName(`${at}.driver`, pool.driver),
  ...(pool.poolName ? poolName(`${at}.poolName`, pool.poolName) : [required(`${at}.poolName`)]),
  // like kube-apiserver, treat generation 0 as missing
  ...(pool.generation ? atLeast(`${at}.generation`, pool.generation, 0) : [required(`${at}.generation`)]),
  ...atLeast(`${at}.resourceSliceCount`, pool.resourceSliceCount, 1),
  ...(['totalDevices', 'allocatedDevices', 'availableDevices', 'unavailableDevices'] as const).flatMap((name) =>
    atLeast(`${at}.${name}`, pool[name], 0),
  ),
  ...(pool.nodeName === undefined ? [] : dnsSubdomain(`${at}.nodeName`, pool.nodeName)),
  ...(byteLength(pool.validationError ?? '') > errorBytesMax ? [tooLong(`${at}.validationError`, errorBytesMax)] : []),
  ...validatePartitions(`${at}.partitionSummary`, pool.partitionSummary),
  ...(pool.shareableSummary ? validateShareable(`${at}.shareableSummary`, pool.shareableSummary) : []),
];

const validateStatus = (status: ResourcePoolStatusRequestStatus): FieldError[] => [
  ...requiredCount('status.poolCount', status.poolCount),
  ...listOf(status.pools, 'status.pools', poolsMax, validatePool),
  ...listOf(status.conditions, 'status.conditions', conditionsMax, () => []),
];

export function validatePoolQuery(spec: ResourcePoolStatusRequestSpec): FieldError[] {
  const { driver, poolName: pool, limit, defaultPartitionTypeAttribute: attribute } = spec;
  return [
    ...driverName('spec.driver', driver),
    ...(pool === undefined ? [] : poolName('spec.poolName', pool)),
    ...((limit ?? 1) > poolsMax ? [invalid('spec.limit', limit, `must be less than or equal to ${poolsMax}`)] : []),
    ...atLeast('spec.limit', limit, 1),
    ...(attribute === undefined ? [] : validateFullName(attribute, 'spec.defaultPartitionTypeAttribute')),
  ];
}

/** The status is immutable once it is set. */
export function validatePoolStatus(request: ResourcePoolStatusRequest, old: ResourcePoolStatusRequest): FieldError[] {
  const { status } = request;
  return [
    ...(old.status
      ? validateImmutable(status, old.status, 'status')
      : validateConditions(status?.conditions, 'status.conditions')),
    ...(status && !(old.status && semanticEqual(status, old.status)) ? validateStatus(status) : []),
  ];
}
