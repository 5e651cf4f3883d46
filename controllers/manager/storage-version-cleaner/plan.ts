import { withReports } from '../../../api/storageversion/encoding-status.ts';
import type { StorageVersion, StorageVersionStatus } from '../../../api/types/apiserverinternal-v1alpha1.ts';

/**
 * Returns the status without the reports of API servers that are gone.
 * Returns undefined if nothing changes, and `delete` if no report is left. `now` is the time in RFC 3339.
 */
export function cleanedStatus(
  { status = {} }: StorageVersion,
  servers: ReadonlySet<string>,
  now: string,
): StorageVersionStatus | 'delete' | undefined {
  const { storageVersions: reports = [] } = status;
  const current = reports.filter(({ apiServerID = '' }) => servers.has(apiServerID));
  if (current.length === reports.length) return undefined;
  return current.length === 0 ? 'delete' : withReports(status, current, now);
}
