import {
  equalLists,
  maskList,
  quantityList,
  quantityTexts,
  type QuantityList,
} from '../../../api/meta/quantity-list.ts';
import type { ResourceQuota, ResourceQuotaStatus } from '../../../api/types/core-v1.ts';

/**
 * Computes a quota's status; undefined if it has not changed. `counted` has the current usage by resource. A resource
 * that is missing from it keeps its previous `status.used`.
 */
export function plannedStatus(quota: ResourceQuota, counted: QuantityList): ResourceQuotaStatus | undefined {
  const hard = quantityList(quota.spec?.hard);
  const before = quantityList(quota.status?.used);
  const used = maskList(new Map([...before, ...counted]), hard.keys());
  const isLimitsSame = equalLists(hard, quantityList(quota.status?.hard));
  if (isLimitsSame && quota.status?.used !== undefined && equalLists(used, before)) return undefined;
  return { hard: quantityTexts(hard), used: quantityTexts(used) };
}

/** `count/deployments.apps` → group `apps`, resource `deployments`. Only four names count without that prefix. */
export function countedResource(name: string): { readonly group: string; readonly resource: string } | undefined {
  if (['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets'].includes(name))
    return { group: '', resource: name };
  if (!name.startsWith('count/')) return undefined;
  const path = name.slice('count/'.length);
  const dot = path.indexOf('.');
  return dot === -1 ? { group: '', resource: path } : { group: path.slice(dot + 1), resource: path.slice(0, dot) };
}
