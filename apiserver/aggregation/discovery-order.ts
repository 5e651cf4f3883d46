import { compareVersions } from '../../api/crd/version-order.ts';
import { compareText } from '../../api/meta/go-text.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { APIService } from '../../api/types/apiregistration-v1.ts';
import { apiServiceName, localPriorities, type Priorities } from './local-api-services.ts';

/**
 * Sorts resources as kube-aggregator does: groups by the highest `groupPriorityMinimum` of their versions and then by
 * name, and the versions of a group by `versionPriority` and then in Kubernetes' order of versions.
 */
export function inDiscoveryOrder(resources: readonly ResourceInfo[], services: readonly APIService[]): ResourceInfo[] {
  const specs = new Map<string | undefined, Priorities | undefined>(
    services.map(({ metadata, spec }) => [metadata?.name, spec]),
  );
  const ofGroup = new Map<string, number>();
  const ranked = resources.map((info) => {
    const { group, version } = info;
    const priorities = specs.get(apiServiceName(group, version)) ?? localPriorities(group, version);
    ofGroup.set(group, Math.max(ofGroup.get(group) ?? 0, priorities.groupPriorityMinimum));
    return { info, group, version, priority: priorities.versionPriority };
  });
  ranked.sort(
    (a, b) =>
      ofGroup.get(b.group)! - ofGroup.get(a.group)! ||
      compareText(a.group, b.group) ||
      b.priority - a.priority ||
      compareVersions(a.version, b.version),
  );
  return ranked.map(({ info }) => info);
}
