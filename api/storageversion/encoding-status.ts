/**
 * The status of a StorageVersion: what each API server reports, and whether all servers store objects in the same
 * version.
 */
import type {
  ServerStorageVersion,
  StorageVersionCondition,
  StorageVersionStatus,
} from '../types/apiserverinternal-v1alpha1.ts';

/** The version in which all servers store objects; undefined if they differ, or if there are none. */
export function commonVersionOf(servers: readonly ServerStorageVersion[] = []): string | undefined {
  const [first, ...others] = servers.map(({ encodingVersion }) => encodingVersion ?? '');
  return others.every((version) => version === first) ? first : undefined;
}

/** Returns the status with `storageVersions` replaced and the derived fields updated. `now` is an RFC 3339 time. */
export function withReports(
  { conditions = [], commonEncodingVersion: before }: StorageVersionStatus,
  storageVersions: readonly ServerStorageVersion[],
  now: string,
): StorageVersionStatus {
  const common = commonVersionOf(storageVersions);
  const type = 'AllEncodingVersionsEqual';
  const known = conditions.find((each) => each.type === type);
  const status = common === undefined ? 'False' : 'True';
  const hasOtherVersion = before !== undefined && common !== undefined && before !== common;
  const condition: StorageVersionCondition = {
    type,
    status,
    lastTransitionTime: (known?.status === status && !hasOtherVersion && known.lastTransitionTime) || now,
    ...(common === undefined
      ? { reason: 'CommonEncodingVersionUnset', message: 'Common encoding version unset' }
      : { reason: 'CommonEncodingVersionSet', message: 'Common encoding version set' }),
  };
  return {
    storageVersions: [...storageVersions],
    ...(common !== undefined && { commonEncodingVersion: common }),
    conditions: known ? conditions.map((each) => (each === known ? condition : each)) : [...conditions, condition],
  };
}
