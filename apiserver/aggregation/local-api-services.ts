/** Creates the APIService objects for this server's own APIs. */
import { getOwn } from '../../api/meta/clone.ts';
import type { APIService, APIServiceSpec } from '../../api/types/apiregistration-v1.ts';
import { groupOrder } from '../../api/kinds/groups.ts';
import { builtInGroups } from '../../api/kinds/lookup.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';

export const managedLabel = 'kube-aggregator.kubernetes.io/automanaged';

/** the only API group that gets no APIService object */
const excludedGroup = 'apiregistration.k8s.io';
const definedGroupPriority = 1_000;
const definedVersionPriority = 100;
/** the priority in the manifest of metrics-server, whose API this server has built in */
const metricsPriority = 100;
const excludedGroupPriority = 18_000;

export type Priorities = Pick<APIServiceSpec, 'groupPriorityMinimum' | 'versionPriority'>;

/** Returns the priorities of an API of this server. */
export function localPriorities(group: string, version: string): Priorities {
  if (!builtInGroups.has(group)) {
    const groupPriorityMinimum = group === 'metrics.k8s.io' ? metricsPriority : definedGroupPriority;
    return { groupPriorityMinimum, versionPriority: definedVersionPriority };
  }
  const usual = version.includes('alpha') ? 1 : version.includes('beta') ? 9 : 15;
  const { priority = group === excludedGroup ? excludedGroupPriority : definedGroupPriority, versions } =
    groupOrder[group] ?? {};
  return { groupPriorityMinimum: priority, versionPriority: getOwn(versions, version) ?? usual };
}

/** Returns a name such as `v1.apps`, or `v1.` for the core group. */
export const apiServiceName = (group: string, version: string): string => `${version}.${group}`;

export function localApiServices(served: readonly ResourceInfo[]): APIService[] {
  const versions = new Map(
    served
      .filter(({ group }) => group !== excludedGroup)
      .map(({ group, version }) => [apiServiceName(group, version), { group, version }]),
  );
  return [...versions].map(([name, { group, version }]) => ({
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name, labels: { [managedLabel]: builtInGroups.has(group) ? 'onstart' : 'true' } },
    spec: { ...(group !== '' && { group }), version, ...localPriorities(group, version) },
  }));
}
