import { apiVersionOf } from '../../api/schema/schema.ts';
import { withReports } from '../../api/storageversion/encoding-status.ts';
import type { ServerStorageVersion, StorageVersionStatus } from '../../api/types/apiserverinternal-v1alpha1.ts';
import { entries, served, siblingsOf } from '../registry/registry.ts';
import { storedVersionOf, type ResourceEntry } from '../registry/resource-entry.ts';

/** The versions in which an API server encodes, decodes and serves one resource. */
export type StorageReport = Omit<ServerStorageVersion, 'apiServerID'>;

const names = served.map(({ group, version, resource }) => `${group}/${version}/${resource}`);
/** The entry's position in discovery, which lists the preferred version first. */
const orderOf = ({ info: { group, version, resource } }: ResourceEntry): number =>
  names.indexOf(`${group}/${version}/${resource}`);

/**
 * Returns a report for each stored built-in resource, keyed by its StorageVersion's name, such as `core.pods`.
 * Resources that share their objects, such as core Events and those of events.k8s.io, have one report.
 */
export function storageReports(
  enables: (group: string, version: string, resource: string) => boolean,
): ReadonlyMap<string, StorageReport> {
  const reports = new Map<string, StorageReport>();
  const seen = new Set<ResourceEntry>();
  const isServed = ({ info }: ResourceEntry): boolean => enables(info.group, info.version, info.resource);
  for (const entry of [...entries].sort((a, b) => (a.info.group < b.info.group ? -1 : 1))) {
    if (seen.has(entry) || !isServed(entry)) continue;
    const versions = [...siblingsOf(entry)].sort((a, b) => orderOf(a) - orderOf(b));
    for (const version of versions) seen.add(version);
    const encodingVersion = storedVersionOf(entry);
    const { group, resource } = entry.info;
    reports.set(`${group || 'core'}.${resource}`, {
      encodingVersion,
      decodableVersions: [...new Set([...versions.map(({ info }) => apiVersionOf(info)), encodingVersion])],
      servedVersions: versions
        .filter((each) => each.info.group === group && isServed(each))
        .map(({ info }) => apiVersionOf(info)),
    });
  }
  return reports;
}

/** Adds a server's report to a StorageVersion's status. It replaces that server's earlier report. */
export function withReport(
  status: StorageVersionStatus,
  apiServerID: string,
  report: StorageReport,
  now: string,
): StorageVersionStatus {
  const own = { apiServerID, ...report };
  const { storageVersions: all = [] } = status;
  const isKnown = all.some((each) => each.apiServerID === apiServerID);
  const next = isKnown ? all.map((each) => (each.apiServerID === apiServerID ? own : each)) : [...all, own];
  return withReports(status, next, now);
}
